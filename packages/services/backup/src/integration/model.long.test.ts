/** Random histories, restored to random times and compared with a model. `BACKUP_SEEDS=100..199` runs other seeds. */
import { pruneBackup, restoreTopic, verifyBackup } from '@ottla/backup'
import type { Kafka } from '@ottla/client'
import { SimRandom } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { Site } from './backup.test-support.ts'

const [firstSeed = 1, lastSeed = firstSeed] = (process.env['BACKUP_SEEDS'] ?? '1..12').split('..').map(Number)
const TOPICS = ['events', 'table']
const PARTITIONS = [0, 1]
const COMPACT = { 'cleanup.policy': 'compact,delete', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' }

interface ModelRecord {
  readonly offset: number
  /** In the format of `Site.read`. */
  readonly text: string
  readonly timestamp: number
  committedAtMs: number
}

/** One incarnation of a partition, with every record ever written to it. */
interface ModelLog {
  readonly records: ModelRecord[]
  start: number
  groupOffset?: number
}

/** The logs at one time, by partition name. The copies share `records`, which identifies the incarnation. */
interface Snapshot {
  readonly atMs: number
  readonly logs: ReadonlyMap<string, ModelLog>
}

type Transaction = Awaited<ReturnType<ReturnType<Kafka['producer']>['beginTransaction']>>

class History {
  readonly moments: Snapshot[] = []
  runs: Snapshot[] = []
  readonly #site: Site
  readonly #random: SimRandom
  readonly #logs = new Map<string, ModelLog>()
  #transactional: ReturnType<Kafka['producer']> | null = null
  #open: { transaction: Transaction; records: ModelRecord[] } | null = null
  #sequence = 0

  constructor(site: Site, random: SimRandom) {
    this.#site = site
    this.#random = random
  }

  async step(): Promise<void> {
    const topic = this.#random.pick(TOPICS)
    const partition = this.#random.pick(PARTITIONS)
    const choice = this.#random.below(100)
    if (!this.#logs.has(`${topic}-0`)) await this.#create(topic)
    else if (choice < 30) await this.#produce(topic, partition)
    else if (choice < 48) await this.#produceInTransaction(topic, partition)
    else if (choice < 60) await this.#endTransaction()
    else if (choice < 67) await this.#commitOffset(topic, partition)
    else if (choice < 74) await this.#compact()
    else if (choice < 79) await this.#purge(topic, partition)
    else if (choice < 83) await this.#delete(topic)
    else if (choice < 98) await this.backUp()
    else await this.#prune()
    this.moments.push(this.#snapshot(await this.#site.pass(100)))
    await this.#site.pass(100)
  }

  async backUp(): Promise<void> {
    const { atMs, problems } = await this.#site.backUp({ chunkBytes: this.#random.pick([1, 300, 1e6]) })
    expect(problems).toEqual([])
    this.runs.push(this.#snapshot(atMs))
  }

  #snapshot(atMs: number): Snapshot {
    return { atMs, logs: new Map(Array.from(this.#logs, ([name, log]) => [name, { ...log }])) }
  }

  async #create(name: string): Promise<void> {
    const configs = name === 'table' ? COMPACT : {}
    await this.#site.run(this.#site.kafka.admin().topics.create({ name, partitions: PARTITIONS.length, configs }))
    for (const partition of PARTITIONS) this.#logs.set(`${name}-${partition}`, { records: [], start: 0 })
  }

  async #delete(topic: string): Promise<void> {
    await this.#endTransaction()
    this.#transactional = null
    await this.#site.run(this.#site.kafka.admin().topics.delete(topic))
    for (const partition of PARTITIONS) this.#logs.delete(`${topic}-${partition}`)
  }

  async #send(
    sender: Pick<Transaction, 'send'>,
    topic: string,
    partition: number,
    ageMs: number,
  ): Promise<ModelRecord> {
    const key = this.#random.pick(['a', 'b', 'c', 'd', 'e', 'f'])
    const value = this.#random.chance(0.3) ? null : String(this.#sequence++)
    const timestamp = (await this.#site.pass(1)) - ageMs
    const offset = Number((await this.#site.run(sender.send(topic, { partition, key, value, timestamp }))).offset)
    const record = { offset, text: `${offset}:${key}=${value ?? ''}`, timestamp, committedAtMs: Infinity }
    this.#logs.get(`${topic}-${partition}`)!.records.push(record)
    return record
  }

  async #produce(topic: string, partition: number): Promise<void> {
    const producer = this.#site.kafka.producer({ idempotent: false })
    const record = await this.#send(producer, topic, partition, this.#random.chance(0.2) ? 86_400_000 : 0)
    record.committedAtMs = await this.#site.pass(1)
    await this.#site.run(producer.close())
  }

  async #produceInTransaction(topic: string, partition: number): Promise<void> {
    this.#transactional ??= this.#site.kafka.producer({ transactionalId: 't', transactionTimeoutMs: 900_000 })
    this.#open ??= { transaction: await this.#site.run(this.#transactional.beginTransaction()), records: [] }
    this.#open.records.push(await this.#send(this.#open.transaction, topic, partition, 0))
  }

  async #endTransaction(): Promise<void> {
    if (this.#open === null) return
    const { transaction, records } = this.#open
    this.#open = null
    const isCommit = this.#random.chance(0.5)
    await this.#site.run(isCommit ? transaction.commit() : transaction.abort())
    const nowMs = await this.#site.pass(50)
    if (isCommit) {
      for (const record of records) record.committedAtMs = nowMs
    }
  }

  async #commitOffset(topic: string, partition: number): Promise<void> {
    const [, offset] = await this.#site.range(this.#site.kafka, topic, partition)
    await this.#site.run(this.#site.kafka.admin().groups.commit('g', { topic, partition, offset }))
    this.#logs.get(`${topic}-${partition}`)!.groupOffset = offset
  }

  /** Expires tombstones and markers, and leaves no trace of that in the configs. */
  async #compact(): Promise<void> {
    if (!this.#logs.has('table-0')) return
    const { configs } = this.#site.kafka.admin()
    const resource = { type: 'topic', name: 'table' } as const
    await this.#site.run(
      configs.change(resource, { set: { 'delete.retention.ms': '1', 'min.compaction.lag.ms': '0' } }),
    )
    for (let round = 0; round < 3; round++) {
      for (const partition of PARTITIONS) await this.#produce('table', partition)
      await this.#site.pass(1200)
    }
    await this.#site.run(configs.change(resource, { reset: ['delete.retention.ms', 'min.compaction.lag.ms'] }))
  }

  async #purge(topic: string, partition: number): Promise<void> {
    const [start, end] = await this.#site.range(this.#site.kafka, topic, partition)
    const offset = this.#random.chance(0.5) ? end : start + this.#random.below(end - start + 1)
    await this.#site.run(this.#site.kafka.admin().topics.deleteRecords({ topic, partition, offset }))
    this.#logs.get(`${topic}-${partition}`)!.start = offset
  }

  async #prune(): Promise<void> {
    const keepLast = 1 + this.#random.below(6)
    await this.#site.run(pruneBackup(this.#site.store, this.#site.source.cluster.clock, { keepLast }))
    this.runs = this.runs.slice(-keepLast)
  }
}

