/** Rejects settings and tables with which a topic could not equal its table. */
import type { Props } from '../../../config/read.ts'
import { ConfigError } from '../../../errors.ts'
import type { CaptureConfig } from '../config.ts'

const UNSUPPORTED_SETTINGS = [
  'message.key.columns',
  'signal.data.collection',
  'snapshot.include.collection.list',
  'snapshot.select.statement.overrides',
] as const

/** The connector deletes keys by reading its topics, so a record must keep its topic and key. */
const VALUE_TRANSFORMATION = /(?:ExtractNewRecordState|\$Value|Headers?)$/

/** Returns errors by setting name. */
export function validateTableMode(config: CaptureConfig, props: Props): Record<string, string> {
  if (!config['ottla.table.mode']) return {}
  const problems: Record<string, string> = {}
  const check = (name: string, isValid: boolean, rule: string): void => {
    if (!isValid) problems[name] = `With ottla.table.mode=true, ${rule}`
  }
  for (const name of UNSUPPORTED_SETTINGS) check(name, config[name].length === 0, 'this setting is not supported')
  check(
    'snapshot.mode',
    /^(?:initial|always|when_needed)$/.test(config['snapshot.mode']),
    'use initial, always or when_needed',
  )
  check(
    'skipped.operations',
    /^(?:none)?$/.test(props['skipped.operations']?.trim() ?? ''),
    'operations cannot be skipped',
  )
  check('tombstones.on.delete', config['tombstones.on.delete'], 'deletes need tombstones')
  for (const [name, value] of Object.entries(props)) {
    const isType = /^transforms\.[^.]+\.type$/.test(name)
    const keepsIdentity = isType ? VALUE_TRANSFORMATION.test(value.trim()) : !name.endsWith('.route.by.field')
    check(name, keepsIdentity, 'transformations may change only values and headers')
  }
  return problems
}

/** Throws a ConfigError if two tables share a topic, where each would delete the other's rows. */
export function checkDistinctTopics(tables: readonly string[], topics: readonly string[]): void {
  const owners = new Map<string, string>()
  for (const [index, topic] of topics.entries()) {
    if (owners.has(topic)) {
      throw new ConfigError(
        `tables ${owners.get(topic)} and ${tables[index]} both map to topic ${topic}. Capture them with separate connectors that differ in topic.prefix`,
      )
    }
    owners.set(topic, tables[index]!)
  }
}

/** Throws a ConfigError that lists the reasons, if there are any. */
export function refuseTables(reasons: readonly string[]): void {
  if (reasons.length > 0) throw new ConfigError(reasons.join('\n'))
}
