/** Routes for Kafka Connect. */

import { isSecretName } from '@ottla/base'
import { inPlainWords } from '@ottla/base/config-def'
import type { ConfigInfo } from '@ottla/client/connect-rest'
import { replicationSlotOf } from '@ottla/client/connect-rest'
import { jsonObject, validateInput } from '@ottla/http'
import { describePipeline } from '@ottla/platform'
import * as v from 'valibot'
import type { ConnectorForm, ConnectorKinds, ConnectorList, ConnectorPage, Pipeline, Settings } from '../api-types.ts'
import type { ConnectClusters, Located } from '../connect/clusters.ts'
import { rootCause } from '../connect/reason.ts'
import { connectorRow, formField, shortName, stateOf, warningOf } from '../connect/rows.ts'
import type { ConnectWorker, ExpandedConnector } from '../connect/worker.ts'
import { SettingsChange, stringMap } from '../http/fields.ts'
import { ApiError, type Call, type Preview, type Route } from '../http/route.ts'
import { changedSettings } from './settings.ts'
import { completeChange } from './topics.ts'

type Config = Readonly<Record<string, string>>

const ACTIONS: Readonly<Record<string, readonly ['POST' | 'PUT', string]>> = {
  pause: ['PUT', 'pause'],
  resume: ['PUT', 'resume'],
  restart: ['POST', 'restart?includeTasks=true'],
}
/** A password inside of an address: `redis://:password@host`, or `jdbc:mysql://host/shop?password=...` */
const URL_PASSWORD_PATTERN = /:\/\/\S*@|[?&;][^=&;]*(password|pwd|secret|token)[^=&;]*=/i

const NewConnector = jsonObject({ name: v.string(), settings: stringMap })
const ActionBody = jsonObject({ do: v.picklist(['pause', 'resume', 'restart']) })
const SettingsToCheck = jsonObject({ settings: stringMap })

export const connectorRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/connectors',
    permission: 'read',
    operationId: 'listConnectors',
    summary: 'All connectors, with their states and their lag',
    responseType: 'ConnectorList',
    run: listConnectors,
  },
  {
    method: 'POST',
    path: '/api/connectors',
    permission: 'administer',
    summary: 'Creates the connector `name` with `settings`',
    responseType: 'Done',
    body: NewConnector,
    run: async (call) => {
      const { name: connector, settings: config } = validateInput(NewConnector, call.body)
      const { worker, name } = requireClusters(call).locate(connector)
      // A worker accepts these names, but no URL could reach the connector afterwards.
      if (/^\.\.?$/.test(name)) throw new ApiError(400, 'INVALID_REQUEST', `invalid connector name "${name}"`)
      await worker.request('connector', '/connectors', { body: { name, config }, signal: call.signal })
      return await completeChange(call, 'connector created', { connector })
    },
  },
  {
    method: 'GET',
    path: '/api/connectors/{connector}',
    permission: 'read',
    operationId: 'getConnector',
    summary: 'One connector with its tasks and offsets',
    responseType: 'ConnectorPage',
    run: connectorPage,
  },
  {
    method: 'GET',
    path: '/api/connectors/{connector}/pipeline',
    permission: 'read',
    summary: 'The state and the delay of every part behind a source connector',
    responseType: 'Pipeline',
    run: pipelinePage,
  },
  {
    method: 'POST',
    path: '/api/connectors/{connector}',
    permission: 'write',
    operationId: 'controlConnector',
    summary: 'Changes the state of a connector. `do` is pause, resume or restart',
    responseType: 'Done',
    body: ActionBody,
    run: async (call) => {
      const action = validateInput(ActionBody, call.body).do
      const [method, path] = ACTIONS[action]!
      await requireWorker(call).request('accepted', `${pathOf(call)}/${path}`, { method, signal: call.signal })
      return await completeChange(call, `connector: ${action}`, { connector: call.path['connector']! })
    },
  },
  {
    method: 'DELETE',
    path: '/api/connectors/{connector}',
    permission: 'administer',
    summary: 'Deletes a connector. Its topics are kept',
    responseType: 'Done',
    plan: async (call) => {
      const config = await fetchConfig(call)
      return { effects: [`Deletes this ${shortName(config['connector.class'] ?? '')} connector.`], basis: config }
    },
    run: async (call) => {
      await requireWorker(call).request('accepted', pathOf(call), { method: 'DELETE', signal: call.signal })
      return await completeChange(call, 'connector deleted', { connector: call.path['connector']! })
    },
  },
  {
    method: 'GET',
    path: '/api/connectors/{connector}/settings',
    // Secrets are recognized only by their names and types.
    permission: 'read-sensitive',
    summary: 'All settings of a connector, with descriptions',
    responseType: 'Settings',
    run: fetchSettings,
  },
  {
    method: 'PATCH',
    path: '/api/connectors/{connector}/settings',
    permission: 'administer',
    summary:
      'Changes settings of a connector: `set` contains new values, `reset` names settings to restore to their defaults. The connector restarts',
    responseType: 'Settings',
    body: SettingsChange,
    plan: planSettings,
    run: async (call) => {
      const { set, reset } = validateInput(SettingsChange, call.body)
      await requireWorker(call).request('connector', `${pathOf(call)}/config`, {
        method: 'PUT',
        body: await changedConfig(call),
        signal: call.signal,
      })
      const changes = [...Object.keys(set), ...reset].join(', ')
      await completeChange(call, 'settings changed', { connector: call.path['connector']!, changes })
      return await fetchSettings(call)
    },
  },
  {
    method: 'GET',
    path: '/api/connector-kinds',
    permission: 'read',
    summary: 'The connector plugins installed in each Connect cluster',
    responseType: 'ConnectorKinds',
    run: async (call): Promise<ConnectorKinds> => {
      const { items, errors } = await requireClusters(call).collect(async (worker, qualify) =>
        (await worker.get('plugins', '/connector-plugins', call.signal)).map(({ class: type, type: direction }) => ({
          class: qualify(type),
          name: qualify(shortName(type)),
          type: direction === 'sink' ? ('sink' as const) : ('source' as const),
        })),
      )
      return { kinds: items.sort((a, b) => (a.name < b.name ? -1 : 1)), errors }
    },
  },
  {
    method: 'POST',
    path: '/api/connector-kinds/{kind}/check',
    // Validation runs plugin code, which connects to the hosts in the settings.
    permission: 'administer',
    summary: 'Describes the settings of a plugin and validates `settings`, without creating a connector',
    responseType: 'ConnectorForm',
    body: SettingsToCheck,
    run: async (call): Promise<ConnectorForm> => {
      const plugin = requireClusters(call).locate(call.path['kind']!)
      const fields = await validateConfig(call, plugin, validateInput(SettingsToCheck, call.body).settings)
      return { fields: fields.filter(({ value }) => value.visible).map(formField) }
    },
  },
]

