/**
 * Clients with transactions. They use Ottla's own client. After a failed transaction, one client starts again with the
 * same transactional id, while its old producer may still be running. The other one aborts and keeps its producer,
 * even if the abort fails too. One consumer reads during the whole run, and another one at the end.
 */
import { sleep } from '@ottla/base'
import type { Kafka, KafkaError, Producer, Transaction } from '@ottla/client'
import type { SimRandom } from '@ottla/io-sim'
import { Admin } from '../client/admin.ts'
import { Client } from '../client/client.ts'
import { ClientProcess } from '../client/client-process.ts'
import type { History, Op } from '../history.ts'
import { type LedgerOp, type TransactionOp, transactionName } from '../transaction-ops.ts'
import type { World } from '../world.ts'
import type { ExtraLoad } from './extra-load.ts'

const TOPIC = 'ledger'
const PARTITIONS = 3
const CLIENTS = 2
const END_MARKER = 'end'
/** Virtual ms after which an open transaction must have been aborted, and its partitions can be read. */
const READ_TIMEOUT_MS = 120_000
/** The longest time by which a commit is late. */
const MAX_COMMIT_DELAY_MS = 2_000
const TRANSACTION_TIMEOUTS_MS = [1_000, 30_000]
/** Shorter than most faults, so that commits and aborts time out. */
const SHORT_CALL_TIMEOUT_MS = 300

export class TransactionsWorkload implements ExtraLoad {
  readonly #world: World
  readonly #history: History
  readonly #thinkMs: number
  /** The result of the consumer that reads throughout the run. */
  #reading: Promise<Op<LedgerOp>> | null = null
  #isFinished = false
  /** The readers wait for these records. A long fault can delay them by minutes after the last transaction. */
  #hasLastRecords = false

  constructor(world: World, history: History, thinkMs: number) {
    this.#world = world
    this.#history = history
    this.#thinkMs = thinkMs
  }

