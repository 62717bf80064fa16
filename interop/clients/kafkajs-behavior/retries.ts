import type { Consumer } from '@ottla/client/kafkajs'
import { sleep, until } from '../../harness/process.ts'
import { type Clients, type Scenario, topic } from './scenario.ts'

const RECORD = { topic, messages: [{ partition: 0, value: 'a' }] }

/** Without jitter, `retryTime` is the same in every run. */
function retry(count: number | string, more: object = {}): { retry: object } {
  return { retry: { retries: count, initialRetryTime: 20, multiplier: 2, maxRetryTime: 100, factor: 0, ...more } }
}

function describeError(error: unknown): object {
  const { name, retriable, retryCount, retryTime, type, cause } = error as Record<string, unknown>
  return { name, retriable, retryCount, retryTime, type, cause: (cause as Error | undefined)?.name }
}

function outcomeOf(call: Promise<unknown>): Promise<unknown> {
  return call.then(() => 'resolved', describeError)
}

async function waitUntil(condition: () => boolean): Promise<void> {
  await until(String(condition), 20_000, () => condition() || undefined)
}

/** Lets the clients notice their closed connections, so that the next request is refused and not interrupted. */
async function killBroker({ server }: Clients): Promise<void> {
  await server.broker(1).kill()
  await sleep(200)
}

/** Creates the offsets topic, whose creation would use up the few retries of a consumer. */
async function subscribed(clients: Clients, config: object, options: object): Promise<Consumer> {
  await (await clients.producer()).send(RECORD)
  await (await clients.admin()).fetchOffsets({ groupId: 'billing' })
  const consumer = await clients.consumer(config, options)
  await consumer.subscribe({ topic, fromBeginning: true })
  return consumer
}

/** Resolves at the first CRASH, to the events that led to it. */
function crashOf(consumer: Consumer): Promise<object> {
  const events: string[] = []
  for (const name of ['STOP', 'DISCONNECT'] as const) consumer.on(consumer.events[name], () => events.push(name))
  return new Promise((resolve) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      resolve({ ...payload, error: describeError(payload.error), events: [...events] })
    })
  })
}

function rejectedSend(times: number, config: object, options?: object): Scenario {
  return async (clients) => {
    const producer = await clients.producer(config, options)
    const fault = clients.server.faults.fail('Produce', 'NOT_ENOUGH_REPLICAS', { times })
    const outcome = await outcomeOf(producer.send(RECORD))
    fault.cancel()
    return { outcome, attempts: fault.hits, next: await producer.send(RECORD) }
  }
}

function sendDuringOutage(count: number, record: typeof RECORD): Scenario {
  return async (clients) => {
    const producer = await clients.producer(retry(count))
    await producer.send(RECORD)
    await killBroker(clients)
    return await outcomeOf(producer.send(record))
  }
}

function failingHandler(error: Error, config: object, options: object): Scenario {
  return async (clients) => {
    const consumer = await subscribed(clients, config, options)
    const crash = crashOf(consumer)
    let attempts = 0
    await consumer.run({
      eachMessage: async () => {
        attempts++
        throw error
      },
    })
    return { crash: await crash, attempts }
  }
}

function consumerOutage(restart: boolean): Scenario {
  return async (clients) => {
    const asked: object[] = []
    const restartOnFailure = async (error: Error): Promise<boolean> => {
      asked.push(describeError(error))
      return restart
    }
    const consumer = await subscribed(clients, retry(2), retry(2, { restartOnFailure }))
    const crash = crashOf(consumer)
    const offsets: string[] = []
    const committed = new Promise((resolve) => consumer.on(consumer.events.COMMIT_OFFSETS, resolve))
    await consumer.run({ eachMessage: async ({ message }) => void offsets.push(message.offset) })
    await committed
    let connects = 0
    consumer.on(consumer.events.CONNECT, () => connects++)
    await killBroker(clients)
    await crash
    if (restart) await waitUntil(() => asked.length >= 3)
    return { crash: await crash, asked: asked[0], offsets, connects }
  }
}

/** Compares whether the consumer crashes and restarts. KafkaJS wraps the error differently for each request. */
function failingRequest(...[api, error]: Parameters<Clients['server']['faults']['fail']>): Scenario {
  return async (clients) => {
    const consumer = await subscribed(clients, retry(2), { ...retry(2), heartbeatInterval: 50 })
    const restarts: boolean[] = []
    consumer.on(consumer.events.CRASH, ({ payload }) => restarts.push(payload.restart))
    const fault = clients.server.faults.fail(api, error, { times: Infinity })
    void consumer.run({ eachMessage: async () => {} })
    await waitUntil(() => restarts.length > 0)
    fault.cancel()
    return restarts[0]
  }
}

