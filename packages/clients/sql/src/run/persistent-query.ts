import { crc32c } from '@ottla/base'
import { bytes, type Kafka, type Serde, topic } from '@ottla/client'
import { headerName, type RegistryClient } from '@ottla/schema'
import { KafkaStreams, type KStream, type StreamsBuilder } from '@ottla/streams'
import { SqlError, withPlace } from '../errors.ts'
import { jsonText, valueOf } from '../functions/json.ts'
import { resultKey } from '../functions/text.ts'
import type { Create } from '../language/syntax.ts'
import { tokensOf } from '../language/tokens.ts'
import { isTable, keepsKeys, planned } from '../plan/query.ts'
import type { JsonObject, Row } from '../plan/row.ts'
import type { Source } from '../plan/scope.ts'
import { historyOf, inputsOf } from './inputs.ts'
import { masksFor, refuseCopy } from './masking.ts'
import { untilStored } from './partners-first.ts'
import { RecordReader } from './records.ts'

/** The groups and internal topics of a query begin with this, the name of its topic, and the checksum of its text. */
const PREFIX = 'sql-'

/** For the `id` of a row. */
const keyBytes: Serde<string> = {
  serialize: (id) => Buffer.from(id, 'latin1'),
  deserialize: (key) => key.toString('latin1'),
}
const resultJson: Serde<JsonObject | null> = {
  serialize: jsonText,
  deserialize: (value) => valueOf(value.toString()) as JsonObject,
}

interface CreateOptions {
  readonly registry: RegistryClient
  readonly signal: AbortSignal
  readonly onStart: () => void
  /** Allows sources with tagged fields, if the user has the permission. */
  readonly unmask?: boolean
}

/**
 * Runs `create ... as select` until the signal. Its progress and state are in the cluster, so the same statement
 * continues where it stopped, also on another machine.
 */
export async function runCreate(kafka: Kafka, text: string, create: Create, options: CreateOptions): Promise<void> {
  const { name, kind, select } = create
  const masks = await masksFor(kafka, select, options.registry, options.unmask === true)
  // The results and the state are JSON without rules, so they must not get the plain values of encrypted fields.
  const reader = new RecordReader(options.registry, text, { keepsCiphertext: true, masks, onMask: refuseCopy })
  checkKind(create)
  const sources = await inputsOf(kafka, select, reader)
  // A topic cannot wait for itself.
  const [first, ...joined] = sources
  const partnerEnds = joined.some((one) => one.topic === first!.topic) ? [] : joined.flatMap(({ ends }) => ends)
  const now = (): number => kafka.engine.world.clock.now()
  const { builder, results } = withPlace(text, () =>
    planned(select, { sources, read: rowsOf(reader, keepsKeys(select)), now }),
  )
  results
    .mapValues((result) => result && result.row, { name: 'row' })
    .to(topic(name, { key: keepsKeys(select) ? keyBytes : resultKey, value: resultJson }))
  const applicationId = `${PREFIX}${name}-${checksum(text)}`
  if ((await kafka.admin().groups.committed(applicationId)).length === 0) {
    await checkName(kafka, name)
    const topics = sources.filter(({ topic }, at) => sources.findIndex((one) => one.topic === topic) === at)
    const history = await Promise.all(
      topics.map((source, at) => historyOf(kafka, source, at === 0 ? select.start : 'beginning')),
    )
    // From now on, the same statement continues.
    await kafka.admin().groups.commit(
      applicationId,
      history.flat().map(({ from, to: _to, ...one }) => ({ ...one, offset: from })),
    )
  }
  await createTopic(kafka, name, sources[0]!.ends.length, kind)
  let waiting = partnerEnds.length === 0 ? [] : [first!.topic]
  const streams = new KafkaStreams(builder.build(), {
    kafka,
    applicationId,
    processingGuarantee: 'exactly_once_v2',
    waitingTopics: () => waiting,
  })
  const ended = new AbortController()
  const release = async (): Promise<void> => {
    if (waiting.length > 0) await untilStored(kafka, applicationId, partnerEnds, ended.signal)
    waiting = []
  }
  const stop = (): void => void streams.close()
  options.signal.addEventListener('abort', stop)
  try {
    options.onStart()
    if (!options.signal.aborted) await Promise.all([streams.run().finally(() => ended.abort()), release()])
  } finally {
    options.signal.removeEventListener('abort', stop)
    await streams.close()
  }
}

