/**
 * Three brokers have a partition with three replicas, and random faults happen. At the end, no acknowledged record may
 * be missing.
 */
import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import { TestCluster } from '../cluster.test-support.ts'

const TOPIC = 'orders'
const IDS = [1, 2, 3] as const
const STEPS = 60
const QUICK = {
  'replica.lag.time.max.ms': '2000',
  'broker.session.timeout.ms': '3000',
  'broker.heartbeat.interval.ms': '500',
}

class History {
  readonly cluster: TestCluster
  readonly random: SimRandom
  readonly acknowledged: string[] = []
  /** The bytes that consumers have read from the start of the log. */
  #read: Buffer = Buffer.alloc(0)
  #sent = 0
  /** Repairs the current fault. null if there is none. */
  #mend: (() => Promise<void> | void) | null = null

  constructor(cluster: TestCluster, random: SimRandom) {
    this.cluster = cluster
    this.random = random
  }

  async step(): Promise<void> {
    const { cluster, random } = this
    for (let count = random.below(4); count > 0; count--) this.#produce()
    await cluster.clock.runFor(random.below(800))
    await this.read()
    if (random.below(4) > 0) return
    if (this.#mend === null) this.#breakSomething()
    else await this.mend()
  }

  async mend(): Promise<void> {
    const mend = this.#mend
    this.#mend = null
    await mend?.()
  }

  /** Reads all committed records from each leader. Records that were read before must not have changed. */
  async read(): Promise<void> {
    const { cluster } = this
    for (const id of IDS) {
      if (!cluster.isRunning(id) || !cluster.partition(id, TOPIC).isLeader) continue
      const bytes = await cluster.bytes(id, TOPIC, cluster.log(id, TOPIC).highWatermark)
      const common = Math.min(bytes.length, this.#read.length)
      expect(bytes.subarray(0, common).equals(this.#read.subarray(0, common)), 'a record has changed').toBe(true)
      if (bytes.length > this.#read.length) this.#read = bytes
    }
  }

  #produce(): void {
    const { cluster, random, acknowledged } = this
    const value = `<${this.#sent++}>`
    const acks = random.below(4) === 0 ? 1 : -1
    // Sometimes the client sends the record to a wrong broker.
    const leader = random.below(8) === 0 ? IDS[random.below(3)]! : Math.max(1, cluster.registration(TOPIC).leader)
    cluster.produce(leader, TOPIC, value, { acks }).then(
      (code) => {
        if (code === 0 && acks === -1) acknowledged.push(value)
      },
      // The connection has failed. The record may be stored or not, so it does not count as acknowledged.
      () => {},
    )
  }

  #breakSomething(): void {
    const { cluster, random } = this
    const id = IDS[random.below(3)]!
    const kind = random.below(4)
    if (kind === 0) {
      this.#mend = cluster.cutOff(id)
    } else if (kind === 1) {
      cluster.pause(id)
      this.#mend = () => cluster.resume(id)
    } else {
      cluster.kill(id, { powerCut: kind === 2 })
      this.#mend = () => cluster.startBroker(id)
    }
  }
}

describe('replicas under faults', () => {
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    it(`seed ${seed}: no acknowledged record is lost, no read record changes, and all replicas become equal`, async () => {
      const cluster = await TestCluster.start(3, QUICK)
      await cluster.createTopic(TOPIC, IDS, { 'min.insync.replicas': '2' })
      const history = new History(cluster, new SimRandom(seed))
      for (let step = 0; step < STEPS; step++) await history.step()
      await history.mend()
      await cluster.until('all replicas are in sync', () => cluster.registration(TOPIC).isr.length === 3)
      await cluster.until('all replicas have all records', () => {
        const ends = IDS.map((id) => cluster.log(id, TOPIC).storedOffset)
        return (
          new Set(ends).size === 1 && cluster.log(cluster.registration(TOPIC).leader, TOPIC).highWatermark === ends[0]
        )
      })
      await history.read()
      const bytes = await cluster.bytes(1, TOPIC)
      for (const id of [2, 3]) expect((await cluster.bytes(id, TOPIC)).equals(bytes), `broker ${id}`).toBe(true)
      expect(history.acknowledged.length).toBeGreaterThan(STEPS / 4)
      expect(history.acknowledged.filter((value) => !bytes.includes(value))).toEqual([])
    })
  }
})
