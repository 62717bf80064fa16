import { int, list, string } from '../../config/key.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { type ConnectionConfig, connectionConfig, problemOfUrl } from './database.ts'

export interface SourceConfig extends ConnectionConfig {
  readonly mode: string
  readonly 'table.whitelist': readonly string[]
  readonly query: string
  readonly 'topic.prefix': string
  readonly 'incrementing.column.name': string
  readonly 'timestamp.column.name': readonly string[]
  readonly 'timestamp.delay.interval.ms': number
  readonly 'poll.interval.ms': number
  readonly 'batch.max.rows': number
}

export const sourceConfig: ConfigDefOf<SourceConfig> = {
  ...connectionConfig,
  mode: string('How new rows are found. `bulk` sends the whole table each time.', {
    oneOf: ['bulk', 'incrementing', 'timestamp', 'timestamp+incrementing'],
  }),
  'table.whitelist': list('The tables to read.', { default: [] }),
  query: string('A SELECT to read in place of tables.', { default: '' }),
  'topic.prefix': string(
    'The name of the topic is this text and the name of the table. For a query, it is only this text.',
  ),
  'incrementing.column.name': string('A column whose value is larger in each new row.', { default: '' }),
  'timestamp.column.name': list(
    'The column with the time of the last change. Of several, the first that is not null.',
    {
      default: [],
    },
  ),
  'timestamp.delay.interval.ms': int(
    'Younger rows wait, because a transaction that ends later may have an earlier time.',
    {
      default: 0,
    },
  ),
  'poll.interval.ms': int('The pause between two looks at the tables.', { default: 5000 }),
  'batch.max.rows': int('The number of rows that are read at once.', {
    default: 100,
    check: (rows: number) => (rows > 0 ? null : 'Value must be at least 1'),
  }),
}

export function problemsOfSource(config: SourceConfig): Readonly<Record<string, string>> {
  const problems: Record<string, string> = {}
  const url = problemOfUrl(config['connection.url'])
  if (url !== null) problems['connection.url'] = url
  if ((config['table.whitelist'].length === 0) === (config.query === '')) {
    problems['table.whitelist'] = 'Set either table.whitelist or query'
  }
  if (config.mode.includes('incrementing') && config['incrementing.column.name'] === '') {
    problems['incrementing.column.name'] = `mode=${config.mode} needs it`
  }
  if (config.mode.includes('timestamp')) {
    if (config['timestamp.column.name'].length === 0) problems['timestamp.column.name'] = `mode=${config.mode} needs it`
    if (/^(jdbc:)?sqlite:/.test(config['connection.url']))
      problems['mode'] = 'SQLite has no type for times: use incrementing'
  }
  return problems
}
