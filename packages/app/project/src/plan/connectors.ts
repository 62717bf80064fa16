import { HIDDEN, hidePasswords, isSecretName } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { CONNECT_CONFIG_TOPIC } from '@ottla/base/system-topics'
import { KafkaError } from '@ottla/client'
import { type ConnectFailure, type ConnectResponses, connectRequest } from '@ottla/client/connect-rest'
import { fetchTopicRights, TopicStore } from '@ottla/platform'
import { messageOf, ProjectError } from '../error.ts'
import { type DeclaredConnector, type Project, REGISTRY_URL_PLACEHOLDER } from '../read/project.ts'
import { haveRecords } from './topics.ts'
import type { AssumedKind, Change, Draft } from './types.ts'

type Props = Readonly<Record<string, string>>

/** `statements` are the changes of the SQL section, which run between the sources and the sinks. */
export async function planConnectors(project: Project, draft: Draft, statements: readonly Change[]): Promise<void> {
  const { connectors, sections } = project
  const isPruned = draft.prune === true && sections.has('connectors')
  if (connectors.length === 0 && !isPruned) return
  const existing = await callWorker(draft, 'names', 'GET', '/connectors')
  const sinks = connectors.filter(({ address }) => address?.topics.length)
  for (const connector of connectors.filter((candidate) => !sinks.includes(candidate))) {
    const plan = connector.address === undefined ? planConnector : planByAddress
    await plan(connector, existing.includes(connector.name), draft)
  }
  const earlier = [...draft.changes, ...statements].filter(({ action }) => action !== 'delete')
  for (const sink of sinks) {
    const exists = existing.includes(sink.name)
    const isSettled = exists && (await haveRecords(sink.address!.topics, draft))
    const plan = earlier.some((change) => mayChangeFormat(change, sink, isSettled, project)) ? deferSink : planByAddress
    await plan(sink, exists, draft)
  }
  for (const name of isPruned ? existing : []) {
    if (connectors.some((connector) => connector.name === name)) continue
    const apply = (): Promise<unknown> =>
      callWorker(draft, 'accepted', 'DELETE', `/connectors/${encodeURIComponent(name)}`)
    draft.changes.push({ action: 'delete', kind: 'connector', name, details: [], apply })
  }
}

/** Until a sink has records to go by, any source may be their writer, and any ACL may reveal them. */
function mayChangeFormat(change: Change, sink: DeclaredConnector, isSettled: boolean, project: Project): boolean {
  const { kind, name, action, details } = change
  const { topics } = sink.address!
  if (kind === 'connector' || kind === 'acl') return !isSettled
  if (kind === 'schema') return topics.includes(name.replace(/-(key|value)$/, ''))
  const setsPolicy = action === 'create' || details.join().includes('cleanup.policy')
  if (kind === 'topic') return setsPolicy && topics.includes(name)
  return project.statements.some((statement) => statement.name === name && topics.includes(statement.topic))
}

/** Plans the sink when its turn comes. What fails for both a stream and a table is reported before any change. */
async function deferSink(sink: DeclaredConnector, exists: boolean, draft: Draft): Promise<void> {
  const plan = async (assumed?: AssumedKind): Promise<Draft> => {
    const own: Draft = { ...draft, changes: [], notes: [], problems: [] }
    await planByAddress(sink, exists, own, assumed)
    return own
  }
  const { problems } = await plan('stream')
  if (problems.length > 0 && (await plan('table')).problems.length > 0) pushAll(draft.problems, problems)
  const apply = async (): Promise<void> => {
    const later = await plan()
    if (later.problems.length > 0) throw new ProjectError(later.problems)
    for (const note of later.notes) draft.onWarning?.(note)
    await later.changes[0]?.apply()
  }
  const details = [`topics: ${sink.address!.topics.join()}`, 'its settings follow from the changes above']
  draft.changes.push({ action: exists ? 'update' : 'create', kind: 'connector', name: sink.name, details, apply })
}

async function planByAddress(
  connector: DeclaredConnector,
  exists: boolean,
  draft: Draft,
  assumed?: AssumedKind,
): Promise<void> {
  const { name, location, address, configs } = connector
  try {
    if (draft.addressPlanner === undefined) throw new Error('it requires a connector.class here, instead of a url')
    const config = await (await draft.addressPlanner())(name, address!, settingsOf(connector, draft), assumed)
    const derived = Object.entries(config).map(([key, value]) => {
      const secrets = isSecretName(key) || hidePasswords(value) !== value || value === address!.url ? [value] : []
      return [key, { location, secrets, ...configs.get(key), value }] as const
    })
    await planConnector({ name, location, configs: new Map(derived) }, exists, draft)
  } catch (error) {
    const message = `${location}: connector ${name}: ${hidePasswords(messageOf(error))}`
    // A development cluster must start even while a database is down.
    if (exists && draft.isLocal === true) draft.notes.push(message)
    else draft.problems.push(message)
  }
}

