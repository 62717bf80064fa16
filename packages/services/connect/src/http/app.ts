/** The REST API of Kafka Connect. */
import { parseJson } from '@ottla/base'
import { type App, type Context, createApi, HttpError, readBody } from '@ottla/http'
import type { Worker } from '../worker/worker.ts'
import { Connectors, failureOf } from './connectors.ts'
import { json, routes } from './routes.ts'

const MAX_BODY_BYTES = 8 * 1024 * 1024

type Bindings = {
  /** Called for a request that wants to change something, with its route and the name of its connector. */
  readonly onChange?: (route: string, type: 'CONNECTOR', name: string | undefined) => void
}

export function connectApp(worker: Worker): App<Bindings> {
  const connectors = new Connectors(worker)
  const app = createApi<Bindings>({ onError })
  for (const { method, path, run } of routes) {
    app.on(method, path, async (c) => {
      const { req } = c
      const body = await bodyOf(c)
      if (method !== 'GET' && !path.endsWith('/validate')) {
        const name = req.param('connector') ?? (body as { readonly name?: unknown } | null | undefined)?.name
        c.env.onChange?.(`${method} ${path}`, 'CONNECTOR', typeof name === 'string' ? name : undefined)
      }
      const result = await run({
        worker,
        connectors,
        path: req.param(),
        query: new URL(req.url).searchParams,
        body,
      })
      return result instanceof Response ? result : json(200, result)
    })
  }
  return app
}

function onError(error: Error): Response {
  const { status, message } = failureOf(error)
  return json(status, { error_code: status, message })
}

async function bodyOf(c: Context<Bindings>): Promise<unknown> {
  const bytes = await readBody(c, MAX_BODY_BYTES)
  if (bytes.length === 0) return undefined
  if (!/^application\/json\b/.test(c.req.header('content-type') ?? '')) {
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