function committedAt(log: ModelLog | undefined, atMs: number): string[] {
  return (log?.records ?? [])
    .filter(({ offset, committedAtMs }) => offset >= log!.start && committedAtMs <= atMs)
    .map(({ text }) => text)
}

/** The records that compaction must keep. */
function essential(topic: string, records: readonly string[]): string[] {
  if (topic !== 'table') return [...records]
  const latest = new Map(records.map((text) => [text.split(/[:=]/)[1], text]))
  return [...latest.values()].filter((text) => !text.endsWith('=')).sort()
}

async function checkRestore(
  site: Site,
  runs: readonly Snapshot[],
  moment: Snapshot,
  onlyTopic: string | null,
): Promise<void> {
  const { atMs } = moment
  const earlier = runs.findLast((run) => run.atMs <= atMs)!
  const later = runs.find((run) => run.atMs >= atMs)!
  const target = await site.newCluster(1, { 'log.cleaner.backoff.ms': '3600000' })
  const { kafka } = target
  const isSingle = onlyTopic !== null && earlier.logs.has(`${onlyTopic}-0`)
  const result = await (isSingle
    ? site.run(restoreTopic(kafka, site.store, kafka.engine.world, { topic: onlyTopic, atMs, allowReprocessing: true }))
    : site.restore(kafka, { atMs }))
  const isExact = result.problems.length + result.uncertainties.length === 0
  if (moment === earlier) expect(isExact).toBe(true)
  const topics = isSingle
    ? [onlyTopic]
    : TOPICS.filter((name) => [earlier, later].some(({ logs }) => logs.has(`${name}-0`)))
  expect((await site.run(kafka.admin().topics.list())).map(({ name }) => name)).toEqual(topics)
  const groupOffsets = await site.run(kafka.admin().groups.committed('g'))
  for (const { topic, partition } of topics.flatMap((name) =>
    PARTITIONS.map((index) => ({ topic: name, partition: index })),
  )) {
    const name = `${topic}-${partition}`
    const context = `${name}, ${JSON.stringify(result)}`
    const restored = await site.read(kafka, topic, partition)
    const log = earlier.logs.get(name) ?? later.logs.get(name)!
    const [end] = await site.run(kafka.admin().offsets.list({ topic, partition }, 'end'))
    expect((await site.range(kafka, topic, partition))[1], `no open transaction: ${context}`).toBe(end!.offset)
    // Between runs, a backdated record is indistinguishable from one that was written before the restore point.
    const isBackdated = ({ timestamp, committedAtMs }: ModelRecord): boolean =>
      committedAtMs <= later.atMs && committedAtMs - timestamp > 3_600_000
    const allowed = log.records
      .filter((record) => record.committedAtMs <= atMs || isBackdated(record))
      .map(({ text }) => text)
    expect(
      restored.filter((text) => !allowed.includes(text)),
      `nothing aborted, foreign or later: ${context}`,
    ).toEqual([])
    const saved = essential(topic, committedAt(earlier.logs.get(name), earlier.atMs))
    expect(restored, `all of the earlier run: ${context}`).toEqual(expect.arrayContaining(saved))

    const actual = moment.logs.get(name)
    const isSameLog = actual?.records === log.records
    const groupOffset = groupOffsets.find((found) => found.topic === topic && found.partition === partition)?.offset
    const consumed = (isSameLog ? actual : earlier.logs.get(name))?.groupOffset
    expect(groupOffset ?? 0, `the group skips nothing: ${context}`).toBeLessThanOrEqual(consumed ?? 0)
    // No run has seen a topic that was both created and deleted between two runs.
    if (!isExact || (!isSameLog && !earlier.logs.has(name))) continue
    const expected = committedAt(actual, atMs)
    const comparable = moment === earlier ? restored : restored.filter((text) => expected.includes(text))
    expect(essential(topic, comparable), `exact unless reported: ${context}`).toEqual(essential(topic, expected))
    expect(groupOffset, context).toBe(consumed)
  }
  await site.destroy(target)
}

it.for(Array.from({ length: lastSeed - firstSeed + 1 }, (_, n) => firstSeed + n))('seed %i', async (seed) => {
  const random = new SimRandom(seed)
  const site = await Site.start(1, {
    'auto.create.topics.enable': 'false',
    'log.cleaner.backoff.ms': '500',
    'log.cleaner.min.compaction.lag.ms': '172800000',
  })
  const history = new History(site, random)
  await history.backUp()
  for (let step = 0; step < 90; step++) await history.step()
  await history.backUp()
  await site.destroy(site.source)
  expect((await site.run(verifyBackup(site.store, site.source.cluster.clock))).problems).toEqual([])
  const { runs } = history
  const moments = history.moments.filter(({ atMs }) => atMs > runs[0]!.atMs)
  for (const moment of [...runs, ...Array.from({ length: 12 }, () => random.pick(moments))]) {
    await checkRestore(site, runs, moment, random.chance(0.2) ? random.pick(TOPICS) : null)
  }
})