/** Deletes a topic that `create` has made, with its state and its progress. */
export async function runDrop(kafka: Kafka, name: string): Promise<void> {
  const { groups, topics } = kafka.admin()
  const isMine = (one: string): boolean =>
    one.startsWith(`${PREFIX}${name}-`) && /^[0-9a-f]{8}(-|$)/.test(one.slice(PREFIX.length + name.length + 1))
  const mine = (await groups.list()).map(({ groupId }) => groupId).filter(isMine)
  if (mine.length === 0) {
    throw new SqlError(`no query has made ${name}. To delete a topic, run \`ottla topic delete ${name}\``)
  }
  // This fails if the query still runs.
  await groups.delete(mine)
  const existing = (await topics.list({ internal: true })).map((one) => one.name)
  await topics.delete(existing.filter((one) => one === name || isMine(one)))
}

function checkKind({ kind, name, select }: Create): void {
  const { limit, orderBy, window } = select
  if (limit !== null) throw new SqlError('"limit" is not possible here, because the query goes on')
  // Windows have an order of their own.
  if (orderBy.length > (window === null ? 0 : 1)) {
    throw new SqlError('"order by" is not possible here, because a topic has the order of its changes')
  }
  const fitting = isTable(select) ? 'table' : 'stream'
  if (kind === fitting) return
  const reason = fitting === 'table' ? 'the result has one row for each key' : 'each record makes a new row'
  throw new SqlError(`${reason}: write create ${fitting} ${name} as ...`)
}

/** Spaces and comments do not matter. Quotes do: `'b'` is a text, and `b` is a column. */
export function checksum(text: string): string {
  const tokens = tokensOf(text).filter((token) => token.text !== ';')
  const sum = crc32c(Buffer.from(tokens.map(({ at, end }) => text.slice(at, end)).join(' ')))
  return (sum >>> 0).toString(16).padStart(8, '0')
}

async function checkName(kafka: Kafka, name: string): Promise<void> {
  const topics = await kafka.admin().topics.list()
  if (!topics.some((one) => one.name === name)) return
  throw new SqlError(
    `the topic ${name} exists, and this query has not made it. Choose another name, or delete the topic first: \`ottla sql "drop table ${name}"\` if another query has made it`,
  )
}

async function createTopic(kafka: Kafka, name: string, partitions: number, kind: Create['kind']): Promise<void> {
  const { topics } = kafka.admin()
  if ((await topics.list()).some((one) => one.name === name)) return
  await topics.create({ name, partitions, configs: { 'cleanup.policy': kind === 'table' ? 'compact' : 'delete' } })
}

/** Reads each topic once, also if a query joins it with itself. */
function rowsOf(
  reader: RecordReader,
  keepsKeys: boolean,
): (builder: StreamsBuilder, source: Source) => KStream<string, Row> {
  const streams = new Map<string, KStream<string, Row>>()
  // Results are JSON, so they must not name the schemas of their records.
  const outdated = [headerName('value'), ...(keepsKeys ? [] : [headerName('key')])]
  return (builder, source) => {
    const known = streams.get(source.topic)
    if (known !== undefined) return known
    const rows = builder.stream(topic(source.topic, { key: keyBytes, value: bytes() })).processValues<Row>(
      (context) =>
        async ({ key, value, timestamp, origin, headers }) => {
          const raw = key === null ? null : Buffer.from(key, 'latin1')
          const row = await reader.row({ ...origin, topic: source.topic, key: raw, value, timestamp, headers })
          const others = Object.entries(headers).filter(([name]) => !outdated.includes(name))
          context.forward({ key, value: row, headers: Object.fromEntries(others) })
        },
      { name: `read-${source.topic}` },
    )
    streams.set(source.topic, rows)
    return rows
  }
}
