/** The part of schema enforcement that brokers load at startup. The validators load when a schema needs them. */
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import type { SchemaRules } from './rules.ts'

/** Only this exact spelling counts, so brokers can rule the property out without parsing the value. */
export const ENFORCEMENT_MARKER = '"ottla.enforce"'
/** Brokers ignore records with a longer key. */
export const MAX_KEY_LENGTH = 4096
/** The subject prefix of ticket records, by which a registry attests that it has authorized a request. */
export const TICKET_PREFIX = 'ottla.ticket.'

type Rules = Pick<SchemaRules, 'apply' | 'checkOf' | 'checkedTopics' | 'hasRule' | 'isConfigured' | 'successor'>

/** Streams joins write several schemas to one internal topic. The additional subjects have these suffixes. */
const JOIN_SUBJECT = /^(.*subscription.*-(?:topic|changelog))-(?:pk|fk|vh)$|^(.*-store-changelog)-right$/i

/** The topic of the subject `TOPIC-key` or `TOPIC-value`, otherwise null. */
export function topicOf(subject: string): string | null {
  const name = /^([\w.-]{1,249})-(?:key|value)$/.exec(subject)?.[1]
  if (name === undefined) return null
  const [, foreignKeyJoin, outerJoin] = JOIN_SUBJECT.exec(name) ?? []
  return foreignKeyJoin ?? outerJoin ?? name
}

/** A node's `recordRules` option. It makes brokers validate topics whose schema enables enforcement. */
export const schemaRules: {
  readonly topic: string
  readonly marker: string
  readonly open: () => Promise<Rules>
  readonly configuredBy: typeof configuredBy
} = {
  topic: SCHEMAS_TOPIC,
  marker: ENFORCEMENT_MARKER,
  open: async () => new (await import('./rules.ts')).SchemaRules(),
  configuredBy,
}

/** A ticket can make the primary registry change any rule, so it counts as a config of `_schemas` itself. */
function configuredBy(key: Buffer, value: Buffer | null, hasRule: (topic: string) => boolean): string | null {
  if (key.length > MAX_KEY_LENGTH) return null
  const { keytype, subject } = parseFields(key.toString())
  if (typeof subject !== 'string') return null
  if (keytype === 'NOOP') return subject.startsWith(TICKET_PREFIX) ? SCHEMAS_TOPIC : null
  const topic = keytype === 'SCHEMA' || keytype === 'DELETE_SUBJECT' ? topicOf(subject) : null
  return topic !== null && (value?.includes(ENFORCEMENT_MARKER) === true || hasRule(topic)) ? topic : null
}

function parseFields(json: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(json)) as Record<string, unknown>
  } catch {
    return {}
  }
}
