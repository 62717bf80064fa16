/**
 * A compacted topic. One producer writes single records, and another one writes transactions and aborts some of them.
 * At the end, each key must have its last committed value, although the log cleaner has removed most of the older ones.
 */
import { sleep } from '@ottla/base'
import type { Producer } from '@ottla/client'
import type { SimRandom } from '@ottla/io-sim'
import { Admin } from '../client/admin.ts'
import { Client } from '../client/client.ts'
import { ClientProcess } from '../client/client-process.ts'
import type { CompactedValue } from '../compaction-op.ts'
import type { History } from '../history.ts'
import type { World } from '../world.ts'
import type { ExtraLoad } from './extra-load.ts'

const TOPIC = 'accounts'
const KEY_COUNT = 8
const END_MARKER = 'end'
/** With these configs, the cleaner has new work all the time. */
const CONFIGS: Readonly<Record<string, string>> = {
  'cleanup.policy': 'compact',
  'segment.ms': '300',
  'min.cleanable.dirty.ratio': '0.01',
  'delete.retention.ms': '500',
}

/** Writes values for some keys. Resolves to false if the outcome is unknown, and to null if they were aborted. */
type Write = (values: ReadonlyMap<string, CompactedValue>) => Promise<boolean | null>

export class CompactionWorkload implements ExtraLoad {
  readonly #world: World
  readonly #history: History
  readonly #thinkMs: number
  /** By key: the values that may be the last one. */
  readonly #possibleLastValues = new Map<string, CompactedValue[]>()
  #isFinished = false

  constructor(world: World, history: History, thinkMs: number) {
    this.#world = world
    this.#history = history
    this.#thinkMs = thinkMs
  }

  async prepare(): Promise<void> {
    const client = new Client(this.#world, 'clerk')
    await new Admin(client, this.#history).createTopic(TOPIC, 1, CONFIGS)
    client.close()
  }

  async run(): Promise<void> {
    await Promise.all([this.#writeRecords('writer'), this.#writeTransactions('banker')])
  }

  finish(): void {
    this.#isFinished = true
  }

  async readAll(): Promise<void> {
    const read = new Map<string, CompactedValue[]>()
    const op = this.#history.begin('clerk', { kind: 'compacted', last: this.#possibleLastValues, read })
    const { kafka } = new ClientProcess(this.#world, 'clerk')
    await kafka.producer().send(TOPIC, { key: END_MARKER, value: END_MARKER })
    const consumer = kafka.consumer({ isolationLevel: 'read_committed' })
    consumer.assign([{ topic: TOPIC, partition: 0, offset: 'earliest' }])
    for await (const { key, value } of consumer) {
      const name = String(key)
      if (name === END_MARKER) break
      read.set(name, [...(read.get(name) ?? []), value === null ? null : Number(String(value))])
    }
    await kafka.close()
    this.#history.end(op, 'ok')
  }

  async #writeRecords(name: string): Promise<void> {
    const producer = new ClientProcess(this.#world, name).kafka.producer()
    await this.#write(name, 1, async (values) => {
      const [[key, value]] = [...values] as [[string, CompactedValue]]
      return await producer.send(TOPIC, recordOf(key, value)).then(
        () => true,
        () => false,
      )
    })
  }

  async #writeTransactions(name: string): Promise<void> {
    const { kafka } = new ClientProcess(this.#world, name)
    const random = this.#world.random.fork(`${name} decisions`)
    const start = (): Producer => kafka.producer({ transactionalId: name, transactionTimeoutMs: 3_000 })
    let producer = start()
    await this.#write(name, 3, async (values) => {
      let commits = false
      try {
        const transaction = await producer.beginTransaction()
        await Promise.all([...values].map(([key, value]) => transaction.send(TOPIC, recordOf(key, value))))
        // While a transaction is open, the cleaner must not look at its records.
        if (random.chance(0.3)) await sleep(this.#world.clock, random.float() * 1_500)
        commits = random.chance(0.7)
        await (commits ? transaction.commit() : transaction.abort())
        return commits ? true : null
      } catch {
        producer = start()
        return commits ? false : null
      }
    })
  }

  /** Writes increasing numbers until `finish` is called. Some keys are deleted from time to time. */
  async #write(name: string, maxKeys: number, write: Write): Promise<void> {
    const random: SimRandom = this.#world.random.fork(`${name} values`)
    for (let number = 1; !this.#isFinished; number++) {
      const values = new Map<string, CompactedValue>()
      for (let count = 1 + random.below(maxKeys); count > 0; count--) {
        values.set(`${name} ${random.below(KEY_COUNT)}`, random.chance(0.15) ? null : number)
      }
      const isValid = await write(values)
      for (const [key, value] of values) {
        if (isValid === true) {
          this.#possibleLastValues.set(key, [value])
        } else if (isValid === false) {
          this.#possibleLastValues.set(key, [...(this.#possibleLastValues.get(key) ?? [null]), value])
        }
      }
      await sleep(this.#world.clock, random.float() * this.#thinkMs)
    }
  }
}

function recordOf(key: string, value: CompactedValue): { key: string; value: string | null } {
  return { key, value: value === null ? null : String(value) }
}
