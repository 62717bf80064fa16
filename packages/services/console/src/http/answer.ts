/** Finds the route of a request, runs it, and sends what it returns as JSON. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { KafkaError } from '@ottla/client'
import { findRoute, HttpError, readBody, sendText } from '@ottla/http'
import type { ApiFailure } from '../api-types.ts'
import { SECURITY_HEADERS } from './headers.ts'
import { ApiError, type Call, type Route } from './route.ts'

const MAX_BODY_BYTES = 8 * 1024 * 1024

type Surroundings = Omit<Call, 'path' | 'query' | 'body' | 'signal'>

export async function answer(
  routes: readonly Route[],
  surroundings: Surroundings,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const left = new AbortController()
  response.on('close', () => left.abort())
  try {
    const url = new URL(request.url!, 'http://localhost')
    const found = findRoute(routes, request.method!, url.pathname)
    if (typeof found === 'string') {
      const message = `there is no ${request.method} ${url.pathname}; /api/openapi.json lists all calls`
      throw new ApiError(404, 'NOT_FOUND', message)
    }
    const { route, path } = found
    const body = route.method === 'GET' ? undefined : await bodyOf(request)
    const result = route.run({ ...surroundings, path, query: url.searchParams, body, signal: left.signal })
    if (Symbol.asyncIterator in result) await sendLines(response, result)
    else send(response, 200, await result)
  } catch (error) {
    if (left.signal.aborted) return
    const [status, failure] = failureOf(error)
    // After the first line, the status cannot change any more.
    if (response.headersSent) response.end(`${JSON.stringify(failure)}\n`)
    else send(response, status, failure)
  }
}

/** Only pages of this origin can send JSON, so another website cannot change anything. */
async function bodyOf(request: IncomingMessage): Promise<unknown> {
  if (!/^application\/json\b/.test(request.headers['content-type'] ?? '')) {
    throw new ApiError(415, 'WRONG_CONTENT_TYPE', 'send JSON with the header `content-type: application/json`')
  }
  const body = await readBody(request, MAX_BODY_BYTES)
  try {
    return JSON.parse(body.toString() || '{}') as unknown
  } catch {
    throw new ApiError(400, 'INVALID_JSON', 'the body of the request is not JSON')
  }
}

function send(response: ServerResponse, status: number, value: object): void {
  sendText(response, status, 'application/json', JSON.stringify(value), SECURITY_HEADERS)
}

/** Waits while the reader is slower than the cluster. */
async function sendLines(response: ServerResponse, lines: AsyncIterable<object | string>): Promise<void> {
  for await (const line of lines) {
    if (response.destroyed) return
    if (!response.headersSent) {
      response.writeHead(200, {
        ...SECURITY_HEADERS,
        'content-type': typeof line === 'string' ? 'text/csv; charset=utf-8' : 'application/x-ndjson',
        'cache-control': 'no-store',
      })
    }
    if (response.write(typeof line === 'string' ? line : `${JSON.stringify(line)}\n`)) continue
    await new Promise<void>((resolve) => {
      const end = (): void => {
        response.off('drain', end).off('close', end)
        resolve()
      }
      response.on('drain', end).on('close', end)
    })
  }
  response.end()
}

function failureOf(error: unknown): [number, ApiFailure] {
  const message = error instanceof Error ? error.message : String(error)
  if (error instanceof HttpError) return [error.status, { error: { code: 'INVALID_REQUEST', message } }]
  if (error instanceof ApiError) return [error.status, { error: { code: error.code, message } }]
  if (!(error instanceof KafkaError)) return [502, { error: { code: 'UNAVAILABLE', message } }]
  // An error that stays the same after a new attempt is in the request.
  return [error.retriable ? 502 : 400, { error: { code: error.code, message } }]
}
