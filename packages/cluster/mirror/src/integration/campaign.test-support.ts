/**
 * One run from a seed: two clusters of three nodes get kills, power cuts, pauses, cut links and elections, while one
 * mirrors the other. The run switches over and goes back, under the same faults. It throws if an invariant is broken.
 */

import assert from 'node:assert/strict'
import { sleep } from '@ottla/base'
import { type Kafka, KafkaError, type Producer } from '@ottla/client'
import { fetchBatches } from '@ottla/client/internal'
import { SimRandom } from '@ottla/io-sim'
import { beginReverse, comparePartition, Mirrors, planReverse } from '@ottla/platform'
import { batchLeaderEpoch, nextBatch } from '@ottla/protocol'
import { hostOf, type SimCluster } from '@ottla/server/test-support'
import { addressOf, TwoClusters } from './mirror.test-support.ts'

const ORDERS = { topic: 'orders', partition: 0 }
const SOURCE = [1, 2, 3]
const TARGET = [11, 12, 13]
const PHASE_MS = 12_000

export async function runSeed(seed: number): Promise<void> {
  const properties = { 'min.insync.replicas': '2', 'transaction.state.log.replication.factor': '3' }
  const two = await TwoClusters.start({ sourceNodes: 3, targetNodes: 3, properties })
  const run = new Run(two, new SimRandom(seed))
  const [a, b] = [two.a.admin(), two.b.admin()]
  await two.run(Promise.all([a.topics.create({ name: 'orders', partitions: 3 }), b.topics.create('local')]))
  // These get the first producer ids of their clusters.
  const [first, older] = [two.a.producer(), two.b.producer()]
  await two.run(
    Promise.all([first.send('orders', { partition: 0, value: 'first' }), older.send('local', { value: '' })]),
  )
  // The leader epoch of the source gets ahead of that of the mirror.
  await two.source.stop(two.source.leaderOf('orders'))
  await run.restartAll()
  await two.mirror({ from: SOURCE.map(addressOf).join(), topics: 'orders' })
  await run.checkEpochs(two.b)

  const written = await run.underFaults(() => run.write(two.a))
  await run.checkPrefix(two.a, two.b)
  const isPlanned = seed % 2 === 0
  await run.underFaults(async () => {
    const writing = isPlanned ? null : run.write(two.a)
    await sleep(two.source.clock, run.random.below(PHASE_MS))
    await run.patiently(() => (isPlanned ? new Mirrors(two.b).promote('dr') : new Mirrors(two.b).failover('dr')))
    await writing
  })
  await run.checkPrefix(two.a, two.b)
  if (isPlanned) await run.checkHas(two.b, written, 'a promotion loses nothing')

  await two.run(older.send('orders', { partition: 0, value: 'older' }))
  const later = ['older', ...(await run.underFaults(() => run.write(two.b)))]
  await run.checkHas(two.b, later, 'the new cluster keeps what it has acknowledged')
  await two.run(
    beginReverse(two.a, 'dr', await two.run(planReverse(two.b, two.a, 'dr')), { from: TARGET.map(addressOf).join() }),
  )
  await two.run(new Mirrors(two.a).resume('dr'))
  later.push(...(await run.underFaults(() => run.write(two.b))))
  await two.caughtUp(two.a)
  await run.checkPrefix(two.b, two.a)
  await run.checkHas(two.a, later, 'the way back copies everything')
  await run.checkReplicas(two.source, SOURCE)
}

class Run {
  readonly random: SimRandom
  readonly #two: TwoClusters
  #count = 0

  constructor(two: TwoClusters, random: SimRandom) {
    this.#two = two
    this.random = random
  }

  /** Writes for a while, with and without transactions. Resolves to the values that were acknowledged or committed. */
  async write(kafka: Kafka): Promise<string[]> {
    const { clock } = this.#two.source
    const acknowledged: string[] = []
    const untilMs = clock.monotonic() + PHASE_MS
    const loop = async (make: () => Producer, send: (producer: Producer, value: string) => Promise<unknown>) => {
      for (let producer = make(); clock.monotonic() < untilMs; await sleep(clock, this.random.below(300))) {
        const value = `value ${this.#count++}`
        await send(producer, value).then(
          () => acknowledged.push(value),
          () => (producer = make()),
        )
      }
    }
    const transact = (producer: Producer, value: string): Promise<void> =>
      producer.transact(async (transaction) => {
        for (const partition of [0, 1]) await transaction.send('orders', { partition, value })
        await sleep(clock, this.random.below(500))
        if (this.random.below(4) === 0) throw new Error('aborted on purpose')
      })
    await Promise.all([
      loop(
        () => kafka.producer(),
        (producer, value) => producer.send('orders', { partition: 0, value }),
      ),
      loop(() => kafka.producer({ transactionalId: 't', transactionTimeoutMs: 10_000 }), transact),
    ])
    return acknowledged
  }

