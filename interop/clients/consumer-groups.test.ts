// Tests Ottla's consumers with Apache Kafka: groups with both protocols, also together with other clients.

import { join } from 'node:path'
import {
  type AssignorName,
  type Consumer,
  type ConsumerOptions,
  type ConsumerRecord,
  Kafka,
  readRanges,
} from '@ottla/client'
import { afterAll, expect, test } from 'vitest'
import type { Driver } from '../harness/drivers/driver.ts'
import { clients } from '../harness/drivers/index.ts'
import { version } from '../harness/options.ts'
import { type Child, killChild, sleep, startChild, stopChild, until } from '../harness/process.ts'
import { since } from '../harness/since.ts'
import { freshKafka } from '../harness/targets/kafka.ts'

const PARTITIONS = 6
const LIMIT_MS = 40_000
const SESSION_MS = 10_000

const target = await freshKafka(version, {
  'group.share.min.record.lock.duration.ms': '1000',
  'group.consumer.min.session.timeout.ms': '6000',
  'group.consumer.min.heartbeat.interval.ms': '500',
})
const kafka = new Kafka({ brokers: [target.bootstrap], logger: 'error' })

type Assignor = 'range' | 'cooperative-sticky'

/** A member of a group, with any client. */
interface Seat {
  readonly name: string
  status(): Promise<{ readonly assigned: readonly number[]; readonly values: readonly string[] }>
  leave(): Promise<void>
}

function ours(topic: string, options: ConsumerOptions): Seat & { readonly consumer: Consumer } {
  const values: string[] = []
  const consumer = kafka.consumer({
    topics: [topic],
    autoOffsetReset: 'earliest',
    heartbeatIntervalMs: 500,
    ...options,
  })
  const done = consumer.run({ eachRecord: ({ value }) => values.push(String(value)) })
  done.catch(() => {})
  return {
    name: 'ottla',
    consumer,
    status: async () => {
      if (consumer.assignment.length === 0) await Promise.race([done, Promise.resolve()])
      return { assigned: consumer.assignment.map(({ partition }) => partition), values }
    },
    leave: async () => {
      await consumer.close()
      await done
    },
  }
}

async function theirs(client: string, group: string, topic: string, assignor?: Assignor): Promise<Seat> {
  const driver: Driver = clients.find(({ name }) => name === client)!.start(target.bootstrap)
  const member = `${group}-${client}`
  await driver.call('join', {
    member,
    group,
    topic,
    sessionTimeoutMs: SESSION_MS,
    commit: true,
    ...(assignor && { assignor }),
  })
  return {
    name: client,
    status: () => driver.call('status', { member }),
    leave: async () => {
      await driver.call('leave', { member })
      await driver.close()
    },
  }
}

async function balanced(seats: readonly Seat[]): Promise<void> {
  let last = ''
  await until(
    `${seats.map(({ name }) => name).join(', ')} share ${PARTITIONS} partitions`,
    LIMIT_MS,
    async () => {
      const lists = await Promise.all(seats.map(async (seat) => (await seat.status()).assigned))
      last = JSON.stringify(lists)
      const all = lists.flat().sort((a, b) => a - b)
      return all.join() === '0,1,2,3,4,5' && lists.every(({ length }) => length > 0) ? true : undefined
    },
    () => `; last: ${last}`,
  )
}

async function send(topic: string, from: number, count: number): Promise<void> {
  const producer = kafka.producer()
  const numbers = Array.from({ length: count }, (_, i) => from + i)
  await Promise.all(numbers.map((i) => producer.send(topic, { value: `${i}`, partition: i % PARTITIONS })))
  await producer.close()
}

/** Waits until all values are read. With `once`, no value may be read twice. */
async function allSeen(seats: readonly Seat[], count: number, once: boolean): Promise<void> {
  let seen: string[] = []
  await until(
    `${count} records are read`,
    LIMIT_MS,
    async () => {
      seen = (await Promise.all(seats.map(async (seat) => (await seat.status()).values))).flat()
      return new Set(seen).size === count ? true : undefined
    },
    () => `; ${new Set(seen).size} were`,
  )
  if (once && seen.length !== count) throw new Error(`${seen.length - count} records were read twice`)
}

