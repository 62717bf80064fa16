import { HIDDEN } from '@ottla/base'
import { CONNECT_CONFIG_TOPIC } from '@ottla/base/system-topics'
import { KafkaError } from '@ottla/client'
import { type ConnectFailure, type ConnectResponses, connectRequest } from '@ottla/client/connect-rest'
import { fetchTopicRights, TopicStore } from '@ottla/platform'
import { messageOf, ProjectError } from '../error.ts'
import { type DeclaredConnector, type Project, REGISTRY_URL_PLACEHOLDER } from '../read/project.ts'
import type { Draft } from './types.ts'

type Props = Readonly<Record<string, string>>

export async function planConnectors({ connectors, sections }: Project, draft: Draft): Promise<void> {
  const isPruned = draft.prune === true && sections.has('connectors')
  if (connectors.length === 0 && !isPruned) return
  const existing = await callWorker(draft, 'names', 'GET', '/connectors')
  for (const connector of connectors) await planConnector(connector, existing.includes(connector.name), draft)
  for (const name of isPruned ? existing : []) {
    if (connectors.some((connector) => connector.name === name)) continue
    const apply = (): Promise<unknown> =>
      callWorker(draft, 'accepted', 'DELETE', `/connectors/${encodeURIComponent(name)}`)
    draft.changes.push({ action: 'delete', kind: 'connector', name, details: [], apply })
  }
}

async function planConnector(connector: DeclaredConnector, exists: boolean, draft: Draft): Promise<void> {
  const { name, location, configs } = connector
  const path = `/connectors/${encodeURIComponent(name)}/config`
  const values = Array.from(
    configs,
    ([key, { value }]) => [key, value.replaceAll(REGISTRY_URL_PLACEHOLDER, () => draft.registryUrl)] as const,
  )
  const desired: Props = { ...Object.fromEntries(values), name }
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
