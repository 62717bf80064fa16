import { inspect } from 'node:util'
import { assertOptions, option, sleep } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { type ConsumerRecord, type Kafka, KafkaError, readRanges, type Topic } from '@ottla/client'
import { deserialize } from '@ottla/client/internal'
import { type Duration, durationToMs } from './duration.ts'

export interface WaitOptions<K = Buffer, V = Buffer> {
  /** The minimum number of records. 0 returns those that currently exist. Default 1. */
  readonly count?: number
  /** Filters the records. */
  readonly where?: (record: ConsumerRecord<K, V>) => boolean
  /** In real time. The default of 4 s is below the time limit of a test in Vitest and Jest. */
  readonly timeout?: Duration
}

const DEFAULT_TIMEOUT_MS = 4000
const POLL_INTERVAL_MS = 10
const MAX_RECORDS_IN_ERROR = 5

/** See `RunningKafka.waitForRecords`. */
export async function waitForRecords<K, V>(
  kafka: Kafka,
  topic: string | Topic<K, V>,
  options: WaitOptions<K, V>,
): Promise<ConsumerRecord<K, V>[]> {
  assertOptions('waitForRecords', options, {
    count: option.number,
    where: option.function,
    timeout: option.anyOf(option.number, option.string),
  })
  const { count = 1, where = () => true, timeout = DEFAULT_TIMEOUT_MS } = options
  const { clock } = kafka.engine.world
  const name = typeof topic === 'string' ? topic : topic.name
  const limit = new AbortController()
  const timer = clock.schedule(durationToMs(timeout), () => limit.abort())
  const read: ConsumerRecord<K, V>[] = []
  const positions = new Map<number, number>()
  let problem: string | null = 'The brokers did not respond.'
  try {
    while (!limit.signal.aborted) {
      const found = await readNew(kafka, name, positions, limit.signal)
      if (typeof found !== 'string') pushAll(read, await decodeRecords(kafka, topic, found))
      if (!limit.signal.aborted) problem = typeof found === 'string' ? found : null
      const matching = read.filter(where)
      if (problem === null && matching.length >= count) return matching.sort((a, b) => a.timestamp - b.timestamp)
      await sleep(clock, POLL_INTERVAL_MS)
    }
  } finally {
    timer.cancel()
  }
  const matching = read.filter(where).length
  const filtered = matching === read.length ? '' : ` that match \`where\`, of ${read.length} in the topic`
  const expected = `expected ${count} record${count === 1 ? '' : 's'} in "${name}" within ${durationToMs(timeout)} ms`
  const details = problem === null ? read.slice(-MAX_RECORDS_IN_ERROR).map(formatRecord) : [problem]
  if (problem === null && read.length > MAX_RECORDS_IN_ERROR) {
    details.unshift(`... ${read.length - MAX_RECORDS_IN_ERROR} earlier records`)
  }
  throw new Error([`${expected}, but found ${matching}${filtered}`, ...details].join('\n  '))
}

/** The committed records after `positions`, or the reason why there are none. */
async function readNew(
  kafka: Kafka,
  topic: string,
  positions: Map<number, number>,
  signal: AbortSignal,
): Promise<ConsumerRecord[] | string> {
  const { topics, offsets } = kafka.admin()
  const found: ConsumerRecord[] = []
  try {
    const names = (await topics.list({ internal: true, signal })).map(({ name }) => name)
    if (!names.includes(topic)) return `The topic does not exist. Existing topics: ${names.join(', ') || 'no topics'}`
    const ends = await offsets.list(topic, 'end', { isolation: 'committed', signal })
    const starts = new Map(
      (await offsets.list(topic, 'start', { signal })).map((start) => [start.partition, start.offset]),
    )
    const ranges = ends.map(({ partition, offset: to }) => {
      return { topic, partition, from: Math.max(positions.get(partition) ?? 0, starts.get(partition) ?? 0), to }
    })
    const keep = async (records: readonly ConsumerRecord[]): Promise<null> => {
      for (const record of records) found.push(record)
      return null
    }
    await readRanges(kafka, ranges, keep, { isolationLevel: 'read_committed', signal })
    for (const { partition, to } of ranges) positions.set(partition, to)
    return found
  } catch (error) {
    if (error instanceof KafkaError && error.code !== 'CLOSED') return error.message
    throw error
  }
}

async function decodeRecords<K, V>(
  { engine }: Kafka,
  topic: string | Topic<K, V>,
  raw: ConsumerRecord[],
): Promise<ConsumerRecord<K, V>[]> {
  if (typeof topic === 'string') return raw as ConsumerRecord<K, V>[]
  const { records, error } = await deserialize(topic, raw, engine.options.registry)
  if (error !== null) throw error
  return records as ConsumerRecord<K, V>[]
}

function formatRecord({ partition, offset, key, value }: ConsumerRecord<unknown, unknown>): string {
  const shown = (part: unknown): string =>
    inspect(Buffer.isBuffer(part) ? part.toString() : part, { breakLength: Infinity, depth: 4 }).slice(0, 200)
  return `partition ${partition}, offset ${offset}: key ${shown(key)}, value ${shown(value)}`
}
