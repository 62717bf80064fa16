/** A small shop that writes and reads all the time, so that every page has something to show. */

import { type Clock, type Logger, sleep } from '@ottla/base'
import { type Admin, type Consumer, type ConsumerRecord, json, type Kafka, partial, string, topic } from '@ottla/client'
import { ledgerTopicOf, redriveTopicOf } from '@ottla/client/dead-letter-headers'
import { ApiError } from '../http/route.ts'
import type { ServiceAddress } from '../service-address.ts'
import { GROUPS, PRODUCTS } from './names.ts'
import { Reviews } from './reviews.ts'
import { shareGroupsUnavailableReason } from './share-support.ts'

interface Order {
  readonly id: string
  readonly customer: string
  readonly status: 'placed' | 'failed'
  readonly items: readonly { readonly product: string; readonly count: number }[]
  readonly total: number
  readonly currency: 'EUR'
}

interface Payment {
  readonly order: string
  readonly amount: number
  readonly method: 'card' | 'invoice'
}

const orders = topic('demo-orders', { key: string(), value: json<Order>() })
const payments = topic('demo-payments', { key: string(), value: json<Payment>() })
const shipments = topic('demo-shipments', { key: string(), value: json<{ readonly order: string }>() })
const DEAD_LETTER_TOPIC = 'demo-payments-dlq'
const PARTITIONS = 6

const CONSUMER_OPTIONS = { autoOffsetReset: 'latest', autoCommitIntervalMs: 1000 } as const

const ORDER_EVERY_MS = 60
/** Billing alternates between slow and fast phases, so it falls behind and catches up. */
const SLOW_BILLING_DELAY_MS = 90
const SLOW_PHASE_MS = 120_000
const FAST_PHASE_MS = 40_000
const FAILURE_RATE = 0.01
const REDRIVE_TOPICS = [ledgerTopicOf(DEAD_LETTER_TOPIC), ...Object.values(GROUPS).map(redriveTopicOf)]
const OWN_TOPICS = [orders.name, payments.name, shipments.name, DEAD_LETTER_TOPIC, ...REDRIVE_TOPICS]
/** The example filter searches for failed orders with a total over 1000. The first order matches it. */
const FAILED_ORDER_INTERVAL = 20
const MACHINE_ORDER_INTERVAL = 7
const MACHINE_PRICE = 1200
/** The printer is slow and often jams, so the share group always has in-flight and redelivered records. */
const PRINT_MS = 400
const PRINTER_JAM_RATE = 0.2

async function takenNames(admin: Admin): Promise<string[]> {
  const [topics, groups] = await Promise.all([admin.topics.list(), admin.groups.list()])
  const ownGroups: readonly string[] = Object.values(GROUPS)
  return [
    ...topics.map(({ name }) => name).filter((name) => OWN_TOPICS.includes(name)),
    ...groups.map(({ groupId }) => groupId).filter((groupId) => ownGroups.includes(groupId)),
  ]
}

export class Shop {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #connect: (clientId: string) => Kafka
  readonly #shutdown = new AbortController()
  readonly #clients: Kafka[] = []
  #reviews: Reviews | null = null
  #orderCount = 0

  private constructor(connect: (clientId: string) => Kafka, clock: Clock, logger: Logger) {
    this.#connect = connect
    this.#clock = clock
    this.#logger = logger
  }

  /** Without a `registry` URL, the shop uses no schemas. */
  static async open(
    connect: (clientId: string) => Kafka,
    clock: Clock,
    logger: Logger,
    registry: ServiceAddress | null,
  ): Promise<Shop> {
    const shop = new Shop(connect, clock, logger)
    const admin = shop.#client('demo-shop').admin()
    const unavailableReason = await shareGroupsUnavailableReason(admin)
    const taken = await takenNames(admin)
    if (taken.length > 0) {
      await shop.#clients[0]!.close()
      const message = `The demo deletes its topics and groups when it stops, but these already exist: ${taken.join(', ')}. If an earlier demo left them behind, delete them first`
      throw new ApiError(409, 'TOPIC_ALREADY_EXISTS', message)
    }
    const names = [orders.name, payments.name, shipments.name].map((name) => ({ name, partitions: PARTITIONS }))
    await admin.topics.create([...names, { name: DEAD_LETTER_TOPIC, partitions: 1 }])
    shop.#sell()
    shop.#bill()
    shop.#ship()
    shop.#analyse()
    if (unavailableReason === null) shop.#label()
    else logger.log('warn', 'console: the demo is running without its share group', { reason: unavailableReason })
    shop.#report()
    if (registry !== null) shop.#review(registry)
    return shop
  }

  /** Stops everything, and deletes the topics, the groups and the schema. */
  async close(): Promise<void> {
    this.#shutdown.abort()
    const withSchema = (await this.#reviews?.remove()) ?? []
    const [first, ...others] = this.#clients
    await Promise.all(others.map((client) => client.close()))
    const admin = first!.admin()
    // Apache Kafka may fail to delete a share group while it still cleans up after the deletion of its topic.
    const groups = await partial(admin.groups.delete(Object.values(GROUPS)))
    const topics = await partial(admin.topics.delete([...OWN_TOPICS, ...withSchema]))
    for (const [name, { code, message }] of [...topics.failed, ...groups.failed]) {
      if (code === 'GROUP_ID_NOT_FOUND' || code === 'UNKNOWN_TOPIC_OR_PARTITION') continue
      this.#logger.log('warn', 'console: failed to delete a demo topic or group', { name, error: message })
    }
    await first!.close()
  }

  #client(id: string): Kafka {
    const client = this.#connect(id)
    this.#clients.push(client)
    return client
  }

