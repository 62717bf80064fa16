/** Prints records like Kafka's DefaultMessageFormatter, with its properties: `print.key`, `key.separator` and so on. */
import type { ConsumerRecord, Kafka } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import type { ToolOptions } from './options.ts'

type Decode = (bytes: Buffer) => Buffer | string

/** Java's deserializers, by the names of their classes. */
const DESERIALIZERS: Readonly<Record<string, Decode>> = {
  StringDeserializer: (bytes) => bytes,
  ByteArrayDeserializer: (bytes) => bytes,
  ShortDeserializer: (bytes) => String(bytes.readInt16BE()),
  IntegerDeserializer: (bytes) => String(bytes.readInt32BE()),
  LongDeserializer: (bytes) => String(bytes.readBigInt64BE()),
  BooleanDeserializer: (bytes) => String(bytes[0] === 1),
  DoubleDeserializer: (bytes) => formatDecimal(bytes.readDoubleBE()),
}

function formatDecimal(value: number): string {
  return Number.isInteger(value) ? value.toFixed(1) : String(value)
}

/** Throws CliError for a formatter or a deserializer that only exists in Java. */
export async function recordPrinter(
  kafka: Kafka,
  topics: readonly string[],
  options: ToolOptions,
): Promise<(record: ConsumerRecord) => Buffer> {
  const formatter = options.value('formatter')
  if (formatter !== undefined && !formatter.endsWith('.DefaultMessageFormatter')) {
    throw new CliError(`--formatter ${formatter}: Java classes are not supported`)
  }
  const properties = options.pairs('property', 'formatter-property')
  const isOn = (name: string, fallback = 'false'): boolean =>
    (properties.get(`print.${name}`) ?? fallback).trim().toLowerCase() === 'true'
  const separator = properties.get('key.separator') ?? '\t'
  const nullLiteral = properties.get('null.literal') ?? 'null'
  const decoder = (name: string): ((bytes: Buffer | null) => Buffer | string) => {
    const decode = deserializer(options.value(`${name}-deserializer`) ?? properties.get(`${name}.deserializer`))
    return (bytes) => (bytes === null ? nullLiteral : decode(bytes))
  }
  const [key, value, header] = ['key', 'value', 'headers'].map(decoder)
  const types = isOn('timestamp') ? await timestampTypes(kafka, topics) : new Map<string, string>()
  const headers = (record: ConsumerRecord): (Buffer | string)[] => {
    const pairs = Object.entries(record.headers).flatMap(([name, headerValue]) =>
      (Array.isArray(headerValue) ? (headerValue as (Buffer | null)[]) : [headerValue as Buffer | null]).map(
        (bytes) => [name, bytes] as const,
      ),
    )
    if (pairs.length === 0) return ['NO_HEADERS']
    const headerSeparator = properties.get('headers.separator') ?? ','
    return pairs.flatMap(([name, bytes], index) => [index === 0 ? '' : headerSeparator, `${name}:`, header!(bytes)])
  }
  const columns: ((record: ConsumerRecord) => (Buffer | string)[])[] = [
    ...(isOn('timestamp') ? [(record: ConsumerRecord) => [`${types.get(record.topic)}:${record.timestamp}`]] : []),
    ...(isOn('partition') ? [(record: ConsumerRecord) => [`Partition:${record.partition}`]] : []),
    ...(isOn('offset') ? [(record: ConsumerRecord) => [`Offset:${record.offset}`]] : []),
    ...(isOn('headers') ? [headers] : []),
    ...(isOn('key') ? [(record: ConsumerRecord) => [key!(record.key)]] : []),
    ...(isOn('value', 'true') ? [(record: ConsumerRecord) => [value!(record.value)]] : []),
  ]
  const end = columns.length === 0 ? '' : (properties.get('line.separator') ?? '\n')
  return (record) => {
    const parts = columns.flatMap((column, index) => [index === 0 ? '' : separator, ...column(record)])
    return Buffer.concat([...parts, end].map((part) => Buffer.from(part as string)))
  }
}

function deserializer(className: string | undefined): Decode {
  const decode = DESERIALIZERS[className?.split('.').at(-1) ?? 'ByteArrayDeserializer']
  if (decode !== undefined) return decode
  throw new CliError(
    `the deserializer ${className} is not supported. Use one of: ${Object.keys(DESERIALIZERS).join(', ')}`,
  )
}

/** Whether the time of a record comes from its producer (CreateTime) or from the broker (LogAppendTime). */
async function timestampTypes(kafka: Kafka, topics: readonly string[]): Promise<Map<string, string>> {
  const key = 'message.timestamp.type'
  const resources = topics.map((name) => ({ type: 'topic', name }) as const)
  const described = await kafka.admin().configs.describe(resources, { keys: [key] })
  return new Map(described.map(({ name, entries }) => [name, entries[0]?.value ?? 'CreateTime']))
}
