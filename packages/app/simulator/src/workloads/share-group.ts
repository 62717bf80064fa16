/**
 * Workers of a share group finish records one by one. They accept, release, reject and renew them, or do nothing, so
 * that the lock runs out. Some workers vanish with their records.
 */
import { sleep } from '@ottla/base'
import { Admin } from '../client/admin.ts'
import { Client } from '../client/client.ts'
import { ClientProcess } from '../client/client-process.ts'
import { ShareWorker } from '../client/share-worker.ts'
import type { History, PartitionRef } from '../history.ts'
import type { AcknowledgeType, Delivery, WorkOp } from '../share-ops.ts'
import { unfinishedRecords } from '../unfinished-work.ts'
import type { World } from '../world.ts'
import type { ExtraLoad } from './extra-load.ts'

const TOPIC = 'jobs'
const GROUP = 'workers'
const PARTITIONS = 2
const WORKERS = 4
/** Virtual ms in which new workers must finish all records after the last fault. */
const WORK_LIMIT_MS = 180_000
/** Longer than any response, so that the last workers do not give up waiting. */
const LONG_TIMEOUT_MS = 30_000

export class ShareGroupWorkload implements ExtraLoad {
  readonly #world: World
  readonly #history: History
  readonly #thinkMs: number
  readonly #sent = new Set<string>()
  readonly #attempted = new Set<string>()
  readonly #assigned = new Set<number>()
  #partitions: readonly PartitionRef[] = []
  #isFinished = false

  constructor(world: World, history: History, thinkMs: number) {
    this.#world = world
    this.#history = history
    this.#thinkMs = thinkMs
  }

  async prepare(): Promise<void> {
    const client = new Client(this.#world, 'foreman')
    const { topicId } = await new Admin(client, this.#history).createTopic(TOPIC, PARTITIONS)
    this.#partitions = Array.from({ length: PARTITIONS }, (_, partition) => ({ topic: TOPIC, topicId, partition }))
    client.close()
    const { kafka } = new ClientProcess(this.#world, 'foreman')
    const { configs } = kafka.admin()
    await configs.change({ type: 'group', name: GROUP }, { set: { 'share.auto.offset.reset': 'earliest' } })
    await kafka.close()
  }

  async run(): Promise<void> {
    const workers = Array.from({ length: WORKERS }, (_, n) => this.#work(`worker-${n}`, n))
    await Promise.all([this.#send(), ...workers])
  }

  finish(): void {
    this.#isFinished = true
  }

  async readAll(): Promise<void> {
    const { clock } = this.#world
    const op = this.#history.begin<WorkOp>('foreman', { kind: 'work', sent: this.#sent, attempted: this.#attempted })
    const deadline = clock.monotonic() + WORK_LIMIT_MS
    const isOver = (): boolean => unfinishedRecords(this.#history, op).length === 0 || clock.monotonic() >= deadline
    await Promise.all(
      this.#partitions.map(async (partition) => {
        const client = new Client(this.#world, `last-worker-${partition.partition}`, LONG_TIMEOUT_MS)
        const worker = new ShareWorker(client, this.#history, GROUP, partition, this.#assigned)
        while (!isOver()) {
          await worker.heartbeat()
          const deliveries = await worker.fetch()
          if (deliveries.length > 0) {
            await worker.acknowledge(new Map(deliveries.map(({ offset }) => [offset, 'accept'])))
          }
          await sleep(clock, 100)
        }
        client.close()
      }),
    )
    this.#history.end(op, 'ok')
  }

  async #send(): Promise<void> {
    const { clock, random } = this.#world
    const producer = new ClientProcess(this.#world, 'customer').kafka.producer()
    const pauses = random.fork('customer pauses')
    for (let n = 0; !this.#isFinished; n++) {
      const value = `${n}`
      this.#attempted.add(value)
      await producer.send(TOPIC, { value, partition: n % PARTITIONS }).then(
        () => void this.#sent.add(value),
        () => {},
      )
      await sleep(clock, pauses.float() * this.#thinkMs)
    }
  }

  async #work(name: string, n: number): Promise<void> {
    const client = new Client(this.#world, name)
    const worker = new ShareWorker(client, this.#history, GROUP, this.#partitions[n % PARTITIONS]!, this.#assigned)
    while (!this.#isFinished) {
      await worker.heartbeat()
      const deliveries = await worker.fetch()
      await client.pause(this.#thinkMs)
      if (client.random.chance(0.05)) worker.crashAndRestart()
      else if (deliveries.length > 0) await this.#acknowledgeRandomly(client, worker, deliveries)
    }
    client.close()
  }

  async #acknowledgeRandomly({ random }: Client, worker: ShareWorker, deliveries: readonly Delivery[]): Promise<void> {
    const verdicts = new Map<number, AcknowledgeType>()
    const renewed = new Map<number, AcknowledgeType>()
    for (const { offset } of deliveries) {
      const choice = random.below(100)
      if (choice < 8) renewed.set(offset, 'renew')
      else if (choice < 20) verdicts.set(offset, 'release')
      else if (choice < 25) verdicts.set(offset, 'reject')
      else if (choice < 95) verdicts.set(offset, 'accept')
    }
    if (renewed.size > 0) await worker.acknowledge(renewed)
    for (const offset of renewed.keys()) verdicts.set(offset, 'accept')
    if (verdicts.size > 0) await worker.acknowledge(verdicts)
  }
}