function requireClusters({ connectClusters, isAdministrator, authorizer }: Call): ConnectClusters {
  if (!connectClusters.isEmpty && isAdministrator) return connectClusters
  if (connectClusters.isEmpty && authorizer === null) {
    throw new ApiError(
      404,
      'NO_CONNECT',
      'No Connect worker is configured for this cluster: start the console with --connect NAME=URL',
    )
  }
  const message = connectClusters.isEmpty
    ? 'Connectors can read files on their host. To let administrators manage connectors here, start the broker with the URL of a worker in OTTLA_CONNECT'
    : 'Connectors can read files on their host, so managing them requires ALTER on the cluster'
  throw new ApiError(403, 'NO_CONNECT', message)
}

/** The worker of the connector in the request's path. */
function requireWorker(call: Call): ConnectWorker {
  return requireClusters(call).locate(call.path['connector']!).worker
}

function pathOf(call: Call): string {
  return `/connectors/${encodeURIComponent(requireClusters(call).locate(call.path['connector']!).name)}`
}

async function fetchConfig(call: Call): Promise<Config> {
  return await requireWorker(call).get('config', `${pathOf(call)}/config`, call.signal)
}

async function changedConfig(call: Call): Promise<Config> {
  const { set, reset } = validateInput(SettingsChange, call.body)
  const kept = Object.entries(await fetchConfig(call)).filter(([name]) => !reset.includes(name))
  return { ...Object.fromEntries(kept), ...set }
}

/** Validates the whole configuration, because its settings depend on each other. */
async function planSettings(call: Call): Promise<Preview> {
  const [current, config] = await Promise.all([fetchSettings(call), changedConfig(call)])
  const settings = changedSettings(call, current, 'connector')
  if (settings.length === 0) return { warnings: ['The settings would not change.'] }
  const fields = await validateConfig(call, { worker: requireWorker(call), name: config['connector.class']! }, config)
  const warnings = fields.flatMap(({ definition, value }) =>
    value.errors.map((error) => `${definition.name}: ${error}`),
  )
  return warnings.length > 0 ? { warnings } : { settings, effects: ['The connector restarts.'], basis: settings }
}

async function listConnectors(call: Call): Promise<ConnectorList> {
  const [{ items, errors }, snapshot] = await Promise.all([fetchAllConnectors(call), call.watcher.latest()])
  const connectors = items.map(({ name, expanded, topics }) =>
    connectorRow(name, expanded, topics, snapshot, call.watcher),
  )
  return { time: snapshot.time, connectors: connectors.sort((a, b) => (a.name < b.name ? -1 : 1)), errors }
}

interface ListedConnector {
  /** Qualified with its Connect cluster. */
  readonly name: string
  readonly expanded: ExpandedConnector
  readonly topics: readonly string[]
}

export async function fetchAllConnectors(call: Call): Promise<{ items: ListedConnector[]; errors: string[] }> {
  return await requireClusters(call).collect(async (worker, qualify) => {
    const found = await worker.get('expanded', '/connectors?expand=status&expand=info', call.signal)
    return await Promise.all(
      Object.entries(found).map(async ([name, expanded]) => ({
        name: qualify(name),
        expanded,
        topics: await fetchTopics(call, worker, expanded),
      })),
    )
  })
}

