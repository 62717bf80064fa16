/** `ottla consume`: prints records. */

import { Pattern } from '@ottla/base/pattern'
import { type ConsumerRecord, readRanges, type TopicPartition } from '@ottla/client'
import { KEY_WINDOW_TYPES, type KeyWindowType } from '@ottla/client/windowed-key'
import { CliError, ShutdownSignal } from '@ottla/host/process'
import { type Command, Option } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { parseRange, RANGE_HELP, resolveRange } from '../input/offset-range.ts'
import { parsePartitionNumber } from '../input/partition.ts'
import { withTopicSuggestions } from '../output/suggest.ts'
import { keyWindowSplitter } from '../records/key-windows.ts'
import { readAsGroup, writeOut } from '../records/read-range.ts'
import { compileRecordFormat, FORMAT_HELP, type RecordFormat } from '../records/record-format.ts'
import { recordToJson } from '../records/record-json.ts'
import { SchemaRecords } from '../records/schema-records.ts'

interface ConsumeOptions extends ClusterOptions {
  readonly offset: string
  readonly partition: readonly number[]
  readonly count?: string
  readonly exit?: boolean
  readonly group?: string
  readonly format?: string
  readonly json?: boolean
  readonly keyWindow?: KeyWindowType
  readonly grep?: string
  readonly uncommitted?: boolean
  readonly registry?: string
}

export function consume(command: Command): void {
  addClusterOptions(command.description('prints the records of topics').argument('<topic...>'))
    .option('-o, --offset <range>', RANGE_HELP, 'start')
    .option(
      '-p, --partition <number>',
      'read only this partition; may be repeated',
      (text, previous: readonly number[]) => [...previous, parsePartitionNumber(text)],
      [],
    )
    .option('-c, --count <number>', 'exit after this many records')
    .option('-e, --exit', 'exit after the last existing record')
    .option('-g, --group <group>', 'join this consumer group and commit offsets')
    .option('-f, --format <format>', 'record format string (default: %v\\n)')
    .option('-J, --json', 'print each record as a line of JSON that `ottla produce --json` accepts')
    .addOption(
      new Option('--key-window <type>', 'decode the windowed keys of SQL and Streams').choices(KEY_WINDOW_TYPES),
    )
    .option('--grep <pattern>', 'print only records whose key or value matches this regular expression')
    .option(
      '--registry <url>',
      'Schema Registry URL (default: schema.registry.url, $OTTLA_REGISTRY, then http://127.0.0.1:8081)',
    )
    .option('--uncommitted', 'include records from open and aborted transactions')
    // Accepted for `kafka-console-consumer` users. It is already the default.
    .addOption(new Option('--from-beginning').hideHelp())
    .addHelpText(
      'after',
      `${FORMAT_HELP}

Examples:
  ottla consume orders                                    all records, then new ones as they arrive
  ottla consume orders -o -10 -e                          the last ten of each partition
  ottla consume orders -o @-1h -f '%d{iso} %k: %v\\n'      the last hour
  ottla consume HOURLY --key-window time                  the key, window and value of a windowed table`,
    )
    .action(run)
}

async function run(topics: string[], options: ConsumeOptions): Promise<void> {
  const { to, ...range } = parseRange(options.offset, Date.now())
  const end = to ?? (options.exit === true ? ({ anchor: 'end', shift: 0 } as const) : null)
  const show = createPrinter(options)
  const matches = createMatcher(options.grep)
  // Custom formats receive the raw bytes, unless a registry is specified.
  const isHumanReadable = options.format === undefined && options.json !== true
  const splitWindow = options.keyWindow === undefined ? null : keyWindowSplitter(options.keyWindow)
  let remaining = options.count === undefined ? Number.POSITIVE_INFINITY : Number(options.count)
  if (!(remaining > 0)) throw new CliError(`--count ${options.count}: expected a positive number`, { exitCode: 2 })
  const selection = topics.flatMap((topic): (string | TopicPartition)[] =>
    options.partition.length === 0 ? [topic] : options.partition.map((partition) => ({ topic, partition })),
  )
  using stop = new ShutdownSignal()
  const interrupted = new AbortController()
  void stop.requested.then(() => interrupted.abort())
  await withKafka(options, async (kafka) => {
    const schemas = isHumanReadable || options.registry !== undefined ? new SchemaRecords(options, kafka) : null
    const printBatch = async (batch: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
      const records = splitWindow === null ? batch : batch.map(splitWindow)
      const readable = schemas === null ? records : await schemas.allReadable(records)
      const selected = readable.filter(matches).slice(0, remaining)
      remaining -= selected.length
      if (selected.length > 0) await writeOut(show(selected))
      return remaining > 0 ? null : selected.at(-1)!
    }
    const isolationLevel = options.uncommitted === true ? 'read_uncommitted' : 'read_committed'
    const reading = { isolationLevel, signal: interrupted.signal } as const
    if (options.group !== undefined) {
      await withTopicSuggestions(kafka, async () => await kafka.admin().topics.describe(topics))
      const begin = offsetResetPolicy(options)
      const group = { groupId: options.group, exit: options.exit === true, autoOffsetReset: begin }
      await readAsGroup(kafka, topics, printBatch, { ...reading, ...group })
      return
    }
    const selected = { ...range, to: end }
    const ranges = await withTopicSuggestions(kafka, async () => resolveRange(kafka.admin(), selection, selected))
    await readRanges(kafka, ranges, printBatch, { ...reading, includesNewPartitions: options.partition.length === 0 })
  })
}

/** The reset policy for a group without committed offsets. */
function offsetResetPolicy({ offset, partition }: ConsumeOptions): 'earliest' | 'latest' {
  if (partition.length > 0 || (offset !== 'start' && offset !== 'end')) {
    throw new CliError(
      'with --group, -o must be start or end, and -p is not allowed because the group assigns the partitions',
      { exitCode: 2 },
    )
  }
  return offset === 'start' ? 'earliest' : 'latest'
}

function createPrinter({ json, format, keyWindow }: ConsumeOptions): RecordFormat {
  if (json === true) return (records) => Buffer.from(records.map(recordToJson).join(''))
  const hasWindows = keyWindow !== undefined
  return compileRecordFormat(format ?? (hasWindows ? '%k\\t%w\\t%v\\n' : '%v\\n'), { hasWindows })
}

function createMatcher(pattern: string | undefined): (record: ConsumerRecord) => boolean {
  if (pattern === undefined) return () => true
  let regex: Pattern
  try {
    regex = new Pattern(pattern)
  } catch (error) {
    throw new CliError(`invalid --grep pattern ${pattern}: ${(error as Error).message}`, { exitCode: 2 })
  }
  return ({ key, value }) => regex.isFoundIn(value?.toString() ?? '') || regex.isFoundIn(key?.toString() ?? '')
}
