/** ksqlDB's REST API. */

import { sleep } from '@ottla/base'
import {
  type App,
  audit,
  authenticate,
  createApi,
  jsonObject,
  jsonResponse,
  limitRequests,
  openApiDocument,
  type RouteSpec,
} from '@ottla/http'
import { alreadySent, type Quota } from '@ottla/http/light'
import type { Caller } from '@ottla/service-kit'
import { dependsOnPaused, queriesInDataFlowOrder } from '@ottla/sql'
import { CLUSTER_HEADER } from '@ottla/sql/client'
import * as v from 'valibot'
import type { Call } from '../call.ts'
import { ServerError, serverError } from '../errors.ts'
import { concurrencyQuota } from '../limits.ts'
import { SIGNATURE_HEADER } from '../queries/peers.ts'
import type { SqlServer } from '../server.ts'
import { execute, parseStatements } from '../statements/execute.ts'
import { createShadowedTopicLookup, mayShadow } from '../statements/names.ts'
import { Rights } from '../statements/rights.ts'
import { BodyWriter } from './body-writer.ts'
import { InsertTarget, insertStream } from './inserts.ts'
import { metricsResponse } from './metrics.ts'
import { createOutput, negotiateMediaType } from './outputs.ts'
import { Properties, readJsonBody, type SqlContext, Variables, withCall, withProperties } from './requests.ts'

/** The emulated ksqlDB version, which clients use to select their requests. */
const API_VERSION = '0.29.0'
const SERVICE_ID = 'default_'
/** The poll interval while a query is starting. */
const STARTUP_POLL_MS = 50

const StatementsBody = jsonObject({ ksql: v.string(), streamsProperties: Properties, sessionVariables: Variables })
const SelectBody = jsonObject({ sql: v.string(), properties: Properties, sessionVariables: Variables })
const CaughtUpBody = jsonObject({ sources: v.optional(v.array(v.string())) })
const CloseBody = jsonObject({ queryId: v.string() })

interface Route extends RouteSpec {
  /** Resolves to a Response, or to the JSON of one. */
  readonly run: (call: Call, c: SqlContext) => Promise<unknown>
}

const routes: readonly Route[] = [
  { method: 'POST', path: '/ksql', body: StatementsBody, run: runStatements },
  {
    method: 'POST',
    path: '/inserts-stream',
    body: InsertTarget,
    run: (call, c) => insertStream(c, call).then(alreadySent),
  },
  { method: 'POST', path: '/close-query', body: CloseBody, run: closeQuery },
  { method: 'GET', path: '/status/:type/:entity/:action', run: commandStatus },
  { method: 'GET', path: '/metrics', run: metricsResponse },
  { method: 'GET', path: '/sources', run: visibleSources },
  {
    method: 'POST',
    path: '/caught-up',
    body: CaughtUpBody,
    run: async (call, c) => ({
      isCaughtUp: await awaitCaughtUp(call, (await readJsonBody(c, call, CaughtUpBody)).sources),
    }),
  },
]
/** Running queries have their own quota, so these count as requests only while their body is read. */
const queryRoutes = [
  { method: 'POST', path: '/query', body: StatementsBody },
  { method: 'POST', path: '/query-stream', body: SelectBody },
] as const

export function sqlApp(server: SqlServer): App<object, Caller> {
  const onError = (error: Error): Response => jsonResponse(serverError(error).status, serverError(error).body)
  const app = createApi<object, Caller>({ onError })
  const { limits, clusterId, options } = server
  const requests = concurrencyQuota('running requests', limits)
  const authenticated = authenticate((request) => {
    const requested = String(request.headers[CLUSTER_HEADER] ?? clusterId)
    if (requested === clusterId) return options.authenticator.identify(request)
    throw new ServerError(40_900, `this SQL server belongs to cluster ${clusterId}, not to ${requested.slice(0, 100)}`)
  })
  const audited = audit<Caller>(options.audit)
  for (const { method, path, run } of routes) {
    app.on(method, path, authenticated, audited, limitRequests<Caller>(requests), async (c) => {
      const result = await withCall(c, server, (call) => run(call, c))
      return result instanceof Response ? result : jsonResponse(200, result)
    })
  }
  for (const { path } of queryRoutes) {
    app.post(path, authenticated, audited, (c) => withCall(c, server, (call) => select(path, c, call, requests)))
  }
  app.get('/openapi.json', async () =>
    jsonResponse(200, await openApiDocument([...routes, ...queryRoutes], { title: 'Ottla SQL server' })),
  )
  // These need no login: a client must learn the cluster before it sends a password.
  const info = { version: API_VERSION, kafkaClusterId: clusterId, ksqlServiceId: SERVICE_ID, serverStatus: 'RUNNING' }
  app.get('/info', () => jsonResponse(200, { KsqlServerInfo: info }))
  app.get('/healthcheck', async () => {
    const isHealthy = await server.isHealthy()
    const details = { metastore: { isHealthy }, kafka: { isHealthy }, commandRunner: { isHealthy } }
    return jsonResponse(isHealthy ? 200 : 503, { isHealthy, details })
  })
  app.get('/peers/:query/*', async (c) => {
    const { incoming, outgoing } = c.env
    await server.peers.check(c.req.header(SIGNATURE_HEADER), incoming.url!)
    const { running } = server.runners.stateOf(c.req.param('query'))
    if (running === null) throw new ServerError(42_100, `query ${c.req.param('query')} is not running on this server`)
    return await new Promise<Response>((resolve) => {
      outgoing.once('close', () => resolve(alreadySent()))
      running.streams.queryHandler()({ url: incoming.url!.replace(/^\/peers\/[^/]+/, '') }, outgoing)
    })
  })
  return app
}

