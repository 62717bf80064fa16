/** The request pipeline: CORS, authentication, audit, limits, routing and the response. */

import {
  type App,
  audit,
  authenticate,
  createApi,
  jsonResponse,
  limitRequests,
  MAX_BODY_BYTES,
  openApiDocument,
  respond,
  SAFE_HEADERS,
} from '@ottla/http'
import { alreadySent, Quota } from '@ottla/http/light'
import type { ImpersonationOptions } from '@ottla/service-kit'
import { requireUserGroup } from '../control-resources.ts'
import { GatewayError, gatewayError } from '../errors.ts'
import type { Meters } from '../meters.ts'
import { ConflictCheck } from '../records/conflict-check.ts'
import { TokenProducers, type Tokens } from '../tokens.ts'
import { EventMemory } from './event-memory.ts'
import { Exchange } from './exchange.ts'
import { checkParameters } from './parameters.ts'
import { RequestMemory } from './request-memory.ts'
import type { Route } from './route.ts'
import { identifySender, type Sender } from './sender.ts'

const PREFLIGHT_HEADERS = {
  'access-control-allow-methods': 'GET, POST, DELETE',
  'access-control-allow-headers': 'authorization, content-type, idempotency-key, last-event-id',
  'access-control-max-age': '600',
}
const REQUEST_QUOTA = { resource: 'open requests and streams', capacity: 20_000, perToken: 100 }
const MEMORY_QUOTA = {
  resource: 'bytes in open requests and responses',
  capacity: 128 * 1024 * 1024,
  perToken: 2 * MAX_BODY_BYTES,
}
/** A user's half fits the largest batch together with its JSON. */
const READ_QUOTA = { resource: 'bytes of records in open reads', capacity: 512 * 1024 * 1024 }
const TOKEN_QUERY = { token: 'A token from `POST /tokens`, for clients that cannot set `Authorization`.' }

interface AppOptions extends ImpersonationOptions {
  readonly tokens: Tokens
  readonly meters: Meters
  readonly allowedOrigins: readonly string[]
}

export function gatewayApp(routes: readonly Route[], options: AppOptions): App<object, Sender> {
  const { meters, clock, tokens } = options
  const onError = (error: Error): Response => {
    const { status, json } = gatewayError(error)
    meters.responded(status)
    return respond(status, 'application/json', json)
  }
  const app = createApi<object, Sender>({ onError })
  const memoryQuota = new Quota(MEMORY_QUOTA)
  const readQuota = new Quota(READ_QUOTA)
  const eventMemory = new EventMemory(memoryQuota, MEMORY_QUOTA.perToken)
  const shared = {
    meters,
    clock,
    eventMemory,
    tokenProducers: new TokenProducers(),
    conflictCheck: new ConflictCheck(clock),
  }
  const middleware = [
    authenticate((request) => identifySender(request, tokens, options)),
    audit<Sender>(options.audit),
    limitRequests<Sender>(new Quota(REQUEST_QUOTA)),
  ] as const
  // It has no body, so all requests can share it.
  const sent = alreadySent()
  // The port's guard has already rejected other origins.
  app.use(async ({ env: { incoming, outgoing } }, next) => {
    const { origin } = incoming.headers
    if (origin === undefined || !options.allowedOrigins.includes(origin)) return await next()
    outgoing.setHeader('access-control-allow-origin', origin).setHeader('vary', 'origin')
    return incoming.method === 'OPTIONS'
      ? new Response(null, { status: 204, headers: PREFLIGHT_HEADERS })
      : await next()
  })
  app.get('/', () => respond(200, 'application/json', '{"message":"See /openapi.json for the available endpoints"}'))
  app.get('/openapi.json', async () => jsonResponse(200, await describeRoutes(routes)))
  for (const route of routes) {
    app.on(route.method, route.path, ...middleware, async (c) => {
      if (c.env.incoming.method === 'HEAD') {
        throw new GatewayError(405, 'HEAD is not supported, because it would discard records. Use GET')
      }
      using memory = new RequestMemory(memoryQuota, readQuota, c.get('user'))
      const control = await c.get('user').caller.kafka.admin().cluster.controlResources()
      const exchange = new Exchange(c, shared, memory, control)
      checkParameters(exchange.params, exchange.query, route.query ?? {})
      if (exchange.params['group'] !== undefined) requireUserGroup(exchange.params['group'], control)
      if (exchange.grant !== null && route.acceptsTokens !== true) {
        throw new GatewayError(40_301, 'This endpoint does not accept gateway tokens')
      }
      if (route.isAudited === true) c.env.onChange?.(`${route.method} ${route.path}`, 'GATEWAY', undefined)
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

function describeRoutes(routes: readonly Route[]): Promise<object> {
  const withToken = (route: Route): Route => ({
    ...route,
    query: { ...route.query, ...(route.acceptsTokens && TOKEN_QUERY) },
  })
  return openApiDocument(routes.map(withToken), {
    title: 'Ottla gateway',
    responses: ({ example, type = 'application/json' }) =>
      example === undefined
        ? { 204: { description: 'Success' } }
        : { 200: { description: 'Success', content: { [type]: { example } } } },
  })
}
