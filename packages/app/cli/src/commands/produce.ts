/** `ottla produce`: sends a file or standard input to a topic. */

import type { CompressionName, Kafka, ProducerRecord } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { collect } from '../input/collect.ts'
import { parseKeyValues, resolveUnits } from '../input/key-values.ts'
import { parsePartitionNumber } from '../input/partition.ts'
import { ENCODING_HELP } from '../input/text-file.ts'
import { pluralize, printNote, printRows } from '../output/print.ts'
import { withTopicSuggestions } from '../output/suggest.ts'
import { type FieldOptions, fieldReader } from '../produce/fields.ts'
import { formatOfFile, INPUT_FORMATS, type InputFormat, type InputOptions, readRows } from '../produce/input.ts'
import { inputError, type Row, type Rows, withPosition } from '../produce/row.ts'
import { sendAll } from '../produce/send-all.ts'
import { ALLOW_EXPIRED_OPTION, TimestampCheck } from '../produce/timestamp-check.ts'
import type { TopicSchemas } from '../produce/topic-schemas.ts'
import { recordFromJson } from '../records/record-json.ts'

type RecordParser = (row: Row) => ProducerRecord

interface ProduceOptions extends ClusterOptions, InputOptions, FieldOptions {
  readonly format?: InputFormat
  readonly dryRun?: boolean
  readonly allowExpired?: boolean
  readonly key?: string
  readonly keyDelimiter?: string
  readonly header: readonly string[]
  readonly topicConfig: readonly string[]
  readonly partition?: number
  readonly json?: boolean
  readonly tombstone?: boolean
  readonly tombstoneOf?: readonly [partition: number, offset: number]
  readonly compression: CompressionName
  readonly raw?: boolean
  readonly message?: string
  readonly dlqTopic?: string
  readonly registry?: string
}

export function produce(command: Command): void {
  const compressions: CompressionName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
  addClusterOptions(
    command
      .description('sends a CSV, JSON, Parquet, Avro or text file, or standard input, to a topic')
      .argument('<topic>'),
  )
    .argument('[file]', 'the input, optionally compressed with gzip (default: standard input)')
    .option('-k, --key <key>', 'key for every record')
    .option('-K, --key-delimiter <text>', 'split each line into key and value at this text')
    .option('-H, --header <key=value>', 'header for every record; may be repeated', collect, [])
    .option('-p, --partition <number>', 'partition for every record (default: partition by key)', parsePartitionNumber)
    .option(
      '-c, --topic-config <key=value>',
      'create the topic with this config, or verify it if the topic exists; may be repeated',
      collect,
      [],
    )
    .option('-J, --json', 'read records in the format of `ottla consume --json`')
    .option('-Z, --tombstone', 'send empty values as tombstones')
    .addOption(
      new Option('--tombstone-of <partition:offset>', 'delete the key of this stored record, instead of reading input')
        .argParser(parseRecordPosition)
        .conflicts(['key', 'keyDelimiter', 'keyField', 'header', 'partition', 'json', 'format', 'dryRun']),
    )
    .addOption(new Option('-z, --compression <type>', 'compression codec').choices(compressions).default('none'))
    .option(
      '-r, --registry <url>',
      'Schema Registry URL (default: schema.registry.url, $OTTLA_REGISTRY, then http://127.0.0.1:8081)',
    )
    .option('--message <name>', 'Protobuf message type of the values (default: the first in the schema)')
    .option('--dlq-topic <topic>', 'allow rules with the DLQ action to write rejected records to this topic')
    .option('--raw', 'send the input unchanged, even if the topic uses a schema or its records conflict with it')
    .option('-q, --quiet', 'print no progress or summary')
  withFileOptions(command)
    .addHelpText('after', HELP)
    .action(async (topic: string, file: string | undefined, given: ProduceOptions) => {
      // With a delimiter or JSON, a blank line cannot be a record.
      const isPlain = given.keyDelimiter === undefined && given.json !== true
      const options = { ...given, keepsBlankLines: isPlain && (given.tombstone === true || given.raw === true) }
      if (options.tombstoneOf !== undefined) return await deleteKey(topic, file, options)
      const format = chooseFormat(file, options)
      const toRecord = createRecordParser(options)
      const configs = Object.fromEntries(resolveUnits(parseKeyValues('-c', options.topicConfig)))
      const input = { file: file ?? '-', format }
      if (file === undefined && process.stdin.isTTY && options.quiet !== true) {
        printNote('Each line becomes a record. Press Ctrl-D to finish.')
      }
      if (options.dryRun === true) return await preview(readRows(input.file, format, options), toRecord)
      await withKafka(options, (kafka) => send(kafka, { topic, configs }, input, toRecord, options), {
        missingTopicTimeoutMs: TOPIC_CREATION_TIMEOUT_MS,
      })
    })
}