function settingsOf({ configs }: DeclaredConnector, { registryUrl }: Draft): Props {
  return Object.fromEntries(
    Array.from(configs, ([key, { value }]) => [key, value.replaceAll(REGISTRY_URL_PLACEHOLDER, () => registryUrl)]),
  )
}

async function planConnector(connector: DeclaredConnector, exists: boolean, draft: Draft): Promise<void> {
  const { name, location, configs } = connector
  const path = `/connectors/${encodeURIComponent(name)}/config`
  const desired: Props = { ...settingsOf(connector, draft), name }
  const secrets = [...configs.values()].flatMap((setting) => setting.secrets).filter((secret) => secret !== '')
  const withoutSecrets = (text: string): string => secrets.reduce((all, secret) => all.replaceAll(secret, HIDDEN), text)
  const type = desired['connector.class']!
  const details = exists
    ? await diffConfigs(connector, desired, await callWorker(draft, 'config', 'GET', path), draft)
    : [`connector.class: ${type}`]
  if (details.length === 0) return
  try {
    const checked = await callWorker(
      draft,
      'validation',
      'PUT',
      `/connector-plugins/${encodeURIComponent(type)}/config/validate`,
      desired,
    )
    for (const { name: key, errors } of checked.configs.flatMap(({ value }) => value ?? [])) {
      for (const error of errors) {
        draft.problems.push(`${configs.get(key)?.location ?? location}: connector ${name}: ${withoutSecrets(error)}`)
      }
    }
  } catch (error) {
    draft.problems.push(`${location}: connector ${name}: ${withoutSecrets(messageOf(error))}`)
  }
  const apply = (): Promise<unknown> =>
    callWorker(draft, 'connector', 'PUT', path, desired).catch((error: unknown) => {
      throw new ProjectError([withoutSecrets(messageOf(error))])
    })
  draft.changes.push({ action: exists ? 'update' : 'create', kind: 'connector', name, details, apply })
}

/** Ottla workers redact secrets in responses, so compare them through the config topic if it is readable. */
async function diffConfigs(
  { name, configs }: DeclaredConnector,
  desired: Props,
  redacted: Props,
  draft: Draft,
): Promise<string[]> {
  const isHidden = (key: string): boolean => redacted[key]?.includes(HIDDEN) === true
  const keys = [...new Set([...Object.keys(desired), ...Object.keys(redacted)])]
  const stored = keys.some(isHidden) ? await storedConfig(name, draft) : null
  // The config topic may belong to a different Connect cluster.
  const isKnown = stored !== null && keys.every((key) => isHidden(key) || stored[key] === redacted[key])
  return keys.flatMap((key) => {
    // A derived config repeats the secrets that it keeps as the worker shows them.
    if (isHidden(key) && desired[key] === redacted[key]) return []
    if (isHidden(key) && !isKnown && key in desired) {
      if (draft.resendSecrets === true) return `${key}: sent again`
      draft.notes.push(`connector ${name}: the worker hides ${key}. If you have changed it, add --resend-secrets`)
      return []
    }
    const before = (isKnown ? stored : redacted)[key]
    const after = desired[key]
    if (before === after) return []
    if (after === undefined) return `${key}: removed`
    const isSecret = isHidden(key) || (configs.get(key)?.secrets.length ?? 0) > 0 || after.includes('@')
    return isSecret ? `${key}: changed` : `${key}: ${before ?? 'not set'} -> ${after}`
  })
}

async function storedConfig(name: string, { kafka }: Draft): Promise<Props | null> {
  if (!(await fetchTopicRights(kafka, CONNECT_CONFIG_TOPIC)).mayRead) return null
  const parse = (json: unknown): Props | undefined => (json as { properties?: Props }).properties
  const store = new TopicStore(kafka, { topic: CONNECT_CONFIG_TOPIC, prefix: 'connector-', parse })
  return (await store.read()).get(name) ?? null
}

async function callWorker<Kind extends keyof ConnectResponses>(
  { connectUrl }: Draft,
  expected: Kind,
  method: string,
  path: string,
  body?: object,
): Promise<ConnectResponses[Kind]> {
  return await connectRequest(connectUrl, { expected, method, path, body }, errorOf)
}

function errorOf({ code, reason, url, status }: ConnectFailure): Error {
  if (code === 'INVALID_URL' || code === 'INVALID_RESPONSE') return new ProjectError([reason])
  if (code === 'UNREACHABLE') {
    return new KafkaError('NETWORK_EXCEPTION', `cannot reach a Connect worker at ${url}: ${reason}`)
  }
  return new ProjectError([`the worker at ${url} rejected the request: ${reason} (${status})`])
}