const noRestart = { restartOnFailure: async (): Promise<boolean> => false }

export const retries: Readonly<Record<string, Scenario>> = {
  'a rejected send without retries': rejectedSend(99, retry(0)),
  'a send that succeeds with its last retry': rejectedSend(2, retry(2)),
  "a send that exhausts the producer's retries": rejectedSend(99, retry(1), retry('3')),
  'an idempotent send that exhausts its retries': rejectedSend(99, retry(2), { idempotent: true }),
  'a lost response causes no duplicate without retries': async (clients) => {
    const producer = await clients.producer(retry(0))
    clients.server.faults.loseResponse('Produce')
    const outcome = await outcomeOf(producer.send(RECORD))
    return { outcome, next: await producer.send(RECORD) }
  },
  'a send during an outage without retries': sendDuringOutage(0, RECORD),
  'a send during an outage': sendDuringOutage(2, RECORD),
  'a send to a new topic during an outage': sendDuringOutage(2, { ...RECORD, topic: 'invoices' }),
  'admin calls during an outage': async (clients) => {
    const admin = await clients.admin(retry(1))
    await admin.fetchTopicOffsets(topic)
    await killBroker(clients)
    return [
      await outcomeOf(admin.fetchTopicOffsets(topic)),
      await outcomeOf(admin.listTopics()),
      await outcomeOf(admin.describeGroups(['billing'])),
      await outcomeOf(admin.createTopics({ topics: [{ topic: 'invoices' }] })),
    ]
  },
  'connect during an outage': async (clients) => {
    await killBroker(clients)
    return await outcomeOf(clients.producer(retry(2)))
  },
  'an outage crashes the consumer': consumerOutage(false),
  'the consumer keeps restarting during an outage': consumerOutage(true),
  'run during an outage': async (clients) => {
    const consumer = await subscribed(clients, retry(1), retry(1, noRestart))
    const crash = crashOf(consumer)
    await killBroker(clients)
    return [await outcomeOf(consumer.run({ eachMessage: async () => {} })), await crash]
  },
  'a failing `brokers` function during an outage': async (clients) => {
    const { server } = clients
    const brokers = async (): Promise<string[]> =>
      server.broker(1).isRunning ? server.brokers : await Promise.reject(new Error('discovery failed'))
    const consumer = await subscribed(clients, { ...retry(1), brokers }, retry(1))
    const restarts: boolean[] = []
    consumer.on(consumer.events.CRASH, ({ payload }) => restarts.push(payload.restart))
    await consumer.run({ eachMessage: async () => {} })
    await killBroker(clients)
    await waitUntil(() => restarts.length >= 2)
    return restarts.slice(0, 2)
  },
  'a denied fetch': failingRequest('Fetch', 'TOPIC_AUTHORIZATION_FAILED'),
  'a denied join': failingRequest('JoinGroup', 'GROUP_AUTHORIZATION_FAILED'),
  'a denied commit': failingRequest('OffsetCommit', 'GROUP_AUTHORIZATION_FAILED'),
  'a denied heartbeat': failingRequest('Heartbeat', 'GROUP_AUTHORIZATION_FAILED'),
  'a partition that stays unreadable': failingRequest('Fetch', 'KAFKA_STORAGE_ERROR'),
  'a coordinator that stays unavailable': failingRequest('Heartbeat', 'COORDINATOR_NOT_AVAILABLE'),
  'a failing handler': failingHandler(new Error('failed'), {}, retry(2)),
  'a handler with a bug': failingHandler(new TypeError('failed'), {}, retry(2)),
  'a permanent error with a retriable cause': failingHandler(
    new TypeError('failed', { cause: Object.assign(new Error('cause'), { retriable: true }) }),
    {},
    retry(2),
  ),
  "a consumer inherits the client's restartOnFailure, but not its retries": failingHandler(
    new Error('failed'),
    retry(1, noRestart),
    {},
  ),
  'a failing restartOnFailure': failingHandler(
    new Error('failed'),
    {},
    retry(0, { restartOnFailure: () => Promise.reject(new Error('failed')) }),
  ),
}
