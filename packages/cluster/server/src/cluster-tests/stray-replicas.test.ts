/** A broker returns with a replica that was reassigned while it was down. */
import { directoryProblems } from '@ottla/platform'
import { expect, it } from 'vitest'
import { metricFamilies } from '../observability/prometheus.ts'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const TOPIC = 'orders'
const PARTITION = { topic: TOPIC, partition: 0 }
const BROKERS = [1, 2, 3]
/** Longer than the longest pause between two checks. */
const CHECK_MS = 70_000

/** Broker 3 leads the partition and broker 1 follows. Both have the record `first`. */
async function start(configs: Record<string, string> = {}) {
  const roles = new Map<number, Roles>([[9, 'controller'], ...BROKERS.map((id): [number, Roles] => [id, 'broker'])])
  const cluster = await SimCluster.format(1, roles, { 'min.insync.replicas': '1', 'log.cleaner.backoff.ms': '300' })
  await cluster.startAll()
  const { clock } = cluster
  const kafka = cluster.client()
  const admin = kafka.admin()
  const producer = kafka.producer({ acks: 1 })
  const registration = () => cluster.node(9).metadataImage.topics.topic(TOPIC)!.partitions.get(0)!
  const send = async (value: string): Promise<void> => {
    await clock.drive(producer.send(TOPIC, { key: 'key', value }))
    await clock.runFor(1000)
  }
  await clock.drive(admin.topics.create({ name: TOPIC, assignments: [[3, 1]], configs }))
  await send('first')
  return {
    cluster,
    clock,
    admin,
    registration,
    send,
    moveTo: async (replicas: number[]): Promise<void> => {
      await clock.drive(admin.replicas.reassign({ ...PARTITION, replicas }))
      await cluster.until(() => registration().replicas.join() === replicas.join())
    },
    restart: async (id = 3): Promise<void> => {
      await clock.drive(cluster.start(id))
      await clock.runFor(CHECK_MS)
    },
    /** Which of the values are in the strays of broker 3. */
    inStrays: (...values: string[]): string[] => {
      const disk = cluster.disk(3)
      const segments = disk.paths().filter((path) => /-stray\/\d+\.log$/.test(path))
      return values.filter((value) => segments.some((path) => disk.peek(path)!.includes(value)))
    },
    strayFiles: () =>
      cluster
        .disk(3)
        .paths()
        .filter((path) => path.includes('-stray')),
  }
}

it.for(['unchanged', 'deleted', 'compacted'])('deletes it if the leader has its records, %s', async (state) => {
  const compacted = { 'cleanup.policy': 'compact', 'segment.ms': '300', 'min.cleanable.dirty.ratio': '0.001' }
  const { cluster, clock, admin, send, moveTo, restart, strayFiles } = await start(
    state === 'compacted' ? compacted : {},
  )
  cluster.kill(3)
  await moveTo([1, 2])
  for (const value of ['second', 'third', 'fourth']) await send(value)
  if (state === 'deleted') await clock.drive(admin.topics.deleteRecords({ ...PARTITION, offset: -1 }))
  await restart()
  expect(strayFiles()).toEqual([])
})

it('keeps it until all replicas are in sync, even if it is assigned to the broker again', async () => {
  const { cluster, clock, moveTo, restart, inStrays } = await start()
  cluster.kill(3)
  await moveTo([1, 2])
  await cluster.stop(2)
  await restart()
  expect(inStrays('first')).toEqual(['first'])
  await moveTo([1, 3])
  await clock.runFor(CHECK_MS)
  expect(inStrays('first')).toEqual([])
})

it('keeps exactly the records that an unclean election has lost, even after retention has passed them', async () => {
  const { cluster, clock, admin, send, moveTo, restart, inStrays } = await start()
  await cluster.stop(1)
  await send('only-here')
  cluster.kill(3)
  await restart(1)
  await clock.drive(admin.replicas.electLeaders('unclean', [PARTITION]))
  await moveTo([1, 2])
  for (const value of ['second', 'third']) await send(value)
  await restart()
  expect(inStrays('first', 'only-here')).toEqual(['only-here'])
  await clock.drive(admin.topics.deleteRecords({ ...PARTITION, offset: -1 }))
  await cluster.stop(3)
  await restart()
  expect(inStrays('first', 'only-here')).toEqual(['only-here'])
})

// So does a log that was written under metadata which has since been rolled back.
it('keeps a log that has the epochs and offsets of the leader, but other records', async () => {
  const { cluster, moveTo, restart, inStrays, strayFiles } = await start()
  await cluster.stop(3)
  await moveTo([1, 2])
  await cluster.stop(2)
  await restart()
  const segment = strayFiles().find((path) => path.endsWith('.log'))!
  await cluster.stop(3)
  cluster.disk(3).flipBit(segment, 8 * 17)
  await restart(2)
  await restart()
  expect(inStrays('first')).toEqual(['first'])
  expect(strayFiles().join()).not.toContain('.moved')
})

it.for(['unknown', 'recreated'])('keeps and reports it if its topic is %s', async (state) => {
  const { cluster, clock, admin, send, restart, inStrays } = await start()
  await send('x'.repeat(500_000))
  cluster.kill(3)
  await clock.drive(admin.topics.delete(TOPIC))
  if (state === 'recreated') await clock.drive(admin.topics.create({ name: TOPIC, assignments: [[1, 2]] }))
  await restart()
  expect(inStrays('first')).toEqual(['first'])
  expect(metricFamilies(cluster.metrics(3)).get('ottla_disk_straybytes')!.points[0]!.value).toBeGreaterThan(500_000)
  const problems = async () => directoryProblems(await clock.drive(admin.cluster.logDirectories()))
  expect(await problems()).toEqual([])
  cluster.disk(3).capacityBytes = 4_000_000
  expect(await problems()).toMatchObject([{ subject: 'broker 3', problem: 'stray logs' }])
})
