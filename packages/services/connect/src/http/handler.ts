/** The HTTP interface of Kafka Connect. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { parseJson } from '@ottla/base'
import { findRoute, HttpError, readBody, sendText } from '@ottla/http'
import type { Worker } from '../worker/worker.ts'
import { Connectors, failureOf } from './connectors.ts'
import { Answer, type Call, routes } from './routes.ts'

const MAX_BODY_BYTES = 8 * 1024 * 1024

export function connectHandler(worker: Worker): (request: IncomingMessage, response: ServerResponse) => Promise<void> {
  const connectors = new Connectors(worker)
  return async (request, response) => {
    try {
      const { pathname, searchParams: query } = new URL(request.url!, 'http://localhost')
      const found = findRoute(routes, request.method!, pathname)
      if (found === 'no path') throw new HttpError(404, 'HTTP 404 Not Found')
      if (found === 'no method') throw new HttpError(405, 'HTTP 405 Method Not Allowed')
      const body = request.method === 'GET' ? undefined : await bodyOf(request)
      const call: Call = {
        worker,
        connectors,
        path: found.path,
        query,
        body,
        authorization: request.headers.authorization,
      }
      const result = await found.route.run(call)
      const answer = result instanceof Answer ? result : new Answer(200, result)
      send(response, answer)
    } catch (error) {
      const { status, message } = failureOf(error)
      send(response, new Answer(status, { error_code: status, message }))
    }
  }
}

async function bodyOf(request: IncomingMessage): Promise<unknown> {
  const bytes = await readBody(request, MAX_BODY_BYTES)
  if (bytes.length === 0) return undefined
  if (!/^application\/json\b/.test(request.headers['content-type'] ?? '')) {
    throw new HttpError(
      415,
      'HTTP 415 Unsupported Media Type. Send JSON with the header `content-type: application/json`',
    )
  }
  try {
    return parseJson(bytes.toString())
  } catch {
    throw new HttpError(400, 'The body of the request is not JSON')
  }
}

function send(response: ServerResponse, { status, body, headers }: Answer): void {
  if (body === undefined) response.writeHead(status, headers).end()
  else sendText(response, status, 'application/json', JSON.stringify(body, bigints), headers)
}

function bigints(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value
}