/** A sink's config lists its topics. For a source, the worker tracks them, unless topic tracking is disabled. */
async function fetchTopics(
  call: Call,
  worker: ConnectWorker,
  { info, status }: ExpandedConnector,
): Promise<readonly string[]> {
  const named = info.config['topics'] ?? ''
  if (status.type === 'sink' && named !== '') return named.split(',').map((topic) => topic.trim())
  const path = `/connectors/${encodeURIComponent(status.name)}/topics`
  const used = await worker.get('topics', path, call.signal).catch(() => null)
  return used?.[status.name]?.topics.toSorted() ?? []
}

async function connectorPage(call: Call): Promise<ConnectorPage> {
  const name = call.path['connector']!
  const worker = requireWorker(call)
  const [status, config, snapshot] = await Promise.all([
    worker.get('status', `${pathOf(call)}/status`, call.signal),
    fetchConfig(call),
    call.watcher.latest(),
  ])
  const expanded: ExpandedConnector = { status, info: { config } }
  const [topics, positions, diagnostics] = await Promise.all([
    fetchTopics(call, worker, expanded),
    fetchPositions(call, status.type),
    // Apache Kafka's workers have no such endpoint.
    worker.get('diagnostics', `${pathOf(call)}/diagnostics`, call.signal).catch(() => null),
  ])
  const slot = replicationSlotOf(config)
  return {
    time: snapshot.time,
    connector: connectorRow(name, expanded, topics, snapshot, call.watcher),
    parts: [{ id: null, ...status.connector }, ...status.tasks].map(({ id, state, worker_id: workerId, trace }) => ({
      id,
      state: stateOf({ state, trace }),
      worker: workerId ?? '',
      reason: rootCause(trace),
      trace: trace ?? null,
    })),
    positions,
    slot: slot === null ? null : { ...slot, retainedBytes: diagnostics?.slot?.retainedBytes ?? null },
    warnings: diagnostics?.warnings ?? [],
  }
}

async function pipelinePage(call: Call): Promise<Pipeline> {
  const { worker, name } = requireClusters(call).locate(call.path['connector']!)
  const connectors = await worker.get('expanded', '/connectors?expand=status&expand=info', call.signal)
  const source = Object.hasOwn(connectors, name) ? connectors[name] : undefined
  if (source?.status.type !== 'source') throw new ApiError(404, 'NOT_FOUND', `There is no source connector ${name}`)
  return { parts: await describePipeline(call.kafka, name, await fetchTopics(call, worker, source), connectors) }
}

/** Workers before Kafka 3.6 do not report offsets. A sink's offsets are those of its consumer group. */
async function fetchPositions(call: Call, type: string): Promise<ConnectorPage['positions']> {
  if (type !== 'source') return null
  const found = await requireWorker(call)
    .get('offsets', `${pathOf(call)}/offsets`, call.signal)
    .catch(() => null)
  return (
    found?.offsets.map(({ partition, offset }) => ({
      part: formatFields(partition),
      position: formatFields(offset ?? {}),
    })) ?? null
  )
}

/** `{"table":"orders"}` is `table orders`. */
function formatFields(fields: object): string {
  const texts = Object.entries(fields).map(([name, value]) => {
    return `${name} ${typeof value === 'string' ? value : JSON.stringify(value)}`
  })
  return texts.join(', ')
}

async function validateConfig(
  call: Call,
  { worker, name: kind }: Located,
  config: Config,
): Promise<readonly ConfigInfo[]> {
  const path = `/connector-plugins/${encodeURIComponent(kind)}/config/validate`
  const body = { 'connector.class': kind, ...config }
  const { configs } = await worker.request('validation', path, {
    method: 'PUT',
    body,
    signal: call.signal,
  })
  return configs.flatMap(({ definition, value }) =>
    definition && value ? { definition, value: { ...value, errors: value.errors.map(inPlainWords) } } : [],
  )
}

async function fetchSettings(call: Call): Promise<Settings> {
  const config = await fetchConfig(call)
  const known = await validateConfig(call, { worker: requireWorker(call), name: config['connector.class']! }, config)
  const entry = (name: string, byDefault: string | null, explanation: string | null, isPassword: boolean) => {
    const value = config[name] ?? byDefault
    const isSecret = isPassword || URL_PASSWORD_PATTERN.test(value ?? '')
    return {
      name,
      value: isSecret ? null : value,
      origin: name in config ? ('connector' as const) : ('default' as const),
      isReadOnly: name === 'name' || name === 'connector.class',
      isSecret,
      explanation,
    }
  }
  const described = known.map(({ definition }) => {
    const { name, type, default_value: byDefault, documentation } = definition
    const warning = warningOf(definition)
    const setting = entry(name, byDefault, documentation, type === 'PASSWORD' || isSecretName(name))
    return warning === null ? setting : { ...setting, warning }
  })
  // Settings without a fixed name.
  const others = Object.keys(config).filter((name) => !described.some((setting) => setting.name === name))
  const all = [...described, ...others.map((name) => entry(name, null, null, isSecretName(name)))]
  return { entries: all.sort((a, b) => Number(b.origin === 'connector') - Number(a.origin === 'connector')) }
}
