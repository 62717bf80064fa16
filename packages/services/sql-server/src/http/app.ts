/** ksqlDB's REST API. */
import { sleep } from '@ottla/base'
import { type App, type Context, createApi, jsonObject, respond } from '@ottla/http'
import { alreadySent } from '@ottla/http/light'
import * as v from 'valibot'
import type { Call } from '../call.ts'
import { ServerError, serverError } from '../errors.ts'
import { Slots } from '../limits.ts'
import { SIGNATURE_HEADER } from '../queries/peers.ts'
import type { SqlServer } from '../server.ts'
import { execute, statementsOf } from '../statements/execute.ts'
import { Rights } from '../statements/rights.ts'
import { BodyWriter } from './body-writer.ts'
import { insertStream } from './inserts.ts'
import { outputFor, typeFor } from './outputs.ts'
import { type Bindings, bodyOf, Properties, prepared, Variables, withCall } from './requests.ts'

/** The version of ksqlDB whose API this is. Clients choose their requests by it. */
const API_VERSION = '0.29.0'
const SERVICE_ID = 'default_'
/** A query that is starting is looked at again after this time, in ms. */
const START_MS = 50

const Statements = jsonObject({ ksql: v.string(), streamsProperties: Properties, sessionVariables: Variables })
const Select = jsonObject({ sql: v.string(), properties: Properties, sessionVariables: Variables })
const Close = jsonObject({ queryId: v.string() })

const json = (value: unknown, status = 200): Response => respond(status, 'application/json', JSON.stringify(value))

export function sqlApp(server: SqlServer): App<Bindings> {
  const app = createApi<Bindings>({ onError: (error) => json(serverError(error).body, serverError(error).status) })
  const { log, limits, clusterId } = server
  const slots = new Slots('requests', limits)
  const route = (method: string, path: string, work: (call: Call, c: Context<Bindings>) => Promise<unknown>): void => {
    app.on(method, path, (c) =>
      withCall(c, server, async (call) => {
        using _slot = slots.take(call.caller.id)
        return json(await work(call, c))
      }),
    )
  }
  // These need no login: a client must learn the cluster before it sends a password.
  const info = { version: API_VERSION, kafkaClusterId: clusterId, ksqlServiceId: SERVICE_ID, serverStatus: 'RUNNING' }
  app.get('/info', () => json({ KsqlServerInfo: info }))
  app.get('/healthcheck', async () => {
    const isHealthy = await server.isHealthy()
    const details = { metastore: { isHealthy }, kafka: { isHealthy }, commandRunner: { isHealthy } }
    return json({ isHealthy, details }, isHealthy ? 200 : 503)
  })
  route('POST', '/ksql', async (call, c) => {
    const { ksql, streamsProperties, sessionVariables } = await bodyOf(c, call, Statements)
    return await execute(ksql, sessionVariables, await prepared(call, streamsProperties))
  })
  for (const path of ['/query', '/query-stream'] as const)
    app.post(path, (c) => withCall(c, server, (call) => select(path, c, call, slots)))
  app.post('/inserts-stream', (c) =>
    withCall(c, server, async (call) => {
      using _slot = slots.take(call.caller.id)
      await insertStream(c, call)
      return alreadySent()
    }),
  )
  route('POST', '/close-query', async (call, c) => {
    server.selects.close((await bodyOf(c, call, Close)).queryId, call.caller.id)
    return {}
  })
  route('GET', '/status/:type/:entity/:action', async (_call, c) => {
    const { type, entity, action } = c.req.param()
    await log.catchUp()
    const status = [entity, `\`${entity}\``].flatMap((name) => log.statuses.get(`${type}/${name}/${action}`) ?? [])
    if (status.length === 0) throw new ServerError(40_400, 'there is no such command')
    return status[0]
  })
  route('GET', '/sources', async ({ caller }) => {
    await log.catchUp()
    const sources = [...log.catalog.sources.values()]
    const rights = await Rights.of(
      caller.kafka,
      sources.map(({ topic }) => topic),
    )
    return sources.filter(({ topic }) => rights.maySee(topic))
  })
  route('POST', '/caught-up', async (call) => ({ isCaughtUp: await caughtUp(call) }))
  app.get('/peers/:query/*', (c) => {
    const { incoming, outgoing } = c.env
    server.peers.check(c.req.header(SIGNATURE_HEADER), incoming.url!)
    const { running } = server.runners.stateOf(c.req.param('query'))
    if (running === null) throw new ServerError(42_100, 'this server does not run the query')
    return new Promise<Response>((resolve) => {
      outgoing.once('close', () => resolve(alreadySent()))
      running.streams.queryHandler()({ url: incoming.url!.replace(/^\/peers\/[^/]+/, '') }, outgoing)
    })
  })
  return app
}

async function select(
  path: '/query' | '/query-stream',
  c: Context<Bindings>,
  call: Call,
  slots: Slots,
): Promise<Response> {
  const { selects, options, limits } = call.server
  const read = async (): Promise<v.InferOutput<typeof Select>> => {
    using _slot = slots.take(call.caller.id)
    if (path === '/query-stream') return await bodyOf(c, call, Select)
    const { ksql, streamsProperties, sessionVariables } = await bodyOf(c, call, Statements)
    return { sql: ksql, properties: streamsProperties, sessionVariables }
  }
  const { sql, properties, sessionVariables } = await read()
  const type = typeFor(path, c.req.header('accept') ?? '')
  const writer = new BodyWriter(c.env.outgoing, type, options.clock, limits.clientTimeoutMs)
  const output = outputFor(path, type, writer)
  try {
    const [statement, ...others] = statementsOf(sql, sessionVariables)
    if (statement?.type !== 'select' || others.length > 0)
      throw new ServerError(40_001, `${path} takes one "select". Send other statements to /ksql`)
    await selects.run(statement, await prepared(call, properties), output)
  } catch (error) {
    if (!writer.hasBegun) throw serverError(error, sql)
    await output.fail(serverError(error))
  }
  return alreadySent()
}

/** Resolves to false if the queries need more time than a request should take. Rejects if one of them has failed. */
async function caughtUp({ server, caller, signal }: Call): Promise<boolean> {
  const { log, runners, options, limits } = server
  await log.catchUp()
  const queries = [...log.catalog.queries.values()]
  const rights = await Rights.of(
    caller.kafka,
    queries.map(({ sink }) => sink.topic),
  )
  const timeout = new AbortController()
  const timer = options.clock.schedule(limits.clientTimeoutMs, () => timeout.abort())
  const until = AbortSignal.any([signal, timeout.signal])
  try {
    for (const { id } of queries.filter(({ sink }) => rights.maySee(sink.topic))) {
      while (log.catalog.queries.has(id) && (await runners.stateOf(id).running?.caughtUp(until)) !== true) {
        if (until.aborted) return false
        await sleep(options.clock, START_MS)
        if (runners.stateOf(id).error !== null)
          throw new ServerError(40_001, `the query ${id} has failed. \`show queries\` has the reason`)
      }
    }
    return true
  } finally {
    timer.cancel()
  }
}