async function createTopic(topic: string): Promise<void> {
  await kafka.admin().topics.create({ name: topic, partitions: PARTITIONS })
}

/** Members join and leave a group. Each record must be read exactly once. */
async function comeAndGo(topic: string, options: ConsumerOptions): Promise<void> {
  await createTopic(topic)
  const group = { ...options, groupId: `${topic}-group` }
  const first = ours(topic, group)
  await send(topic, 0, 600)
  await balanced([first])
  const second = ours(topic, group)
  const third = ours(topic, group)
  await balanced([first, second, third])
  await send(topic, 600, 600)
  await first.leave()
  await balanced([second, third])
  await send(topic, 1200, 600)
  await allSeen([first, second, third], 1800, true)
  await Promise.all([second.leave(), third.leave()])
}

/** Several clients are in the same group. Ottla's consumer joins first, leaves, and joins again as the last one. */
async function together(
  topic: string,
  others: readonly string[],
  options: ConsumerOptions,
  assignor?: Assignor,
): Promise<void> {
  await createTopic(topic)
  const groupId = `${topic}-group`
  const first = ours(topic, { ...options, groupId })
  await balanced([first])
  const guests = await Promise.all(others.map((client) => theirs(client, groupId, topic, assignor)))
  await balanced([first, ...guests])
  await send(topic, 0, 600)
  await first.leave()
  await balanced(guests)
  const second = ours(topic, { ...options, groupId })
  await balanced([...guests, second])
  await send(topic, 600, 600)
  await allSeen([first, ...guests, second], 1200, false)
  await Promise.all([...guests, second].map((seat) => seat.leave()))
}

async function killedBroker(topic: string, groupProtocol: 'consumer' | 'classic'): Promise<void> {
  await createTopic(topic)
  const seats = [0, 1].map(() => ours(topic, { groupId: `${topic}-group`, groupProtocol }))
  await balanced(seats)
  await send(topic, 0, 600)
  await target.crash()
  await send(topic, 600, 600)
  await allSeen(seats, 1200, false)
  await Promise.all(seats.map((seat) => seat.leave()))
}

/** One member is killed, and another is frozen until the group has given its partitions away. */
async function exactlyOnce(topic: string, protocol: 'consumer' | 'classic'): Promise<void> {
  const { configs, deadLetters, offsets } = kafka.admin()
  for (const name of [topic, `${topic}.out`]) await createTopic(name)
  const set = { 'consumer.session.timeout.ms': '6000', 'consumer.heartbeat.interval.ms': '500' }
  if (protocol === 'consumer') await configs.change({ type: 'group', name: topic }, { set })
  const ids = Array.from({ length: 1500 }, (_, id) => id)
  await send(topic, 0, ids.length)
  const members: Child[] = []
  const startMember = async (): Promise<Child> => {
    const member = startChild(process.execPath, [
      join(import.meta.dirname, 'exactly-once-member.ts'),
      target.bootstrap,
      topic,
      protocol,
    ])
    members.push(member)
    await until(
      'a member works',
      LIMIT_MS,
      () => member.output().split('\n').length > 100 || undefined,
      () => member.output(),
    )
    return member
  }
  const idsIn = async (name: string): Promise<number[]> => {
    const found: number[] = []
    const collect = async (records: readonly ConsumerRecord[]): Promise<null> => {
      for (const { value } of records) found.push(Number(value))
      return null
    }
    await readRanges(kafka, await offsets.ranges(name), collect, { isolationLevel: 'read_committed' })
    return found.sort((a, b) => a - b)
  }
  try {
    await killChild(await startMember())
    const zombie = await startMember()
    zombie.process.kill('SIGSTOP')
    await startMember()
    zombie.process.kill('SIGCONT')
    const count = async (): Promise<number> =>
      (await idsIn(`${topic}.out`)).length + (await idsIn(`${topic}.dead`)).length
    await until(
      'all records are committed',
      LIMIT_MS,
      async () => (await sleep(1000).then(count)) >= ids.length || undefined,
    )
    expect(await Promise.all(members.slice(1).map((member) => stopChild(member))), zombie.output()).toEqual([0, 0])
  } finally {
    await Promise.all(members.map(killChild))
  }
  const fails = (id: number): boolean => id === 0 || id % 10 === 9
  expect(await idsIn(`${topic}.out`)).toEqual(ids.filter((id) => !fails(id)))
  expect(await idsIn(`${topic}.dead`)).toEqual(ids.filter(fails))
  expect(await deadLetters.redrive(`${topic}.dead`)).toMatchObject({ redriven: ids.filter(fails).length })
}

