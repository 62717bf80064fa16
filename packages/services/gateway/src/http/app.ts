/** What happens to each request: CORS, the login, its route, and the response. */
import type { IncomingMessage } from 'node:http'
import type { Clock } from '@ottla/base'
import { type App, type Context, createApi, respond } from '@ottla/http'
import { alreadySent } from '@ottla/http/light'
import { type Callers, credentialsOf } from '../callers.ts'
import { GatewayError, gatewayError } from '../errors.ts'
import type { Meters } from '../meters.ts'
import { TOKEN_PREFIX, type Tokens } from '../tokens.ts'
import { Exchange, SAFE_HEADERS, Shared } from './exchange.ts'
import { openApi } from './openapi.ts'
import type { Route } from './route.ts'

const PREFLIGHT = {
  'access-control-allow-methods': 'GET, POST, DELETE',
  'access-control-allow-headers': 'authorization, content-type, idempotency-key, last-event-id',
  'access-control-max-age': '600',
}
/** Kafka's strings have a length of 16 bits. */
const MAX_PARAMETER_LENGTH = 2500

export interface AppOptions {
  readonly callers: Callers
  readonly tokens: Tokens
  readonly clock: Clock
  readonly meters: Meters
  readonly allowedOrigins: readonly string[]
  readonly hostOf: (request: IncomingMessage) => string
}

export function gatewayApp(routes: readonly Route[], options: AppOptions): App {
  const { meters } = options
  const onError = (error: Error): Response => {
    const { status, json } = gatewayError(error)
    meters.responded(status)
    return respond(status, 'application/json', json)
  }
  const app = createApi({ onError })
  const shared = new Shared(meters)
  // It has no body, so all requests can share it.
  const sent = alreadySent()
  // The guard of the port has refused the other origins.
  app.use(async ({ env: { incoming, outgoing } }, next) => {
    const { origin } = incoming.headers
    if (origin === undefined || !options.allowedOrigins.includes(origin)) return await next()
    outgoing.setHeader('access-control-allow-origin', origin).setHeader('vary', 'origin')
    return incoming.method === 'OPTIONS' ? new Response(null, { status: 204, headers: PREFLIGHT }) : await next()
  })
  app.get('/', () => respond(200, 'application/json', '{"message":"/openapi.json lists the calls of this gateway"}'))
  app.get('/openapi.json', () => respond(200, 'application/json', JSON.stringify(openApi(routes))))
  for (const route of routes) {
    app.on(route.method, route.path, async (c) => {
      if (c.env.incoming.method === 'HEAD') throw new GatewayError(405, 'Use GET. HEAD would lose the records')
      using exchange = await exchangeOf(c, route, options, shared)
      const reply = await route.handle(exchange)
      const { outgoing } = exchange
      if (reply !== null) exchange.respond(reply.status ?? 200, route.type ?? 'application/json', reply.json)
      else if (!outgoing.headersSent) outgoing.writeHead(204, SAFE_HEADERS).end()
      meters.responded(outgoing.statusCode)
      return sent
    })
  }
  return app
}

async function exchangeOf(c: Context, route: Route, options: AppOptions, shared: Shared): Promise<Exchange> {
  const { callers, tokens, clock, hostOf } = options
  const { incoming, outgoing } = c.env
  // Links, frames and images have no `Origin`. But a GET can move a consumer, and a browser remembers a password.
  const { origin, 'sec-fetch-site': site } = incoming.headers
  if (origin === undefined && (site === 'cross-site' || site === 'same-site')) {
    throw new GatewayError(403, 'Another website has sent this request')
  }
  const url = incoming.url!
  const query = new URLSearchParams(url.includes('?') ? url.slice(url.indexOf('?')) : '')
  const params = c.req.param() as Record<string, string>
  if (Object.values(params).some((text) => text.length > MAX_PARAMETER_LENGTH)) {
    throw new GatewayError(414, 'A name in the path is too long')
  }
  for (const name of query.keys()) {
    if (name === 'token' || Object.hasOwn(route.query ?? {}, name)) continue
    const known = Object.keys(route.query ?? {}).join(', ') || 'none'
    throw new GatewayError(400, `The parameter "${name.slice(0, 100)}" is unknown. This call has: ${known}`)
  }
  const given = credentialsOf(incoming)
  const inHeader = given !== null && 'bearer' in given && given.bearer.startsWith(TOKEN_PREFIX) ? given.bearer : null
  const token = query.get('token') ?? inHeader
  const grant = token === null ? null : tokens.open(token, clock.now())
  if (grant !== null && route.takesTokens !== true) throw new GatewayError(40_301, 'A token does not allow this call')
  // The holder of a token must not get a window for a password, and neither must the visitor of a page.
  if (callers.needsLogin && given === null && grant === null && origin === undefined) {
    outgoing.setHeader('www-authenticate', 'Basic realm="Ottla"')
  }
  const host = hostOf(incoming)
  const caller = await (grant === null ? callers.acquire(given, host) : callers.acquireSealed(grant.credentials, host))
  try {
    return new Exchange({ incoming, outgoing, caller, grant, params, query, clock, shared })
  } catch (error) {
    caller.release()
    throw error
  }
}
