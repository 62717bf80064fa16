import { jsonNumber } from '@ottla/base'
import { HttpError, type RouteSpec, respond, validateInput } from '@ottla/http'
import { findPlugin } from '../config/plugin.ts'
import { converters } from '../converters/types.ts'
import { transformations } from '../transforms/index.ts'
import { predicates } from '../transforms/predicates.ts'
import type { Worker } from '../worker/worker.ts'
import type { Connectors } from './connectors.ts'
import { loggerRoutes } from './loggers.ts'
import { ConfigBody, NewConnector, OffsetsBody, TaskConfigs } from './requests.ts'
import { definitionOf, describedKeys } from './validate.ts'

/** The Apache Kafka version whose REST API this implements. Some tools check it. */
const KAFKA_VERSION = '4.3.1'

export interface Call {
  readonly worker: Worker
  readonly connectors: Connectors
  readonly path: Readonly<Record<string, string>>
  readonly query: URLSearchParams
  readonly body: unknown
}

export function jsonResponse(status: number, body: unknown, headers: Readonly<Record<string, string>> = {}): Response {
  const text = JSON.stringify(body, (_key, value: unknown) =>
    typeof value === 'bigint' ? jsonNumber(String(value)) : value,
  )
  return respond(status, 'application/json', text, headers)
}

const emptyResponse = (status: number): Response => new Response(null, { status })

export interface Route extends RouteSpec {
  /** Returns a `Response`, or a value to send as JSON with status 200. */
  readonly run: (call: Call) => unknown
}

const connectorName = ({ path }: Call): string => path['connector']!
const taskId = ({ path }: Call): number => Number(path['task'])
const isSet = ({ query }: Call, flag: string): boolean => query.get(flag) === 'true'
const createdResponse = (call: Call, connector: string, isNew: boolean): Response => {
  const location = `/connectors/${encodeURIComponent(connector)}`
  return jsonResponse(isNew ? 201 : 200, call.connectors.info(connector), isNew ? { location } : {})
}
/** Runs an operation whose response has no body. */
const withEmptyResponse =
  (status: number, work: (call: Call) => Promise<void>): Route['run'] =>
  async (call) => {
    await work(call)
    return emptyResponse(status)
  }

const connectorRoutes: readonly Route[] = [
  { method: 'GET', path: '/connectors', run: listConnectors },
  {
    method: 'POST',
    path: '/connectors',
    body: NewConnector,
    run: async (call) => {
      const { name: connector, config, initial_state: state = null } = validateInput(NewConnector, call.body)
      return createdResponse(call, connector, await call.connectors.put(connector, config, state, false))
    },
  },
  { method: 'GET', path: '/connectors/:connector', run: (call) => call.connectors.info(connectorName(call)) },
  // Ottla only. It is separate from the status, because some clients reject unknown fields.
  {
    method: 'GET',
    path: '/connectors/:connector/diagnostics',
    run: (call) => call.connectors.diagnostics(connectorName(call)),
  },
  // Ottla only.
  {
    method: 'GET',
    path: '/connectors/:connector/resync',
    run: (call) => call.connectors.resyncStatus(connectorName(call)),
  },
  {
    method: 'POST',
    path: '/connectors/:connector/resync',
    run: withEmptyResponse(202, (call) =>
      call.connectors.resync(connectorName(call), {
        tables: call.query.getAll('tables').flatMap((names) => names.split(',')),
        keepsRows: isSet(call, 'keepRows'),
      }),
    ),
  },
  {
    method: 'DELETE',
    path: '/connectors/:connector',
    run: withEmptyResponse(204, (call) => call.connectors.delete(connectorName(call))),
  },
  {
    method: 'GET',
    path: '/connectors/:connector/config',
    run: (call) => call.connectors.info(connectorName(call)).config,
  },
  {
    method: 'PUT',
    path: '/connectors/:connector/config',
    body: ConfigBody,
    run: async (call) =>
      createdResponse(
        call,
        connectorName(call),
        await call.connectors.put(connectorName(call), validateInput(ConfigBody, call.body), null, true),
      ),
  },
  {
    method: 'PATCH',
    path: '/connectors/:connector/config',
    body: ConfigBody,
    run: async (call) => {
      await call.connectors.patch(connectorName(call), call.body)
      return call.connectors.info(connectorName(call))
    },
  },
  { method: 'GET', path: '/connectors/:connector/status', run: (call) => call.connectors.status(connectorName(call)) },
  {
    method: 'POST',
    path: '/connectors/:connector/restart',
    run: async (call) => {
      const includeTasks = isSet(call, 'includeTasks')
      const onlyFailed = isSet(call, 'onlyFailed')
      // Read the status first, because failed instances may be running again after the restart.
      const planned = call.connectors.status(connectorName(call), { includeTasks, onlyFailed })
      await call.connectors.restart(connectorName(call), includeTasks, onlyFailed)
      return includeTasks || onlyFailed ? jsonResponse(202, planned) : emptyResponse(204)
    },
  },
  { method: 'PUT', path: '/connectors/:connector/stop', run: stateChangeHandler(204, 'STOPPED') },
  { method: 'PUT', path: '/connectors/:connector/pause', run: stateChangeHandler(202, 'PAUSED') },
  { method: 'PUT', path: '/connectors/:connector/resume', run: stateChangeHandler(202, 'STARTED') },
  {
    method: 'GET',
    path: '/connectors/:connector/tasks',
    run: (call) => call.connectors.taskConfigs(connectorName(call)),
  },
  {
    method: 'POST',
    path: '/connectors/:connector/tasks',
    body: TaskConfigs,
    run: withEmptyResponse(204, (call) => call.connectors.putTasks(connectorName(call), call.body)),
  },
  {
    method: 'GET',
    path: '/connectors/:connector/tasks/:task/status',
    run: (call) => call.connectors.taskStatus(connectorName(call), taskId(call)),
  },
  {
    method: 'POST',
    path: '/connectors/:connector/tasks/:task/restart',
    run: withEmptyResponse(204, (call) => call.connectors.restartTask(connectorName(call), taskId(call))),
  },
  {
    method: 'GET',
    path: '/connectors/:connector/offsets',
    run: async (call) => ({ offsets: await call.connectors.offsets(connectorName(call)) }),
  },
  {
    method: 'PATCH',
    path: '/connectors/:connector/offsets',
    body: OffsetsBody,
    run: async (call) => {
      await call.connectors.alterOffsets(connectorName(call), call.body)
      return { message: 'The offsets for this connector have been altered successfully' }
    },
  },
  {
    method: 'DELETE',
    path: '/connectors/:connector/offsets',
    run: async (call) => {
      await call.connectors.resetOffsets(connectorName(call))
      return { message: 'The offsets for this connector have been reset successfully' }
    },
  },
  { method: 'GET', path: '/connectors/:connector/topics', run: (call) => call.connectors.topics(connectorName(call)) },
  {
    method: 'PUT',
    path: '/connectors/:connector/topics/reset',
    run: withEmptyResponse(202, (call) => call.connectors.resetTopics(connectorName(call))),
  },
]