async function committedOnly(): Promise<void> {
  await createTopic('tx')
  const producer = kafka.producer({ transactionalId: 'consumer-test' })
  for (let i = 0; i < 10; i++) {
    const transaction = await producer.beginTransaction()
    await transaction.send('tx', { value: `${i}`, partition: 0 })
    if (i % 2 === 0) await transaction.commit()
    else await transaction.abort()
  }
  const read = async (isolationLevel: 'read_committed' | 'read_uncommitted', count: number): Promise<string> => {
    await using consumer = kafka.consumer({ topics: ['tx'], autoOffsetReset: 'earliest', isolationLevel })
    const values: string[] = []
    for await (const { value } of consumer) {
      if (values.push(String(value)) === count) break
    }
    return values.join('')
  }
  const found = [await read('read_committed', 5), await read('read_uncommitted', 10)]
  if (found.join() !== '02468,0123456789') throw new Error(`read unexpected records: ${found.join()}`)
}

/**
 * Three consumers share the records of a topic. Record 7 fails twice and is delivered again. Each other record is
 * delivered once.
 */
async function shared(): Promise<void> {
  await kafka.admin().topics.create({ name: 'jobs', partitions: 2 })
  const configs = { 'share.auto.offset.reset': 'earliest' }
  await kafka.admin().configs.change({ type: 'group', name: 'workers' }, { set: configs })
  const producer = kafka.producer()
  const jobs = Array.from({ length: 300 }, (_, i) => ({ value: `${i}`, partition: i % 2 }))
  await producer.sendBatch('jobs', jobs)
  const seen = new Map<string, number>()
  const by = [0, 0, 0]
  const workers = by.map((_, i) => {
    const consumer = kafka.shareConsumer({ groupId: 'workers', topics: ['jobs'], maxRecords: 10 })
    const done = consumer.run({
      concurrency: 3,
      eachRecord: async ({ value, deliveryCount }) => {
        await new Promise((resolve) => setTimeout(resolve, 5))
        by[i]!++
        seen.set(String(value), deliveryCount)
        if (String(value) === '7' && deliveryCount < 3) throw new Error('not yet')
        return String(value) === '8' ? 'reject' : 'accept'
      },
    })
    return { consumer, done }
  })
  await until('all jobs are done', LIMIT_MS, async () => (seen.size === 300 && seen.get('7') === 3 ? true : undefined))
  await Promise.all(workers.map(({ consumer }) => consumer.close()))
  await Promise.all(workers.map(({ done }) => done))
  const total = by.reduce((sum, count) => sum + count, 0)
  if (total !== 302) throw new Error(`${total} calls instead of 302`)
  if (by.includes(0)) throw new Error(`one consumer got no records: ${by.join()}`)
}

/** Each record takes longer than its lock lasts. Nevertheless another consumer does not get it. */
async function renewed(): Promise<void> {
  await kafka.admin().topics.create({ name: 'slow-jobs', partitions: 1 })
  const configs = { 'share.auto.offset.reset': 'earliest', 'share.record.lock.duration.ms': '1000' }
  await kafka.admin().configs.change({ type: 'group', name: 'slow-workers' }, { set: configs })
  await kafka.producer().sendBatch(
    'slow-jobs',
    ['0', '1', '2'].map((value) => ({ value })),
  )
  const calls: string[] = []
  const workers = ['a', 'b'].map((name) => {
    const consumer = kafka.shareConsumer({ groupId: 'slow-workers', topics: ['slow-jobs'] })
    const done = consumer.run({
      eachRecord: async ({ value, deliveryCount }) => {
        await new Promise((resolve) => setTimeout(resolve, 3000))
        calls.push(`${String(value)}: ${name}, attempt ${deliveryCount}`)
      },
    })
    return { consumer, done }
  })
  await until('all slow jobs are done', LIMIT_MS, async () => (calls.length >= 3 ? true : undefined))
  await Promise.all(workers.map(({ consumer }) => consumer.close()))
  await Promise.all(workers.map(({ done }) => done))
  const once = calls.length === 3 && calls.every((call) => call.endsWith('attempt 1'))
  if (!once) throw new Error(`records were delivered again: ${calls.join('; ')}`)
}