const HELP = `
Each CSV, Parquet or Avro row becomes a JSON object. If the registry contains the subject TOPIC-value or TOPIC-key, the JSON is encoded with its latest schema.
Keys are placed by Java's default partitioner, unless you specify --partition.

Examples:
  echo a:hello | ottla produce orders -K :
  ottla produce flights flights.csv --key-field origin --timestamp-field date -c retention.ms=-1
  ottla produce orders export.json.gz --array data.orders --key-field customer.id
  ottla consume orders -J -e | ottla produce orders-copy -J`

function withFileOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--format <format>', 'input format (default: from the file extension, otherwise lines)').choices(
        INPUT_FORMATS,
      ),
    )
    .addOption(
      new Option('--key-field <field>', 'take the key from this column or field, such as customer.id').conflicts([
        'key',
        'keyDelimiter',
        'json',
      ]),
    )
    .addOption(
      new Option('--timestamp-field <field>', 'take the timestamp from this column or field').conflicts([
        'keyDelimiter',
        'json',
      ]),
    )
    .option(
      '--timestamp-format <format>',
      "s, ms, us, ns, or a Java date pattern such as 'MMM d yyyy' (default: detected)",
    )
    .option(...ALLOW_EXPIRED_OPTION)
    .option('--encoding <name>', ENCODING_HELP)
    .option('--delimiter <text>', 'CSV column separator (default: a comma)')
    .option(
      '--string-column <name>',
      'keep this CSV column as text, or * for all columns; may be repeated',
      collect,
      [],
    )
    .addOption(
      new Option('--decimal-separator <character>', 'of CSV numbers; the other one then groups thousands').choices([
        '.',
        ',',
      ]),
    )
    .option(
      '--null-value <text>',
      'read this CSV cell, such as n/a, as null, except in string columns; may be repeated',
      collect,
      [],
    )
    .option('--literal-quotes', 'treat quotation marks in CSV or TSV as ordinary text')
    .option('--array <field>', 'the array to read, if the JSON document is an object (default: features)')
    .option('--skip <rows>', 'skip this many rows, to resume after a bad one', parseRowCount)
    .option('--dry-run', 'parse the whole input and print its first records, without connecting')
}

function parseRecordPosition(text: string): [number, number] {
  const [, partition, offset] = /^(\d+):(\d+)$/.exec(text) ?? []
  if (offset === undefined) throw new InvalidArgumentError('Specify a partition and an offset, such as 2:41.')
  return [Number(partition), Number(offset)]
}

async function deleteKey(topic: string, file: string | undefined, options: ProduceOptions): Promise<void> {
  if (file !== undefined) throw inputError('--tombstone-of reads no file')
  const { sendTombstone } = await import('../produce/tombstone.ts')
  const [partition, offset] = options.tombstoneOf!
  await withKafka(options, (kafka) => withTopicSuggestions(kafka, () => sendTombstone(kafka, topic, partition, offset)))
  if (options.quiet !== true) printNote(`sent 1 tombstone to partition ${partition} of ${topic}`)
}

function parseRowCount(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('Specify a number of rows.')
  return Number(text)
}

/** Throws CliError for an option that the format would ignore. */
function chooseFormat(file: string | undefined, options: ProduceOptions): InputFormat {
  const usesFields = options.keyField !== undefined || options.timestampField !== undefined
  // The output of `consume --json` consists of lines, even if its file is named *.json.
  const byExtension = file === undefined || options.json === true ? undefined : formatOfFile(file)
  const format = options.format ?? byExtension ?? (usesFields ? 'ndjson' : 'lines')
  const uses: readonly [options: string, isGiven: boolean, formats: readonly InputFormat[]][] = [
    [
      '--delimiter and --string-column',
      options.delimiter !== undefined || options.stringColumn.length > 0,
      ['csv', 'tsv'],
    ],
    [
      '--decimal-separator and --null-value',
      options.decimalSeparator !== undefined || (options.nullValue ?? []).length > 0,
      ['csv', 'tsv'],
    ],
    ['--encoding', options.encoding !== undefined, ['lines', 'csv', 'tsv', 'json', 'ndjson']],
    ['--literal-quotes', options.literalQuotes === true, ['csv', 'tsv']],
    ['--array', options.array !== undefined, ['json']],
    ['--key-delimiter and --tombstone', options.keyDelimiter !== undefined || options.tombstone === true, ['lines']],
    ['--key-field and --timestamp-field', usesFields, ['csv', 'tsv', 'json', 'ndjson', 'parquet', 'avro']],
  ]
  for (const [names, isGiven, formats] of uses) {
    if (isGiven && !formats.includes(format)) {
      throw inputError(`${names} can only be used with --format ${formats.join(' or ')}`)
    }
  }
  if (options.timestampFormat !== undefined && options.timestampField === undefined) {
    throw inputError('--timestamp-format requires --timestamp-field')
  }
  return format
}

