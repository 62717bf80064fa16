/**
 * Members of a group move records from one topic to another, each record exactly once: the new record and the offset of
 * the old one are one transaction. Members die, or pause until the group has given their partitions to others.
 */
import { type Clock, sleep } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { SimRandom } from '@ottla/io-sim'
import { Admin } from '../client/admin.ts'
import { Client } from '../client/client.ts'
import { ClientProcess } from '../client/client-process.ts'
import type { History } from '../history.ts'
import type { World } from '../world.ts'
import type { ExtraLoad } from './extra-load.ts'

const INPUT_TOPIC = 'inbox'
const OUTPUT_TOPIC = 'outbox'
const PARTITIONS = 3
const PROCESSOR_COUNT = 2
/** Virtual ms in which the members must move all records after the last fault. */
const MOVE_LIMIT_MS = 180_000

export class ExactlyOnceWorkload implements ExtraLoad {
  readonly #world: World
  readonly #history: History
  readonly #thinkMs: number
  /** Records that the brokers have acknowledged, and records that may be stored. */
  readonly #sent = new Set<string>()
  readonly #attempted = new Set<string>()
  readonly #moved: string[] = []
  #isFinished = false
  #done = false

  constructor(world: World, history: History, thinkMs: number) {
    this.#world = world
    this.#history = history
    this.#thinkMs = thinkMs
  }

  async prepare(): Promise<void> {
    const client = new Client(this.#world, 'postmaster')
    const admin = new Admin(client, this.#history)
    await admin.createTopic(INPUT_TOPIC, PARTITIONS)
    await admin.createTopic(OUTPUT_TOPIC, 1)
    client.close()
  }

  async run(): Promise<void> {
    for (let n = 0; n < PROCESSOR_COUNT; n++) void this.#supervise(`mover-${n}`)
    void this.#collect()
    await this.#send()
  }

  finish(): void {
    this.#isFinished = true
  }

  async readAll(): Promise<void> {
    const { clock } = this.#world
    const op = this.#history.begin('postmaster', {
      kind: 'moves',
      sent: this.#sent,
      attempted: this.#attempted,
      moved: this.#moved,
    })
    const deadline = clock.monotonic() + MOVE_LIMIT_MS
    const isMissing = (): boolean => [...this.#sent].some((record) => !this.#moved.includes(record))
    while (isMissing() && clock.monotonic() < deadline) await sleep(clock, 500)
    // A record that is moved twice may come later.
    await sleep(clock, 5_000)
    this.#done = true
    this.#history.end(op, 'ok')
  }

  async #send(): Promise<void> {
    const { clock, random } = this.#world
    const producer = new ClientProcess(this.#world, 'sender').kafka.producer()
    const pauses = random.fork('sender pauses')
    for (let n = 0; !this.#isFinished; n++) {
      const value = `${n}`
      this.#attempted.add(value)
      await producer.send(INPUT_TOPIC, { value, partition: n % PARTITIONS }).then(
        () => void this.#sent.add(value),
        () => {},
      )
      await sleep(clock, pauses.float() * this.#thinkMs)
    }
  }

  /** The machine of one member. Whenever its process dies, the next one starts. */
  async #supervise(name: string): Promise<void> {
    const random = this.#world.random.fork(`${name} fate`)
    for (let life = 0; !this.#done; life++) {
      const process = new ClientProcess(this.#world, name, life)
      void this.#work(process, name, random.fork(`${life}`))
      // After the last fault, members live long enough to move everything.
      while (!this.#isFinished && random.chance(0.8)) {
        await sleep(this.#world.clock, random.float() * 3_000)
        if (random.chance(0.4)) await process.pause(random.float() * 12_000)
      }
      if (this.#isFinished) {
        while (!this.#done) await sleep(this.#world.clock, 1_000)
      }
      process.kill()
    }
  }

  async #work({ kafka, clock }: ClientProcess, name: string, random: SimRandom): Promise<void> {
    const groupProtocol = this.#world.random.fork('protocol').pick(['consumer', 'classic'] as const)
    while (clock.alive) {
      // An error ends the transaction and the consumer. The next consumer begins at the last committed offset.
      await this.#move(kafka, name, groupProtocol, clock, random).catch(() => {})
      await sleep(clock, random.float() * 500)
    }
  }

  async #move(
    kafka: Kafka,
    transactionalId: string,
    groupProtocol: 'consumer' | 'classic',
    clock: Clock,
    random: SimRandom,
  ): Promise<void> {
    // With a long timeout, only the group can stop a member that paused.
    const transactionTimeoutMs = random.pick([3_000, 30_000])
    await using producer = kafka.producer({ transactionalId, transactionTimeoutMs })
    // An earlier process may have died in a transaction, and the group cannot read its offsets until this transaction
    // ends. So after the last fault, a member ends its own old transaction first, instead of waiting for its timeout.
    if (this.#isFinished) await producer.transact(async () => {})
    await using consumer = kafka.consumer({
      groupId: 'movers',
      checksRetryTopics: false,
      groupProtocol,
      topics: [INPUT_TOPIC],
      autoOffsetReset: 'earliest',
      autoCommit: false,
      ...(groupProtocol === 'classic' ? { sessionTimeoutMs: 3_000, heartbeatIntervalMs: 500 } : {}),
    })
    await consumer.run({
      eachBatch: async ({ topic, partition, records }) => {
        await producer.transact(async (transaction) => {
          const values = records.map(({ value }) => ({ value: String(value), partition: 0 }))
          await transaction.sendBatch(OUTPUT_TOPIC, values)
          if (random.chance(0.3)) await sleep(clock, random.float() * 1_000)
          const next = { topic, partition, offset: records.at(-1)!.offset + 1 }
          await transaction.sendOffsets(consumer.groupMetadata, [next])
        })
      },
    })
  }

  async #collect(): Promise<void> {
    const { kafka } = new ClientProcess(this.#world, 'collector')
    const consumer = kafka.consumer({ isolationLevel: 'read_committed' })
    consumer.assign([{ topic: OUTPUT_TOPIC, partition: 0, offset: 'earliest' }])
    for await (const { value } of consumer) this.#moved.push(String(value))
  }
}