function stateChangeHandler(status: number, state: 'STARTED' | 'PAUSED' | 'STOPPED'): Route['run'] {
  return withEmptyResponse(status, (call) => call.connectors.setState(connectorName(call), state))
}

function listConnectors({ connectors, query }: Call): unknown {
  const expansions = query.getAll('expand')
  if (expansions.length === 0) return connectors.names
  const expanded = (connector: string): object => ({
    ...(expansions.includes('status') ? { status: connectors.status(connector) } : {}),
    ...(expansions.includes('info') ? { info: connectors.info(connector) } : {}),
  })
  return Object.fromEntries(connectors.names.map((connector) => [connector, expanded(connector)]))
}

const pluginRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/connector-plugins',
    run: ({ worker, query }) => {
      const found = worker.plugins.connectors.map(({ class: type, type: kind, version }) => ({
        class: type,
        type: kind,
        version,
      }))
      if (query.get('connectorsOnly') !== 'false') return found
      const others = (kind: string, types: readonly { readonly class: string }[]): object[] =>
        types.map((type) => ({ class: type.class, type: kind, version: KAFKA_VERSION }))
      return [
        ...found,
        ...others(
          'converter',
          converters.filter(({ restrictedTo }) => restrictedTo !== 'headers'),
        ),
        ...others(
          'header_converter',
          converters.filter(({ restrictedTo }) => restrictedTo !== 'records'),
        ),
        ...others('transformation', transformations),
        ...others('predicate', predicates),
      ]
    },
  },
  {
    method: 'GET',
    path: '/connector-plugins/:plugin/config',
    run: ({ worker, path }) => {
      const type = findPlugin([...converters, ...transformations, ...predicates], path['plugin'])
      if (type !== undefined) {
        return Object.entries(type.config).map(([name, key], index) => definitionOf([name, key, null], index))
      }
      const connector = worker.plugins.find(path['plugin']!)
      if (connector === null) throw new HttpError(404, `Unknown plugin ${path['plugin']}.`)
      return describedKeys(connector, {}).map(definitionOf)
    },
  },
  {
    method: 'PUT',
    path: '/connector-plugins/:plugin/config/validate',
    body: ConfigBody,
    run: async ({ worker, connectors, path, body }) => {
      const props = validateInput(ConfigBody, body ?? {})
      const requested = worker.plugins.connector(path['plugin']!)
      const named = props['connector.class']
      if (named !== undefined && worker.plugins.connector(named) !== requested) {
        throw new HttpError(400, `Included connector type ${named} does not match request type ${path['plugin']}`)
      }
      return await connectors.validate({ 'connector.class': requested.class, ...props })
    },
  },
]

export const routes: readonly Route[] = [
  {
    method: 'GET',
    path: '/',
    run: async ({ worker }) => {
      const { clusterId } = await worker.host.kafka.admin().cluster.describe()
      return { version: KAFKA_VERSION, commit: 'ottla', kafka_cluster_id: clusterId }
    },
  },
  {
    method: 'GET',
    path: '/health',
    run: async ({ worker }) => {
      const message = await worker.problem()
      if (message !== null) return jsonResponse(503, { status: 'unhealthy', message })
      return { status: 'healthy', message: 'Worker has completed startup and is ready to handle requests.' }
    },
  },
  ...connectorRoutes,
  ...pluginRoutes,
  ...loggerRoutes,
]
