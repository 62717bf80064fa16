/** Chooses how the JDBC source finds new rows of a table, and the key of their records. */

import type { Props } from '../config/read.ts'
import { PLAIN_JSON_PROPS, type PlanOptions } from './plan.ts'
import { COMPACTED_TOPIC_PROPS, typedConverterProps } from './source-topics.ts'
import type { Table, TableColumn } from './tables.ts'

export interface ReadStrategy {
  readonly settings: Props
  /** Tells the user which rows become records. */
  readonly summary: string
}

const COLUMN_NAME_PATTERNS = {
  changed: '(last)?(updated?|modified|modification|changed?)',
  created: 'created?|creation|inserted|added',
}
const POLL_INTERVAL_MS = 1000
const BULK_POLL_INTERVAL_MS = 3_600_000

/** Plain JSON would turn these into numbers and base64 strings. */
const needsSchema = ({ type }: TableColumn): boolean => /date|time|bytea|blob|binary|^bit$/i.test(type)
const hasTimeOfDay = ({ type }: TableColumn): boolean => /time/i.test(type)

export function chooseReadStrategy(table: Table, options: PlanOptions): ReadStrategy {
  const { summary, settings } = choosePollingMode(table)
  return {
    summary: table.columns.some(hasTimeOfDay) ? `${summary}. Times are truncated to milliseconds` : summary,
    settings: {
      ...settings,
      ...keySettings(
        table.columns.filter(({ isKey }) => isKey),
        options,
      ),
      ...(table.columns.some(needsSchema) ? typedConverterProps('value', options) : PLAIN_JSON_PROPS),
    },
  }
}

function choosePollingMode(table: Table): ReadStrategy {
  const keys = table.columns.filter(({ isKey }) => isKey)
  const number = keys.length === 1 && keys[0]!.kind === 'whole number' ? keys[0]!.name : null
  const times = timestampColumns(table)
  const incrementing: Props = number === null ? {} : { 'incrementing.column.name': number }
  const poll = { 'poll.interval.ms': String(POLL_INTERVAL_MS) }
  if (times.length > 0) {
    return {
      summary: `new and changed rows, found by ${[...times, ...(number === null ? [] : [number])].join(' and ')}. Deleted rows are not seen`,
      settings: {
        mode: number === null ? 'timestamp' : 'timestamp+incrementing',
        'timestamp.column.name': times.join(','),
        // An application may take the time before it begins its transaction.
        'timestamp.delay.interval.ms': '1000',
        ...incrementing,
        ...poll,
      },
    }
  }
  if (number !== null) {
    return {
      summary: `new rows, found by ${number}. Changed and deleted rows are not seen: that needs a column with the time of the last change, such as updated_at`,
      settings: { mode: 'incrementing', ...incrementing, ...poll },
    }
  }
  return {
    summary: 'all rows again each hour, because no column shows which ones are new',
    settings: { mode: 'bulk', 'poll.interval.ms': String(BULK_POLL_INTERVAL_MS) },
  }
}

/** The last-modified columns. At least one must be NOT NULL, or rows would be missed. */
function timestampColumns({ columns }: Table): readonly string[] {
  const find = (words: string): Table['columns'][number] | undefined => {
    const pattern = new RegExp(`^(${words})(at|on|time|date|timestamp|ts)?$`, 'i')
    return columns.find(({ name, kind }) => kind === 'time' && pattern.test(name.replaceAll('_', '')))
  }
  const changed = find(COLUMN_NAME_PATTERNS.changed)
  if (changed === undefined) return []
  if (changed.isRequired) return [changed.name]
  const created = find(COLUMN_NAME_PATTERNS.created)
  return created?.isRequired === true ? [changed.name, created.name] : []
}

/** The primary key becomes the key of the record, so a row keeps its order and survives compaction. */
function keySettings(keys: readonly TableColumn[], options: PlanOptions): Props {
  const columns = keys.map(({ name }) => name)
  if (columns.length === 0) return {}
  const toKey = {
    // Truncated times can give different rows the same key.
    ...(keys.some(hasTimeOfDay) ? {} : COMPACTED_TOPIC_PROPS),
    'transforms.key.type': 'org.apache.kafka.connect.transforms.ValueToKey',
    'transforms.key.fields': columns.join(','),
  }
  if (keys.some(needsSchema)) return { transforms: 'key', ...toKey, ...typedConverterProps('key', options) }
  if (columns.length > 1) {
    return {
      transforms: 'key',
      ...toKey,
      'key.converter': 'org.apache.kafka.connect.json.JsonConverter',
      'key.converter.schemas.enable': 'false',
    }
  }
  return {
    transforms: 'key,only',
    ...toKey,
    'transforms.only.type': 'org.apache.kafka.connect.transforms.ExtractField$Key',
    'transforms.only.field': columns[0]!,
    'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
  }
}
