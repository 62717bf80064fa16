/** The REST API of Kafka Connect. */
import type { MetricRegistry } from '@ottla/base'
import {
  type App,
  type Context,
  createApi,
  openApiDocument,
  parseJsonBody,
  readBody,
  requireJsonType,
} from '@ottla/http'
import type { Worker } from '../worker/worker.ts'
import { Connectors, failureOf } from './connectors.ts'
import { jsonResponse, routes } from './routes.ts'

/** Serves `/metrics` if `renderMetrics` is given. */
export function connectApp(worker: Worker, renderMetrics?: (metrics: MetricRegistry) => Response): App {
  const connectors = new Connectors(worker)
  const app = createApi({ onError })
  app.get('/openapi.json', async () => jsonResponse(200, await openApiDocument(routes, { title: 'Ottla Connect' })))
  if (renderMetrics !== undefined) app.get('/metrics', async () => renderMetrics(await connectors.metrics()))
  for (const { method, path, run } of routes) {
    app.on(method, path, async (c) => {
      const { req } = c
      const body = method === 'GET' ? undefined : await readJsonBody(c)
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
      return result instanceof Response ? result : jsonResponse(200, result)
    })
  }
  return app
}

function onError(error: Error): Response {
  const { status, message } = failureOf(error)
  return jsonResponse(status, { error_code: status, message })
}

async function readJsonBody(c: Context): Promise<unknown> {
  const bytes = await readBody(c.env)
  if (bytes.length === 0) return undefined
  requireJsonType(c.env)
  return parseJsonBody(bytes, 'exact')
}
