/** Serves the API below `/api/`, and the pages. */

import type { UnderlyingDefaultSource } from 'node:stream/web'
import { inPlainWords } from '@ottla/base/config-def'
import { KafkaError } from '@ottla/client'
import {
  type App,
  type Context,
  checkPath,
  createApp,
  HttpError,
  jsonResponse,
  parseJsonBody,
  readBody,
  requireJsonType,
  respond,
} from '@ottla/http'
import type { ApiFailure, Role } from '../api-types.ts'
import { authorizeRoute } from './authorize.ts'
import { SECURITY_HEADERS } from './headers.ts'
import { sendPage } from './pages.ts'
import { confirmPlan, previewPlan } from './plan.ts'
import { ApiError, type Call, type Route, StatementError } from './route.ts'

/** No route needs more, and deeper values would overflow the stack of `JSON.stringify`. */
const MAX_BODY_DEPTH = 100

export type ConsoleContext = Omit<Call, 'path' | 'query' | 'body' | 'signal' | 'onChange'>

/** Permissions for operations that are not Kafka requests, and that no broker therefore authorizes. */
export interface Rights {
  /** Allows viewing the brokers' clients and metrics. */
  readonly maySeeCluster: boolean
  /** Allows reading the audit log, managing connectors, and reading and changing all schemas. */
  readonly isAdministrator: boolean
}

/** The logged-in sender of a request. Several people may share one `Console`. */
export interface Person {
  readonly principal: string
  readonly displayName?: string | undefined
  /** null if no roles apply to this person. */
  readonly role: Role | null
}

export interface Caller {
  /** Default: everything is allowed. */
  readonly rights?: Rights | undefined
  /** Absent without authentication. */
  readonly person?: Person | undefined
}

type Bindings = Caller & {
  /** Called when an export begins, or fails with `error` before its first record. */
  readonly onExport?: (topic: string, query: Readonly<Record<string, string>>, error: string | null) => void
}
export type ConsoleApp = App<Bindings>

export function consoleApp(
  routes: readonly Route[],
  createContext: (caller: Caller) => ConsoleContext,
  basePath: string,
): ConsoleApp {
  const app = createApp<Bindings>()
  app.onError((error) => json(...failureOf(error)))
  app.use('/api/*', checkPath)
  app.get('/api/topics/:topic/export', async (c, next) => {
    await next()
    const error = c.error === undefined ? null : failureOf(c.error)[1].error.code
    c.env.onExport?.(c.req.param('topic'), c.req.query() as Record<string, string>, error)
  })
  for (const route of routes) {
    const { method, path } = route
    // The route table uses OpenAPI's path syntax.
    app.on(method, path.replace(/\{(\w+)\}/g, ':$1'), async (c) => {
      const query = new URL(c.req.url).searchParams
      const isPreview = method !== 'GET' && query.has('preview')
      const call: Call = {
        ...createContext(c.env),
        onChange: (isPreview ? undefined : c.env.onChange) ?? (() => {}),
        path: c.req.param(),
        query,
        body: method === 'GET' ? undefined : await readJsonBody(c),
        signal: closeSignal(c),
      }
      await authorizeRoute(call, route)
      if (isPreview) return json(200, await previewPlan(call, route))
      const result = route.run(await confirmPlan(call, route))
      return Symbol.asyncIterator in result
        ? await streamResponse(result[Symbol.asyncIterator]())
        : json(200, await result)
    })
  }
  app.all('/api/*', ({ req }) => {
    throw new ApiError(
      404,
      'NOT_FOUND',
      `no route for ${req.method} ${req.path}. See /api/openapi.json for the available endpoints`,
    )
  })
  app.get('*', ({ req }) => sendPage(req.path, basePath))
  app.notFound(() => respond(405, 'text/plain', 'only GET and HEAD are allowed\n'))
  return app
}

/** Unlike the request's signal, this also aborts leftover work after a complete response. */
function closeSignal({ env: { outgoing } }: Context<Bindings>): AbortSignal {
  const closed = new AbortController()
  if (outgoing.closed) closed.abort()
  else outgoing.once('close', () => closed.abort())
  return closed.signal
}

async function readJsonBody(c: Context<Bindings>): Promise<unknown> {
  requireJsonType(c.env)
  const body = parseJsonBody(await readBody(c.env))
  if (!exceedsDepth(body, MAX_BODY_DEPTH)) return body
  throw new ApiError(400, 'INVALID_JSON', `The request body is nested more than ${MAX_BODY_DEPTH} levels deep`)
}

function exceedsDepth(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  return depth === 0 || Object.values(value).some((child) => exceedsDepth(child, depth - 1))
}

function json(status: number, value: object): Response {
  return jsonResponse(status, value, SECURITY_HEADERS)
}

/** Awaits the first line, so that an early error sets the status. Later lines are subject to backpressure. */
async function streamResponse(lines: AsyncIterator<object | string>): Promise<Response> {
  const first = await lines.next()
  const bytesOf = (line: object | string): Buffer<ArrayBuffer> =>
    Buffer.from(typeof line === 'string' ? line : `${JSON.stringify(line)}\n`)
  const source: UnderlyingDefaultSource<Uint8Array> = {
    start: (stream) => (first.done === true ? stream.close() : stream.enqueue(bytesOf(first.value))),
    pull: async (stream) => {
      // After the first line, the status cannot change any more. So an error is the last line.
      const next = await lines.next().catch((error: unknown) => {
        stream.enqueue(bytesOf(failureOf(error)[1]))
        return { done: true } as const
      })
      if (next.done === true) stream.close()
      else stream.enqueue(bytesOf(next.value))
    },
    cancel: async () => {
      await lines.return?.()
    },
  }
  const type = typeof first.value === 'string' ? 'text/csv; charset=utf-8' : 'application/x-ndjson'
  const headers = { ...SECURITY_HEADERS, 'content-type': type, 'cache-control': 'no-store' }
  return new Response(new ReadableStream(source, { highWaterMark: 0 }), { headers })
}

function failureOf(error: unknown): [number, ApiFailure] {
  const message = error instanceof Error ? error.message : String(error)
  if (error instanceof StatementError && error.offset !== null) {
    return [error.status, { error: { code: error.code, message, offset: error.offset } }]
  }
  if (error instanceof HttpError) return [error.status, { error: { code: error.code, message } }]
  if (!(error instanceof KafkaError)) return [502, { error: { code: 'UNAVAILABLE', message } }]
  const { code, topic, reason } = error
  const subject = topic === null ? '' : `Topic ${topic}: `
  return [statusOf(error), { error: { code, message: `${subject}${inPlainWords(reason)}` } }]
}

function statusOf({ code, retriable }: KafkaError): number {
  if (code.endsWith('AUTHORIZATION_FAILED')) return 403
  if (code === 'UNKNOWN_TOPIC_OR_PARTITION') return 404
  // A non-retriable error is attributed to the request.
  return retriable ? 502 : 400
}