  async prepare(): Promise<void> {
    const client = new Client(this.#world, 'treasurer')
    await new Admin(client, this.#history).createTopic(TOPIC, PARTITIONS)
    client.close()
  }

  /** Runs all clients until `finish` is called. */
  async run(): Promise<void> {
    this.#reading = this.#read('witness')
    await Promise.all(Array.from({ length: CLIENTS }, (_, n) => this.#work(`teller-${n}`, n % 2 === 1)))
  }

  finish(): void {
    this.#isFinished = true
  }

  /** After the last fault: writes a last record to each partition, and reads everything up to it. */
  async readAll(): Promise<void> {
    const kafka = new ClientProcess(this.#world, 'treasurer').kafka
    const producer = kafka.producer()
    for (let partition = 0; partition < PARTITIONS; partition++) {
      await producer.send(TOPIC, { value: END_MARKER, partition })
    }
    this.#hasLastRecords = true
    await kafka.close()
    const [witness, auditor] = [await this.#reading!, await this.#read('auditor')]
    auditor.undelivered = await this.#undelivered()
    for (const op of [witness, auditor]) this.#history.end(op, 'ok')
  }

  /** Waits until all transaction markers are written. Returns the ids that are still in a Prepare state. */
  async #undelivered(): Promise<string[]> {
    const { clock } = this.#world
    const { kafka } = new ClientProcess(this.#world, 'inspector')
    const deadline = clock.monotonic() + READ_TIMEOUT_MS
    for (;;) {
      const left = await kafka.admin().transactions.list({ states: ['PrepareCommit', 'PrepareAbort'] })
      if (left.length > 0 && clock.monotonic() < deadline) {
        await sleep(clock, 500)
        continue
      }
      await kafka.close()
      return left.map(({ transactionalId }) => transactionalId)
    }
  }

  async #work(name: string, keepsProducer: boolean): Promise<void> {
    const random = this.#world.random.fork(name)
    const { kafka } = new ClientProcess(
      this.#world,
      name,
      0,
      keepsProducer ? { callTimeoutMs: SHORT_CALL_TIMEOUT_MS } : {},
    )
    let producer = this.#producer(kafka, name, random)
    for (let number = 1; !this.#isFinished; number++) {
      const partitions = Array.from({ length: PARTITIONS }, (_, index) => index).filter(() => random.chance(0.6))
      const op = this.#history.begin<TransactionOp>(name, { kind: 'transaction', number, partitions, commits: false })
      let transaction: Transaction | null = null
      try {
        transaction = await producer.beginTransaction()
        await this.#transact(transaction, op, random)
        this.#history.end(op, 'ok')
      } catch (error) {
        const { code, message, retriable } = error as KafkaError
        // A late commit has no code. A producer that cannot begin for a permanent reason is fenced.
        const isUsable = code !== undefined && (transaction !== null || retriable)
        if (!keepsProducer || !isUsable) producer = this.#producer(kafka, name, random)
        else if (transaction?.isActive === true) await this.#abortFailed(transaction, op)
        this.#history.end(op, 'unknown', code ?? message)
      }
      await sleep(this.#world.clock, random.float() * this.#thinkMs)
    }
  }

  /** A successful abort promises that nobody sees the transaction, even if its commit was attempted. */
  async #abortFailed(transaction: Transaction, op: Op<TransactionOp>): Promise<void> {
    const [{ status }] = await Promise.allSettled([transaction.abort()])
    if (status === 'fulfilled') op.commits = false
  }

  async #transact(transaction: Transaction, op: Op<TransactionOp>, random: SimRandom): Promise<void> {
    const value = transactionName(op)
    await Promise.all(op.partitions.map((partition) => transaction.send(TOPIC, { value, partition })))
    const offset = { topic: TOPIC, partition: 0, offset: op.number }
    await transaction.sendOffsets({ groupId: op.client }, [offset])
    if (random.chance(0.3)) {
      await transaction.abort()
      return
    }
    op.commits = true
    // The process pauses, and resumes after another one has started with its transactional id.
    const isLate = random.chance(0.1)
    const committed = this.#commit(transaction, isLate ? random.float() * MAX_COMMIT_DELAY_MS : 0)
    if (!isLate) return await committed
    void committed.catch(() => {})
    throw new Error('simulated pause before the commit')
  }

  async #commit(transaction: Transaction, afterMs: number): Promise<void> {
    if (afterMs > 0) await sleep(this.#world.clock, afterMs)
    await transaction.commit()
  }

  /** Reads all partitions up to their last record, and then the committed offsets. The caller ends the operation. */
  async #read(name: string): Promise<Op<LedgerOp>> {
    const read = Array.from({ length: PARTITIONS }, (): string[] => [])
    const offsets = new Map<string, number>()
    const op = this.#history.begin<LedgerOp>(name, { kind: 'ledger', read, offsets, stuck: [], undelivered: [] })
    const { kafka } = new ClientProcess(this.#world, name)
    const consumer = kafka.consumer({ isolationLevel: 'read_committed' })
    consumer.assign(read.map((_, partition) => ({ topic: TOPIC, partition, offset: 'earliest' })))
    const open = new Set(read.keys())
    void this.#stopAfterTimeout(() => consumer.stop())
    for await (const { value, partition } of consumer) {
      if (String(value) === END_MARKER) open.delete(partition)
      else read[partition]!.push(String(value))
      if (open.size === 0) break
    }
    op.stuck = [...open]
    for (let n = 0; n < CLIENTS; n++) {
      const groupId = `teller-${n}`
      const [committed] = await kafka.consumer({ groupId }).committed([{ topic: TOPIC, partition: 0 }])
      offsets.set(groupId, Number(committed?.offset ?? -1))
    }
    await kafka.close()
    return op
  }

  /** Calls `stop` if the reading takes too long after the last records. */
  async #stopAfterTimeout(stop: () => void): Promise<void> {
    while (!this.#hasLastRecords) await sleep(this.#world.clock, 1_000)
    await sleep(this.#world.clock, READ_TIMEOUT_MS)
    stop()
  }

  #producer(kafka: Kafka, transactionalId: string, random: SimRandom): Producer {
    return kafka.producer({ transactionalId, transactionTimeoutMs: random.pick(TRANSACTION_TIMEOUTS_MS) })
  }
}