  #sell(): void {
    // The first client stays open to delete the topics. A producer must close before that, or it waits for its topic.
    const producer = this.#client('demo-shop').producer({ compression: 'gzip' })
    const sell = async (): Promise<void> => {
      while (!this.#shutdown.signal.aborted) {
        const customer = `customer-${Math.floor(Math.random() * 500)}`
        await producer.send(orders, { key: customer, value: this.#order(customer) })
        await sleep(this.#clock, ORDER_EVERY_MS * 2 * Math.random())
      }
    }
    this.#run(sell())
  }

  #order(customer: string): Order {
    const items = Array.from({ length: 1 + Math.floor(Math.random() * 3) }, () => ({
      product: PRODUCTS[Math.floor(Math.random() * PRODUCTS.length)]!,
      count: 1 + Math.floor(Math.random() * 4),
    }))
    let price = items.reduce((sum, { count }) => sum + count * (5 + Math.random() * 60), 0)
    const number = this.#orderCount++
    if (number % MACHINE_ORDER_INTERVAL === 0) {
      items.push({ product: 'espresso machine', count: 1 })
      price += MACHINE_PRICE
    }
    const status = number % FAILED_ORDER_INTERVAL === 0 ? 'failed' : 'placed'
    return {
      id: `A-${10_000 + number}`,
      customer,
      status,
      items,
      total: Math.round(price * 100) / 100,
      currency: 'EUR',
    }
  }

  #bill(): void {
    const client = this.#client(GROUPS.billing)
    const producer = client.producer()
    const consumer = client.consumer({
      groupId: GROUPS.billing,
      topics: [orders],
      ...CONSUMER_OPTIONS,
      retry: { deadLetterTopic: DEAD_LETTER_TOPIC },
    })
    const eachRecord = async ({ value }: { readonly value: Order | null }): Promise<void> => {
      const isSlow = this.#clock.now() % (SLOW_PHASE_MS + FAST_PHASE_MS) < SLOW_PHASE_MS
      if (isSlow) await sleep(this.#clock, SLOW_BILLING_DELAY_MS)
      if (value?.status === 'failed') return
      if (Math.random() < FAILURE_RATE) throw new Error('the bank refused the card: limit exceeded')
      const method = Math.random() < 0.8 ? 'card' : 'invoice'
      await producer.send(payments, { key: value!.id, value: { order: value!.id, amount: value!.total, method } })
    }
    this.#run(consumer.run({ eachRecord }))
  }

  #ship(): void {
    const client = this.#client('demo-shipping')
    const producer = client.producer()
    const consumer = client.consumer({ groupId: GROUPS.shipping, topics: [payments.name], ...CONSUMER_OPTIONS })
    const eachRecord = async (record: ConsumerRecord): Promise<void> => {
      const order = this.#paidOrder(record)
      if (order !== null) await producer.send(shipments, { key: order, value: { order } })
    }
    this.#run(consumer.run({ eachRecord, concurrency: 8 }))
  }

  /** Anybody may write to the topic. null if the record is not a payment. */
  #paidOrder({ topic: name, partition, offset, value }: ConsumerRecord): string | null {
    try {
      const { order } = JSON.parse(String(value)) as Partial<Payment>
      if (typeof order === 'string') return order
    } catch {
      // Logged below.
    }
    this.#logger.log('warn', 'console: the demo skipped a record that is not a payment', {
      topic: name,
      partition,
      offset,
    })
    return null
  }

  #analyse(): void {
    const consumer: Consumer = this.#client('demo-analytics').consumer({
      groupId: GROUPS.analytics,
      topics: [orders.name, payments.name, shipments.name],
      ...CONSUMER_OPTIONS,
    })
    this.#run(consumer.run({ eachBatch: () => undefined }))
  }

  #label(): void {
    const worker = this.#client(GROUPS.labels).shareConsumer({ groupId: GROUPS.labels, topics: [shipments.name] })
    const eachRecord = async (): Promise<void> => {
      await sleep(this.#clock, PRINT_MS)
      if (Math.random() < PRINTER_JAM_RATE) throw new Error('the printer has jammed')
    }
    this.#run(worker.run({ eachRecord, concurrency: 64 }))
  }

  #report(): void {
    const starts = Array.from({ length: PARTITIONS }, (_, partition) => ({ topic: orders.name, partition, offset: 0 }))
    this.#run(this.#client(GROUPS.reports).admin().groups.commit(GROUPS.reports, starts))
  }

  #review(registry: ServiceAddress): void {
    const client = this.#client('demo-reviews')
    this.#reviews = new Reviews(registry, this.#clock, this.#logger)
    this.#run(this.#reviews.run(client.admin(), client.producer(), this.#shutdown.signal))
  }

  /** Runs a background task, which ends if the cluster stops or its topics are deleted. */
  #run(work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      if (this.#shutdown.signal.aborted) return
      const reason = error instanceof Error ? error.message : String(error)
      this.#logger.log('warn', 'console: a demo task has stopped', { error: reason })
    })
  }
}