async function send(
  kafka: Kafka,
  { topic, configs }: { readonly topic: string; readonly configs: Readonly<Record<string, string>> },
  { file, format }: { readonly file: string; readonly format: InputFormat },
  toRecord: RecordParser,
  options: ProduceOptions,
): Promise<void> {
  const hasJsonValues = format !== 'lines' && options.json !== true
  const schemas =
    options.raw === true
      ? NO_SCHEMAS
      : await (await import('../produce/topic-schemas.ts')).schemasOf(kafka, topic, { ...options, hasJsonValues })
  if (options.message !== undefined && schemas.valueSchemaType !== 'PROTOBUF') {
    throw inputError(`--message requires a Protobuf schema in subject ${topic}-value, and cannot be used with --raw`)
  }
  // With --json, the columns describe a whole record and not its value.
  const rows = readRows(
    file,
    format,
    options.json === true ? options : { ...options, schemaColumns: schemas.columns, avroType: schemas.avroType },
  )
  const skipped = options.skip ?? (file === '-' ? undefined : 0)
  const timestamps = new TimestampCheck(kafka, topic, { configs, allowExpired: options.allowExpired })
  const prepareTopic = async (): Promise<void> => {
    if (options.topicConfig.length > 0) {
      await (await import('../produce/ensure-topic.ts')).ensureTopic(kafka, topic, configs)
    }
  }
  const encode = (row: Row): ProducerRecord | Promise<ProducerRecord> => {
    const record = toRecord(row)
    return schemas.encode(row.value === undefined ? record : { ...record, value: row.value })
  }
  const producer = kafka.producer({ compression: options.compression })
  const sent = await withTopicSuggestions(kafka, () =>
    sendAll(producer, topic, rows, encode, { skipped, prepareTopic, timestamps }),
  )
  const how = schemas.subjects.length === 0 ? '' : `, with the schema of ${schemas.subjects.join(' and ')}`
  if (options.quiet !== true) printNote(`sent ${pluralize(sent, 'record')} to ${topic}${how}`)
}

async function preview(input: Rows, toRecord: RecordParser): Promise<void> {
  const first: ProducerRecord[] = []
  let count = 0
  for await (const rows of input) {
    for (const row of rows) {
      try {
        const record = toRecord(row)
        if (count++ < PREVIEW_RECORDS) first.push(record)
      } catch (error) {
        throw withPosition(error, row)
      }
    }
  }
  printRows(first, 'table', {
    TIMESTAMP: ({ timestamp }) => (timestamp === undefined ? null : new Date(Number(timestamp)).toJSON()),
    KEY: ({ key }) => key?.toString() ?? null,
    VALUE: ({ value }) => value?.toString() ?? null,
  })
  printNote(`parsed ${pluralize(count, 'row')}; nothing was sent`)
}

const PREVIEW_RECORDS = 5
const NO_SCHEMAS: TopicSchemas = { subjects: [], columns: new Map(), encode: (record) => record }

/** Apache Kafka reports a topic as unknown while auto-creating it. */
const TOPIC_CREATION_TIMEOUT_MS = 3000

function createRecordParser(options: ProduceOptions): RecordParser {
  const { key = null, keyDelimiter, json, tombstone, partition } = options
  if ([key !== null, keyDelimiter !== undefined, json].filter(Boolean).length > 1) {
    throw inputError('specify only one of --key, --key-delimiter and --json')
  }
  const headers = options.header.length === 0 ? undefined : Object.fromEntries(parseKeyValues('-H', options.header))
  if (json === true) {
    return ({ text }) => {
      const record = recordFromJson(text)
      return { ...record, partition, headers: { ...record.headers, ...headers } }
    }
  }
  const valueOf = (text: string): string | null => (text === '' && tombstone === true ? null : text)
  const readFields = fieldReader(options)
  if (keyDelimiter === undefined) {
    return (row) => {
      const fields = readFields?.(row)
      return { key: fields?.key ?? key, value: valueOf(row.text), headers, partition, timestamp: fields?.timestamp }
    }
  }
  return ({ text }) => {
    const at = text.indexOf(keyDelimiter)
    if (at < 0) throw new CliError(`the line "${text.slice(0, 80)}" has no "${keyDelimiter}" between key and value`)
    return { key: text.slice(0, at), value: valueOf(text.slice(at + keyDelimiter.length)), headers, partition }
  }
}