async function runStatements(call: Call, c: SqlContext): Promise<unknown> {
  const { ksql, streamsProperties, sessionVariables } = await readJsonBody(c, call, StatementsBody)
  const warnings: string[] = []
  const configured = await withProperties(call, streamsProperties, (message) => warnings.push(message))
  return await execute(ksql, sessionVariables, configured, warnings)
}

async function closeQuery(call: Call, c: SqlContext): Promise<object> {
  call.server.selects.close((await readJsonBody(c, call, CloseBody)).queryId, call.author)
  return {}
}

async function commandStatus({ server: { log }, caller }: Call, c: SqlContext): Promise<object> {
  const { type, entity, action } = c.req.param()
  await log.catchUp()
  const [found] = [entity, `\`${entity}\``].flatMap((name) => log.statuses.get(`${type}/${name}/${action}`) ?? [])
  const rights = await Rights.of(caller.kafka, found?.topics ?? [])
  if (found?.topics.every((topic) => rights.maySee(topic)) !== true) {
    throw new ServerError(40_400, 'command not found')
  }
  return found.status
}

async function visibleSources(call: Call): Promise<object> {
  const { caller } = call
  const { log } = call.server
  await log.catchUp()
  const sources = [...log.catalog.sources.values()]
  const topics = sources.map(({ topic }) => topic)
  const rights = await Rights.of(caller.kafka, topics)
  const shadowedBy = await createShadowedTopicLookup(caller.kafka)
  return sources
    .filter(({ topic }) => rights.maySee(topic))
    .map((source) => {
      const conflicts = shadowedBy(source).filter((topic) => !mayShadow(source, topic, call))
      return conflicts.length === 0 ? source : { ...source, conflicts }
    })
}

async function select(path: '/query' | '/query-stream', c: SqlContext, call: Call, requests: Quota): Promise<Response> {
  const { selects, options, limits } = call.server
  const read = async (): Promise<v.InferOutput<typeof SelectBody>> => {
    using _permit = { [Symbol.dispose]: requests.acquire(call.caller) }
    if (path === '/query-stream') return await readJsonBody(c, call, SelectBody)
    const { ksql, streamsProperties, sessionVariables } = await readJsonBody(c, call, StatementsBody)
    return { sql: ksql, properties: streamsProperties, sessionVariables }
  }
  const { sql, properties, sessionVariables } = await read()
  const type = negotiateMediaType(path, c.req.header('accept') ?? '')
  const writer = new BodyWriter(c.env.outgoing, type, options.clock, limits.clientTimeoutMs)
  const output = createOutput(path, type, writer)
  try {
    // Waiting for the CPU quota holds the text in memory, so it counts as a request too.
    const release = requests.acquire(call.caller)
    const [statement, ...others] = await parseStatements(sql, sessionVariables, call).finally(release)
    if (statement?.type !== 'select' || others.length > 0) {
      throw new ServerError(40_001, `${path} accepts a single SELECT statement. Send other statements to /ksql`)
    }
    await selects.run(statement, await withProperties(call, properties, (message) => output.note?.(message)), output)
  } catch (error) {
    if (!writer.hasBegun) throw serverError(error, sql)
    await output.fail(serverError(error))
  }
  return alreadySent()
}

/** Resolves to false if the queries do not catch up within the timeout. Rejects if one of them has failed. */
async function awaitCaughtUp(
  { server, caller, signal }: Call,
  sources: readonly string[] | undefined,
): Promise<boolean> {
  const { log, runners, options, limits } = server
  await log.catchUp()
  const queries = queriesInDataFlowOrder(log.catalog, sources)
  const rights = await Rights.of(
    caller.kafka,
    queries.map(({ sink }) => sink.topic),
  )
  const isActive = (id: string): boolean =>
    log.catalog.queries.has(id) && !dependsOnPaused(log.catalog.queries.get(id)!, log.catalog)
  const timeout = new AbortController()
  const timer = options.clock.schedule(limits.clientTimeoutMs, () => timeout.abort())
  const until = AbortSignal.any([signal, timeout.signal])
  try {
    for (const { id } of queries.filter(({ sink }) => rights.maySee(sink.topic))) {
      while (isActive(id) && (await runners.stateOf(id).running?.caughtUp(until)) !== true) {
        if (until.aborted) return false
        await sleep(options.clock, STARTUP_POLL_MS)
        if (runners.stateOf(id).error !== null) {
          throw new ServerError(40_001, `query ${id} failed. Run SHOW QUERIES for the reason`)
        }
      }
    }
    return true
  } finally {
    timer.cancel()
  }
}
