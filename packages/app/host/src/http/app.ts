/** The routes common to all ports, and the guard that protects the other routes. */

import type { RequestListener } from 'node:http'
import { type Clock, isLoopback, type MetricRegistry, TimeSlicer } from '@ottla/base'
import { createApp, respond, toRequestListener } from '@ottla/http'
import { errorResponse, HttpError } from '@ottla/http/light'
import { NodeClock, PROMETHEUS_CONTENT_TYPE, prometheusText, renderPrometheus } from '@ottla/server'
import { metricsRejectionReason, rejectionReason } from './guard.ts'
import type { HttpOptions } from './server.ts'

const textResponse = (status: number, line: string): Response => respond(status, 'text/plain', `${line}\n`)
const methodNotAllowed = (): Response => textResponse(405, 'only GET and HEAD are allowed')

export function renderMetrics(metrics: MetricRegistry): Response {
  return respond(200, PROMETHEUS_CONTENT_TYPE, prometheusText(metrics))
}

/** Renders in time slices. Concurrent scrapes share one rendering. */
function scrapeHandler({ metrics, scrape }: HttpOptions, clock: Clock): () => Promise<Response> {
  const render = scrape ?? (() => TimeSlicer.of(clock).runSteps(renderPrometheus(metrics)))
  let rendering: Promise<Buffer[]> | null = null
  return async () => {
    rendering ??= render().finally(() => (rendering = null))
    const chunks = await rendering
    const { headers } = respond(200, PROMETHEUS_CONTENT_TYPE, '')
    headers.set('content-length', String(chunks.reduce((sum, { length }) => sum + length, 0)))
    return new Response(ReadableStream.from(inSlices(chunks, clock)), { headers })
  }
}

/** A fast reader causes no backpressure, so the socket would take many megabytes in one turn. */
async function* inSlices(chunks: readonly Buffer[], clock: Clock): AsyncGenerator<Buffer> {
  for (const chunk of chunks) yield await TimeSlicer.of(clock).run(() => chunk)
}

export function serverListener(options: HttpOptions): RequestListener {
  const { host, notHealthy, notReady, checkReader, fallback } = options
  const isLoopbackOnly = isLoopback(host) && (checkReader === undefined || options.isBehindProxy !== true)
  const publicHosts = new Set(options.publicUrls?.map((url) => new URL(url).host))
  const scrape = scrapeHandler(options, options.clock ?? new NodeClock())
  const app = createApp()
  app.onError((error) => (error instanceof HttpError ? errorResponse(error) : textResponse(500, 'the request failed')))
  app.get('/metrics', async ({ req, env }) => {
    const { incoming } = env
    const refused = isLoopbackOnly ? metricsRejectionReason(incoming) : null
    if (refused !== null) return textResponse(403, refused)
    if (options.forwardsMetrics === true && fallback !== undefined) return await (await fallback()).fetch(req.raw, env)
    return (await checkReader?.(incoming)) ?? (await scrape())
  })
  app.get('/healthz', async () => {
    const fault = (await notHealthy?.()) ?? null
    return fault === null ? textResponse(200, 'ok') : textResponse(503, fault)
  })
  app.get('/readyz', async () => {
    const reason = await notReady()
    return reason === null ? textResponse(200, 'ready') : textResponse(503, reason)
  })
  if (fallback === undefined) {
    app.get('*', () => textResponse(404, 'not found; this server provides /metrics, /healthz and /readyz'))
    app.notFound(methodNotAllowed)
  } else {
    for (const path of ['/metrics', '/healthz', '/readyz']) app.all(path, methodNotAllowed)
    app.notFound(async ({ req, env }) => {
      const isPublicHost = options.hasOwnLogin === true || publicHosts.has(env.incoming.headers.host ?? '')
      const refused = rejectionReason(env.incoming, isLoopbackOnly && !isPublicHost, options.allowedOrigins)
      return refused === null ? await (await fallback()).fetch(req.raw, env) : textResponse(403, refused)
    })
  }
  return withoutBasePath(options.basePath ?? '', toRequestListener(app))
}

/** Changes Node's request itself, because that is what gets forwarded to a child process. */
function withoutBasePath(basePath: string, listener: RequestListener): RequestListener {
  if (basePath === '') return listener
  return (request, response) => {
    const rest = request.url?.startsWith(basePath) === true ? request.url.slice(basePath.length) : null
    if (rest !== null && /^(?:[/?]|$)/.test(rest)) request.url = rest.startsWith('/') ? rest : `/${rest}`
    listener(request, response)
  }
}