  /** Causes faults while `work` begins, and then lets both clusters heal. */
  async underFaults<T>(work: () => Promise<T>): Promise<T> {
    const { source, target } = this.#two
    const working = work()
    working.catch(() => {})
    for (const untilMs = source.clock.monotonic() + PHASE_MS; source.clock.monotonic() < untilMs;) {
      await source.clock.runFor(this.random.below(1500))
      await this.#fault()
    }
    const result = await this.#two.run(working)
    await source.until(() => source.isInSync('orders') && target.isInSync('orders'))
    // An open transaction of a producer that has failed times out.
    await source.clock.runFor(25_000)
    return result
  }

  /** Repeats a call whose cluster does not respond. */
  async patiently(call: () => Promise<unknown>): Promise<void> {
    for (let left = 5; ; left--) {
      try {
        await call()
        return
      } catch (error) {
        if (!(error instanceof KafkaError) || !error.retriable || left === 0) throw error
      }
    }
  }

  async restartAll(): Promise<void> {
    for (const id of SOURCE) this.#two.source.kill(id)
    await this.#two.source.startAll()
  }

  /** The main invariant: a mirror is a prefix of its source. After a switch, up to where it has stopped. */
  async checkPrefix(source: Kafka, mirror: Kafka): Promise<void> {
    const { partitions } = await this.#two.run(new Mirrors(mirror).describe('dr'))
    assert.equal(partitions.length, 3)
    for (const { topic, partition, end, state, reason } of partitions) {
      assert.notEqual(state, 'failed', `a partition has failed without a cause: ${reason}`)
      const range = { topic, partition, from: 0, to: end!, isCompacted: false }
      const { difference } = await this.#two.run(comparePartition({ source, mirror }, range))
      assert.equal(difference, null, `a mirror is a prefix of its source: ${JSON.stringify(difference)}`)
    }
    await this.checkEpochs(mirror)
  }

  async checkEpochs(mirror: Kafka): Promise<void> {
    const { bytes } = await this.#two.run(fetchBatches(mirror.engine, ORDERS, 0, 1 << 24))
    const [topic] = await this.#two.run(mirror.admin().topics.describe('orders'))
    for (let at = 0; at < bytes.length; at += nextBatch(bytes, at)) {
      assert.ok(batchLeaderEpoch(bytes, at) <= topic!.partitions[0]!.leaderEpoch, 'no batch has a foreign epoch')
    }
  }

  /** It reads committed records only. So it also fails if a transaction stays open. */
  async checkHas(kafka: Kafka, values: readonly string[], invariant: string): Promise<void> {
    const found = (await this.#two.read(kafka, 'orders')).map((record) => record.slice(record.indexOf(':') + 1))
    const wrong = values.filter((value) => found.filter((one) => one === value).length !== 1)
    assert.deepEqual(wrong, [], `${invariant}: ${wrong.join()}`)
  }

  async checkReplicas(cluster: SimCluster, ids: readonly number[]): Promise<void> {
    await cluster.clock.runFor(2000)
    const [one, ...others] = ids.map((id) => cluster.disk(id).peek('/kafka/orders-0/00000000000000000000.log'))
    assert.ok(
      others.every((other) => other!.equals(one!)),
      'the replicas of a mirror are equal',
    )
  }

  async #fault(): Promise<void> {
    const { source, target, a, b } = this.#two
    const [cluster, ids, kafka] = this.random.below(2) === 0 ? [source, SOURCE, a] : [target, TARGET, b]
    const victim =
      this.random.below(2) === 0 ? ids[this.random.below(3)]! : Math.max(ids[0]!, cluster.leaderOf('orders'))
    const wait = (): Promise<void> => cluster.clock.runFor(this.random.below(4000))
    const isOfSource = (host: string): boolean => SOURCE.map(hostOf).includes(host)
    const cut = async (rule: (from: string, to: string) => boolean): Promise<void> => {
      const heal = cluster.network.partition((from, to) => from !== 'client' && to !== 'client' && rule(from, to))
      await wait()
      heal()
    }
    const kill = async (victims: readonly number[]): Promise<void> => {
      for (const id of victims) cluster.kill(id)
      if (this.random.below(2) === 0) {
        for (const id of victims) cluster.disk(id).powerCut()
      }
      await wait()
      await this.#two.run(Promise.all(victims.map((id) => cluster.start(id))))
    }
    const faults = [
      () => kill([victim]),
      () => kill([victim]),
      () => kill(ids),
      () => cut((from, to) => isOfSource(from) !== isOfSource(to)),
      () => cut((from, to) => (from === hostOf(victim)) !== (to === hostOf(victim))),
      () => this.#two.run(kafka.admin().replicas.electLeaders('preferred')).catch(() => {}),
      async () => {
        cluster.pause(victim)
        await wait()
        cluster.resume(victim)
      },
    ]
    await faults[this.random.below(faults.length)]!()
  }
}
