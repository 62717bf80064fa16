// Consumers share the partitions of a topic, and a new one goes on where the last one stopped.
import type { ConsumerOptions } from '@ottla/client'
import { until } from '../../harness/process.ts'
import { expectPartial } from '../admin/stage.ts'
import type { Server, ServerCheck } from './server.ts'

const LIMIT_MS = 40_000
const PARTITIONS = 4

async function group({ kafka }: Server, topic: string, options: ConsumerOptions): Promise<void> {
  const { groups, topics } = kafka.admin()
  await topics.create({ name: topic, partitions: PARTITIONS })
  const seen: string[] = []
  let failure: Error | null = null
  const wait = (what: string, isDone: () => boolean): Promise<true> =>
    until(what, LIMIT_MS, () => {
      if (failure !== null) throw failure
      return isDone() || undefined
    })
  const join = (): { leave(): Promise<void>; share(): number } => {
    const consumer = kafka.consumer({
      topics: [topic],
      groupId: topic,
      autoOffsetReset: 'earliest',
      heartbeatIntervalMs: 300,
      ...options,
    })
    const running = consumer.run({ eachRecord: ({ value }) => seen.push(String(value)) })
    running.catch((error: Error) => {
      failure = error
    })
    return {
      share: () => consumer.assignment.length,
      leave: async () => {
        await consumer.close()
        await running
      },
    }
  }
  const producer = kafka.producer()
  const sent: string[] = []
  const send = async (): Promise<void> => {
    const values = Array.from({ length: 100 }, (_, i) => `${sent.length + i}`)
    sent.push(...values)
    await producer.sendBatch(
      topic,
      values.map((value, i) => ({ value, partition: i % PARTITIONS })),
    )
  }
  const allRead = (): Promise<true> => wait(`${sent.length} records are read`, () => seen.length >= sent.length)

  const first = join()
  await send()
  await allRead()
  const second = join()
  await wait('both have partitions', () => first.share() === 2 && second.share() === 2)
  await send()
  await allRead()
  await first.leave()
  await wait('the second has all partitions', () => second.share() === PARTITIONS)
  await send()
  await allRead()
  await second.leave()
  await send()
  const third = join()
  await allRead()
  await third.leave()
  await producer.close()
  expectPartial(seen.toSorted(), sent.toSorted())
  expectPartial(
    (await groups.lag(topic)).map(({ lag }) => lag),
    [0, 0, 0, 0],
  )
}

async function shareGroup({ kafka }: Server): Promise<void> {
  const { configs, topics } = kafka.admin()
  await topics.create({ name: 'jobs', partitions: 1 })
  await configs.change({ type: 'group', name: 'workers' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  const producer = kafka.producer()
  const jobs = Array.from({ length: 50 }, (_, i) => `${i}`)
  await producer.sendBatch(
    'jobs',
    jobs.map((value) => ({ value })),
  )
  await producer.close()
  const done: string[] = []
  const worker = kafka.shareConsumer({ groupId: 'workers', topics: ['jobs'] })
  const running = worker.run({
    eachRecord: ({ value, deliveryCount }) => {
      if (String(value) === '7' && deliveryCount === 1) throw new Error('not yet')
      done.push(String(value))
    },
  })
  await Promise.race([running, until('all jobs are done', LIMIT_MS, () => done.length === 50 || undefined)])
  await worker.close()
  await running
  expectPartial(done.toSorted(), jobs.toSorted())
}

export const groupChecks: readonly ServerCheck[] = [
  { name: 'a classic group', run: (server) => group(server, 'classic', { groupProtocol: 'classic' }) },
  {
    name: 'a group with the new protocol (KIP-848)',
    since: 4,
    run: (server) => group(server, 'newer', { groupProtocol: 'consumer' }),
  },
  { name: 'a share group (KIP-932)', since: 4.2, run: shareGroup },
]
