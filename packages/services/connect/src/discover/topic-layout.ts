/** What is declared about a topic without schemas: by the user, or by the connectors that already write or copy it. */
import type { Props } from '../config/read.ts'
import { topicName } from '../connectors/debezium/names.ts'
import { literalNameOf, nameFilter, splitPatterns } from '../connectors/debezium/patterns.ts'
import { safeName } from './plan.ts'

/** `envelope` is JsonConverter's object with `schema` and `payload`. */
export interface TopicLayout {
  /** With `none`, keys and tombstones are ignored. */
  readonly keyFormat?: 'string' | 'json' | 'envelope' | 'none' | undefined
  readonly valueFormat?: 'json' | 'envelope' | undefined
  /** The columns that the keys contain. */
  readonly keyFields?: readonly string[] | undefined
}

/** Whether the connector is a capture whose settings select a table with this topic, which need not exist. */
export function capturesInto(connector: Props, topic: string): boolean {
  const prefix = `${connector['topic.prefix']}.`
  const isCapture = /debezium|^(Postgres|MySql|MariaDb)/.test(connector['connector.class'] ?? '')
  if (!isCapture || !topic.startsWith(prefix)) return false
  const isRouted = Object.entries(connector).some(([name, type]) => name.endsWith('.type') && type.endsWith('Router'))
  if (isRouted || listsTableOf(connector, topic)) return true
  const table = topic.slice(prefix.length)
  return table.includes('.') && nameFilter(patternsOf(connector, 'include'), patternsOf(connector, 'exclude'))(table)
}

/** Whether the capture names the topic's table without wildcards. */
export function listsTableOf(capture: Props, topic: string): boolean {
  const tables = patternsOf(capture, 'include').flatMap((pattern) => literalNameOf(pattern) ?? [])
  return tables.some((table) => topicName([capture['topic.prefix']!, table], '.') === topic)
}

const patternsOf = (capture: Props, kind: string): string[] => splitPatterns(capture[`table.${kind}.list`] ?? '')

export function pollsInto({ 'table.whitelist': tables, 'topic.prefix': prefix = '' }: Props, topic: string): boolean {
  return tables?.split(',').some((table) => topic === prefix + table.slice(table.lastIndexOf('.') + 1)) === true
}

/** The user's declarations come first. Those of a sink come next, so that repeating its command keeps them. */
export function declaredLayout(topic: string, given: TopicLayout, connectors: readonly Props[]): TopicLayout {
  const layouts = [
    given,
    ...connectors.filter(({ topics }) => topics === topic).map(layoutOfSink),
    ...connectors.map((connector) => layoutOfSource(connector, topic)),
  ]
  const first = <Name extends keyof TopicLayout>(name: Name): TopicLayout[Name] =>
    layouts.find((layout) => layout[name] !== undefined)?.[name]
  return { keyFormat: first('keyFormat'), valueFormat: first('valueFormat'), keyFields: first('keyFields') }
}

/** Other sinks read keys and values as text, whatever they contain. */
function layoutOfSink(sink: Props): TopicLayout {
  const valueFormat = sink['value.converter.schemas.enable'] === 'true' ? 'envelope' : undefined
  if (sink['transforms.row.type'] === undefined && sink['delete.enabled'] !== 'true') return { valueFormat }
  const keyFields = (sink['transforms.row.key.fields'] ?? sink['pk.fields'])?.split(',')
  return { valueFormat, keyFormat: formatOf('key', sink), keyFields }
}

function layoutOfSource(source: Props, topic: string): TopicLayout {
  if (/MongoSource/.test(source['connector.class'] ?? '')) {
    const isOwn = topic === safeName(`${source['database']}.${source['collection']}`)
    return isOwn ? { keyFormat: 'json', keyFields: ['_id'] } : {}
  }
  const isPolled = pollsInto(source, topic)
  if (!isPolled && !capturesInto(source, topic) && (source['topic'] ?? source['kafka.topic']) !== topic) return {}
  return {
    keyFormat: formatOf('key', source),
    valueFormat: formatOf('value', source) === 'envelope' ? 'envelope' : undefined,
    keyFields: isPolled ? source['transforms.key.fields']?.split(',') : undefined,
  }
}

/** A worker's default is the envelope. Returns undefined for other converters. */
function formatOf(part: 'key' | 'value', connector: Props): TopicLayout['keyFormat'] {
  const converter = connector[`${part}.converter`] ?? 'JsonConverter'
  if (converter.endsWith('StringConverter')) return 'string'
  if (!converter.endsWith('JsonConverter')) return undefined
  return connector[`${part}.converter.schemas.enable`] === 'false' ? 'json' : 'envelope'
}
