/** Combines a plan with the connector that it updates, and with the user's settings. */
import type { Props } from '../config/read.ts'
import { ConfigError } from '../errors.ts'
import { haveSameNames } from '../transforms/table-row.ts'
import { hasSchemas, omissionProps, type Plan, type TopicFormat } from './plan.ts'

const CONVERTER = /^(key|value)\.converter/
/** What the source database knows a capture by. */
const IDENTITY = /^(slot\.name|publication\.name|database\.server\.id)$/
/** What the address and `--tables` say. */
const SELECTION = /^(database\.(hostname|port|user|password|dbname|ssl.*)|table\.include\.list)$/
const KEY_COLUMNS = ['transforms.row.key.fields', 'iceberg.tables.default-id-columns']

const filterProps = (props: Props, isKept: (name: string) => boolean): Props =>
  Object.fromEntries(Object.entries(props).filter(([name]) => isKept(name)))

/** The tables of a change data capture connector, as `schema.table`. */
export function capturedTables(config: Props): readonly string[] {
  return config['table.include.list']?.replaceAll(/\\(\W)/g, '$1').split(',') ?? []
}

/**
 * The records that a source has written must stay readable beside its new ones, so an `existing` source decides their
 * format, whatever this release or this shell would choose. Throws a ConfigError.
 */
export function finalPlan(plan: Plan, existing: Props | undefined, settings: Props, omitFields = false): Plan {
  const isUpdate = existing !== undefined && plan.topics.length > 0 && haveSameClass(existing, plan.config)
  const base = isUpdate ? updatedSource(plan, existing, settings) : plan
  // Overriding a converter also discards its derived settings.
  const isKept = (name: string): boolean => settings[CONVERTER.exec(name)?.[0] ?? ''] === undefined
  const config = { ...filterProps(base.config, isKept), ...settings }
  return { ...base, config: { ...config, ...(omitFields && omissionProps(config)), ...settings } }
}

/** A sink that was planned before its table or its first record existed has other settings, with the same effect. */
export function keptSinkProps(planned: Props, existing: Props, format: TopicFormat | undefined): Props {
  const hasKeySchema = format?.isKeyNamed === true && format.query === undefined && hasSchemas(format.key)
  const isKept = (name: string): boolean => {
    const [before, after] = [existing[name], planned[name]]
    if (after === undefined) return false
    if (name === 'auto.create') return before === 'true'
    return hasKeySchema && KEY_COLUMNS.includes(name) && (!before || haveSameNames(before.split(','), after.split(',')))
  }
  return { ...filterProps(planned, (name) => !isKept(name)), ...filterProps(existing, isKept) }
}

function haveSameClass(existing: Props, planned: Props): boolean {
  const shortName = (config: Props): string | undefined =>
    config['connector.class']?.replace(/^.*\.|Connector$/g, '').replace('MariaDb', 'MySql')
  return shortName(existing) === shortName(planned)
}

function updatedSource(plan: Plan, existing: Props, settings: Props): Plan {
  const { name, config } = plan
  const keep = (pattern: RegExp, note: string): Plan => ({
    ...plan,
    summary: [...plan.summary, note],
    config: {
      ...filterProps(config, (setting) => !pattern.test(setting)),
      ...filterProps(existing, (setting) => pattern.test(setting)),
    },
  })
  const isCapture = config['table.include.list'] !== undefined
  const hasSameTopics = ['topic.prefix', 'topic'].every((key) => existing[key] === (settings[key] ?? config[key]))
  if (!hasSameTopics) return isCapture ? keep(IDENTITY, `${name} exists, and moves to the new topics`) : plan
  if (!isCapture) return keep(CONVERTER, `${name} exists, and keeps its converters`)
  const isTableMode = (settings['ottla.table.mode'] ?? existing['ottla.table.mode']) === 'true'
  const added = capturedTables(config).filter((table) => !capturedTables(existing).includes(table))
  if (!isTableMode && added.length > 0) {
    throw new ConfigError(
      `connector ${name} does not use table mode, so it would miss the existing rows of ${added.join(', ')}. Capture new tables with a separate command and another --name`,
    )
  }
  return {
    ...plan,
    summary: [...(isTableMode ? plan.summary : []), `${name} exists, and keeps the settings that you do not name`],
    config: { ...existing, ...filterProps(config, (setting) => SELECTION.test(setting)) },
  }
}