/** A handler replaces its own topic, so its record is acknowledged after the partition has left the session. */
async function resubscribed(): Promise<void> {
  const groupId = 'moving-workers'
  await kafka.admin().topics.create(['old-jobs', 'new-jobs'].map((name) => ({ name, partitions: 1 })))
  const configs = { 'share.auto.offset.reset': 'earliest' }
  await kafka.admin().configs.change({ type: 'group', name: groupId }, { set: configs })
  const producer = kafka.producer()
  await Promise.all([producer.send('old-jobs', { value: 'a' }), producer.send('new-jobs', { value: 'b' })])
  const consumer = kafka.shareConsumer({ groupId, topics: ['old-jobs'] })
  const calls: string[] = []
  const eventually = (read: () => unknown) => expect.poll(read, { timeout: LIMIT_MS })
  const hasMoved = Promise.withResolvers<void>()
  const done = consumer.run({
    concurrency: 2,
    eachRecord: async ({ value, deliveryCount }) => {
      if (calls.push(`${String(value)}${deliveryCount}`) > 1) return hasMoved.resolve()
      await consumer.subscribe(['new-jobs'])
      await hasMoved.promise
    },
  })
  await eventually(() => consumer.metrics()['acknowledgements-send-total']).toBe(2)
  await producer.send('old-jobs', { value: 'c' })
  const fetches = consumer.metrics()['fetch-total']
  await eventually(() => consumer.metrics()['fetch-total']).toBeGreaterThan(fetches + 1)
  await consumer.subscribe([])
  await consumer.subscribe(['old-jobs'])
  await eventually(() => calls).toEqual(['a1', 'b1', 'c1'])
  await consumer.close()
  await done
  expect(consumer.metrics()).toMatchObject({ 'acknowledgements-send-total': 3, 'acknowledgements-error-total': 0 })
}

const classic = (...partitionAssignors: AssignorName[]): ConsumerOptions => ({ partitionAssignors })

afterAll(async () => {
  await kafka.close()
  await target.stop()
})

test('records of aborted transactions are left out', committedOnly)
test(
  'exactly-once with a killed member and a zombie, classic protocol',
  since(2.5, () => exactlyOnce('exact-classic', 'classic')),
)
test(
  'exactly-once with a killed member and a zombie, new protocol',
  since(4, () => exactlyOnce('exact-new', 'consumer')),
)
test('a share group (KIP-932)', since(4.2, shared))
test('a share consumer changes its topics', since(4.2, resubscribed))
test('slow consumers of a share group keep their records (KIP-1222)', since(4.2, renewed))
test(
  'a group with the new protocol (KIP-848)',
  since(4, () => comeAndGo('new', { groupProtocol: 'consumer' })),
)
test('a group with the classic protocol', () => comeAndGo('classic', { groupProtocol: 'classic' }))
test('in a group with Java, librdkafka and KafkaJS, range', () =>
  together('range', ['java-4.4.0', 'confluent-python', 'kafkajs'], classic('range'), 'range'))
test('in a group with Java and librdkafka, cooperative-sticky', () =>
  together('cooperative', ['java-4.4.0', 'confluent-python'], classic('cooperative-sticky'), 'cooperative-sticky'))
test('in a group with KafkaJS', () => together('kafkajs', ['kafkajs'], classic('RoundRobinAssigner')))
test('the new protocol in a group with classic members in Java', () => together('migrating', ['java-4.4.0'], {}))
test(
  'the broker is killed, new protocol',
  since(4, () => killedBroker('killed-new', 'consumer')),
)
test('the broker is killed, classic protocol', () => killedBroker('killed-classic', 'classic'))
