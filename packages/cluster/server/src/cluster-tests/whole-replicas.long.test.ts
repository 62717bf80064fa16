/**
 * Crashes of all nodes, lost disks, damage and full disks. A replica with all records leads, and the others heal.
 *
 * @module-tag heavy
 */
import { type Logger, silentLogger, sleep } from '@ottla/base'
import { BrokerLifecycle, DirectoryAssignments } from '@ottla/broker'
import { checkHealth } from '@ottla/platform'
import { describe, expect, it, vi } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const IDS = [1, 2, 3]
const COMBINED: ReadonlyMap<number, Roles> = new Map(IDS.map((id) => [id, 'broker,controller']))
const SEPARATE: ReadonlyMap<number, Roles> = new Map([[9, 'controller'], ...IDS.map((id) => [id, 'broker'] as const)])
const SEGMENT = '/kafka/orders-0/00000000000000000000.log'
const VALUES = Array.from({ length: 20 }, (_, at) => `order ${at}`)

/** A power loss that drops nothing, although a broker that does not flush cannot know that. */
const HARMLESS = { writes: 'all', names: 'all' } as const
const LAST_OFFSET = Buffer.from('000000000000001300', 'hex')

type Disk = ReturnType<SimCluster['disk']>
function deleteFiles(disk: Disk, prefix: string): void {
  for (const path of disk.paths()) {
    if (path.startsWith(prefix)) disk.deleteAtRest(path)
  }
}

/** Broker 1 leads the topic `orders`, which has VALUES in one batch each. */
async function start(properties: Record<string, string> = {}, roles = COMBINED, replicas = IDS) {
  const cluster = await SimCluster.format(1, roles, { 'min.insync.replicas': '2', ...properties })
  const lines: string[] = []
  const logger: Logger = {
    ...silentLogger,
    log: (level, message, fields) => void lines.push(`${level} ${message} ${JSON.stringify(fields)}`),
    child: () => logger,
  }
  cluster.logger = logger
  await cluster.startAll()
  const kafka = cluster.client()
  await cluster.clock.drive(kafka.admin().topics.create({ name: 'orders', assignments: [replicas] }))
  const producer = kafka.producer()
  for (const value of VALUES) await cluster.clock.drive(producer.send('orders', { value }))
  await cluster.clock.drive(producer.close())
  return { cluster, lines }
}

const walFilesOn = (disk: Disk) => disk.paths().filter((path) => path.endsWith('.wal'))
const isWalEmpty = (disk: Disk) => walFilesOn(disk).every((path) => disk.peek(path)!.length === 0)

/** Like `start`, but the segments hold the only copy of the records, and no offset checkpoint mentions them yet. */
async function startWithEmptyWal(roles = COMBINED) {
  const started = await start({ 'replica.high.watermark.checkpoint.interval.ms': '60000' }, roles)
  const { cluster } = started
  await cluster.until(() => IDS.every((id) => isWalEmpty(cluster.disk(id))))
  return started
}

async function read(cluster: SimCluster, count = VALUES.length): Promise<string[]> {
  const values: string[] = []
  const consumer = cluster.client().consumer({ topics: ['orders'], autoOffsetReset: 'earliest' })
  const running = consumer.run({ eachRecord: ({ value }) => void values.push(String(value)) })
  await Promise.race([running, cluster.until(() => values.length >= count)])
  await cluster.clock.drive(consumer.close())
  return values
}

const startEach = (cluster: SimCluster, ids: readonly number[]) =>
  cluster.clock.drive(Promise.all(ids.map((id) => cluster.start(id))))
const write = (cluster: SimCluster) =>
  cluster.clock.drive(cluster.client().producer({ deliveryTimeoutMs: 20_000 }).send('orders', { value: 'later' }))
const keptOn = (cluster: SimCluster, id: number) =>
  cluster
    .disk(id)
    .paths()
    .filter((path) => /-stray\/\d+\.log/.test(path))

/** Waits until all replicas are in the ISR, may lead, and have the same bytes. */
async function healed(cluster: SimCluster): Promise<void> {
  const files = () => IDS.map((id) => cluster.disk(id).peek(SEGMENT))
  const isWrittenBack = (id: number): boolean =>
    cluster.metrics(id).sample({ group: 'ottla', type: 'Wal', name: 'DeferredBytes' })!.value === 0
  await cluster.until(
    () => cluster.isInSync('orders') && IDS.every(isWrittenBack) && files().every((file) => file?.equals(files()[0]!)),
  )
  await cluster.clock.runFor(1000)
  const [topic] = await cluster.clock.drive(cluster.client().admin().topics.describe('orders'))
  expect(topic!.partitions).toMatchObject([{ offline: [] }])
}

describe('after a crash of all nodes', () => {
  const cases = ['fsync', 'os'].flatMap((durability) =>
    ['1', '2'].flatMap((minIsr) => IDS.map((lost) => ({ durability, minIsr, lost }))),
  )
  it.for(cases)('node $lost with an empty disk does not lead ($durability, min ISR $minIsr)', async (given) => {
    const { cluster } = await start({ 'ottla.durability': given.durability, 'min.insync.replicas': given.minIsr })
    for (const id of IDS) cluster.kill(id)
    for (const id of IDS) cluster.disk(id).powerCut(HARMLESS)
    await cluster.replaceDisk(given.lost)
    await cluster.startAll()
    expect(await read(cluster)).toEqual(VALUES)
    await healed(cluster)
  })

  it.for(cases.filter(({ durability }) => durability === 'fsync'))(
    'two nodes serve without node $lost (min ISR $minIsr)',
    async ({ minIsr, lost }) => {
      const { cluster } = await start({ 'min.insync.replicas': minIsr })
      for (const id of IDS) cluster.kill(id)
      for (const id of IDS) cluster.disk(id).powerCut()
      await startEach(
        cluster,
        IDS.filter((id) => id !== lost),
      )
      await write(cluster)
      expect(await read(cluster, 21)).toEqual([...VALUES, 'later'])
    },
  )

  it.for([
    { durability: 'fsync', isTrusted: true },
    { durability: 'os', isTrusted: false },
  ])('a topic that drops flush.messages=1 falls back to durability $durability', async ({ durability, isTrusted }) => {
    const { cluster } = await start({ 'ottla.durability': durability, 'log.flush.interval.messages': '1' })
    const topic = { type: 'topic', name: 'orders' } as const
    await cluster.clock.drive(
      cluster
        .client()
        .admin()
        .configs.change(topic, { set: { 'flush.ms': '60000', 'flush.messages': '1000' } }),
    )
    await cluster.clock.runFor(1000)
    for (const id of IDS) cluster.kill(id)
    for (const id of IDS) cluster.disk(id).powerCut()
    await startEach(cluster, [2, 3])
    await cluster.clock.runFor(15_000)
    expect(cluster.leaderOf('orders') !== -1).toBe(isTrusted)
  })

  const harms: Record<string, (disk: Disk) => void> = {
    'a flipped bit in the last batch': (disk) => disk.flipBit(SEGMENT, 8 * disk.peek(SEGMENT)!.length - 20),
    'a flipped bit in an earlier batch': (disk) => disk.flipBit(SEGMENT, 8 * 70),
    'a deleted partition': (disk) => void disk.removeDir('/kafka/orders-0'),
    'a flipped leader epoch in the last batch': (disk) =>
      disk.flipBit(SEGMENT, 8 * (disk.peek(SEGMENT)!.lastIndexOf(LAST_OFFSET) + 14)),
    'no segment': (disk) => disk.deleteAtRest(SEGMENT),
    'no file': (disk) => deleteFiles(disk, '/kafka/orders-0/'),
    'a flipped base offset in the last batch': (disk) =>
      disk.flipBit(SEGMENT, 8 * (disk.peek(SEGMENT)!.lastIndexOf(LAST_OFFSET) + 6)),
  }
  it.for(Object.keys(harms))('the last leader does not lead with %s', async (harm) => {
    const { cluster } = await startWithEmptyWal()
    for (const id of IDS) cluster.kill(id)
    harms[harm]!(cluster.disk(1))
    await cluster.clock.runFor(10)
    await cluster.startAll()
    expect(await read(cluster)).toEqual(VALUES)
    await healed(cluster)
  })

  const flipInWal = (value: string) => (disk: Disk) => {
    const path = walFilesOn(disk)[0]!
    disk.flipBit(path, 8 * disk.peek(path)!.indexOf(value))
  }
  it.for([
    ['a flipped bit in the last commit', flipInWal('order 19')],
    ['a flipped bit in an earlier commit', flipInWal('order 5')],
    ['no WAL', (disk: Disk) => deleteFiles(disk, '/kafka/ottla.wal/')],
    ['no segment', harms['no segment']!],
  ] as const)('records that were only in the WAL survive a last leader with %s', async ([, harm]) => {
    const { cluster } = await start()
    for (const id of IDS) cluster.kill(id)
    expect(cluster.disk(1).peek(SEGMENT)).toHaveLength(0)
    harm(cluster.disk(1))
    await cluster.startAll()
    expect(await read(cluster)).toEqual(VALUES)
    await healed(cluster)
  })

  /** Erases the last commits without a trace, as a lost write would. */
  function loseWalTail(disk: Disk): void {
    disk.corrupt(walFilesOn(disk)[0]!, (bytes) => bytes.fill(0, bytes.indexOf('order 18')))
  }
  async function crashWithShortLeader(minIsr: string, crashes: readonly number[]) {
    const started = await start({ 'min.insync.replicas': minIsr }, SEPARATE)
    const { cluster } = started
    for (const id of crashes) cluster.kill(id)
    loseWalTail(cluster.disk(1))
    await startEach(cluster, crashes.includes(9) ? [9, 1] : [1])
    return started
  }

  it.for(['1', '2'])('a replica with a short log waits for a second one (min ISR %s)', async (minIsr) => {
    const { cluster } = await crashWithShortLeader(minIsr, [9, ...IDS])
    await cluster.clock.runFor(120_000)
    expect(cluster.leaderOf('orders')).toBe(-1)
    // Neither a clean restart of the broker nor a new controller ends the wait.
    await cluster.stop(1)
    cluster.kill(9)
    await startEach(cluster, [9, 1])
    await startEach(cluster, [3])
    expect(await read(cluster)).toEqual(VALUES)
    await startEach(cluster, [2])
    await healed(cluster)
  })

  it.for(['1', '2'])('a short log loses to replicas that were fenced earlier (min ISR %s)', async (minIsr) => {
    const { cluster } = await start({ 'min.insync.replicas': minIsr }, SEPARATE)
    for (const id of [3, 2]) await cluster.stop(id)
    cluster.kill(1)
    loseWalTail(cluster.disk(1))
    deleteFiles(cluster.disk(1), '/kafka/re')
    cluster.disk(1).truncateAtRest(SEGMENT, 0)
    for (const id of [1, 3]) await startEach(cluster, [id])
    expect(await read(cluster)).toEqual(VALUES)
  })

  it('an unreadable replica that was the last one in sync does not block the others', async () => {
    const { cluster } = await start({ 'min.insync.replicas': '1' }, SEPARATE)
    for (const id of [3, 2, 1]) await cluster.stop(id)
    harms['a flipped bit in an earlier batch']!(cluster.disk(1))
    await startEach(cluster, IDS)
    expect(await read(cluster)).toEqual(VALUES)
    await healed(cluster)
  })

  it('an operator can elect a replica that waits for a second one, and the others keep what it lacks', async () => {
    const { cluster } = await crashWithShortLeader('2', [9, ...IDS])
    const { replicas } = cluster.client().admin()
    await cluster.clock.drive(replicas.electLeaders('unclean', [{ topic: 'orders', partition: 0 }]))
    await startEach(cluster, [2, 3])
    await healed(cluster)
    expect(cluster.disk(2).peek(keptOn(cluster, 2)[0]!)!.includes('order 18')).toBe(true)
  })

  const damageCases = ['segment', 'WAL'].flatMap((file) =>
    ['first', 'last'].flatMap((record) => [0, 1, 2].map((shift) => ({ file, record, shift }))),
  )
  it.for(damageCases)(
    'an intact replica leads if each node has damage in another partition ($record record, $file, shift $shift)',
    async ({ file, record, shift }) => {
      const { cluster } = await start({ 'replica.high.watermark.checkpoint.interval.ms': '600000' })
      const kafka = cluster.client()
      await cluster.clock.drive(kafka.admin().topics.addPartitions('orders', 3))
      const written = [...VALUES]
      const producer = cluster.client().producer()
      for (const partition of [0, 1, 2]) {
        for (const value of [`first of ${partition}`, `last of ${partition}`]) {
          await cluster.clock.drive(producer.send('orders', { partition, value }))
          written.push(value)
        }
      }
      if (file === 'segment') await cluster.until(() => IDS.every((id) => isWalEmpty(cluster.disk(id))))
      for (const id of IDS) cluster.kill(id)
      for (const id of IDS) {
        const disk = cluster.disk(id)
        const value = `${record} of ${(id + shift) % 3}`
        const paths = disk.paths().filter((path) => disk.peek(path)?.includes(value))
        expect(paths).toHaveLength(1)
        disk.flipBit(paths[0]!, 8 * disk.peek(paths[0]!)!.indexOf(value))
      }
      await cluster.startAll()
      expect((await read(cluster, written.length)).sort()).toEqual(written.sort())
      await cluster.until(() => cluster.isInSync('orders'))
    },
  )

  it.for(IDS)('without flushing, the unreadable replica on node %i does not block the election', async (damaged) => {
    const { cluster } = await start({ 'ottla.durability': 'os' })
    for (const id of IDS) cluster.kill(id)
    for (const id of IDS) cluster.disk(id).powerCut(HARMLESS)
    harms['a flipped bit in an earlier batch']!(cluster.disk(damaged))
    await cluster.startAll()
    expect(await read(cluster)).toEqual(VALUES)
  })

  it('two nodes serve without the third, even if they lack the log of another topic', async () => {
    const { cluster } = await start()
    await cluster.clock.drive(
      cluster
        .client()
        .admin()
        .topics.create({ name: 'new', assignments: [IDS] }),
    )
    await cluster.clock.runFor(1000)
    for (const id of IDS) cluster.kill(id)
    for (const id of [2, 3]) void cluster.disk(id).removeDir('/kafka/new-0')
    await cluster.clock.runFor(10)
    await startEach(cluster, [2, 3])
    expect(await read(cluster)).toEqual(VALUES)
  })

  const segmentsOn = (disk: Disk) =>
    disk
      .paths()
      .filter((path) => /orders-0\/\d+\.log$/.test(path))
      .sort()
  it.for([0, 1])('the last leader does not lead without its segment %i, and gets it again', async (at) => {
    const { cluster } = await start({ 'log.roll.ms': '1000' })
    for (const _ of [1, 2]) await cluster.clock.runFor(2000).then(() => write(cluster))
    for (const id of IDS) cluster.kill(id)
    const segments = segmentsOn(cluster.disk(1))
    expect(segments).toHaveLength(3)
    deleteFiles(cluster.disk(1), segments[at]!.replace('.log', ''))
    await cluster.clock.runFor(10)
    await cluster.startAll()
    expect(await read(cluster, 22)).toEqual([...VALUES, 'later', 'later'])
    const bytesOn = (id: number) =>
      Buffer.concat(segmentsOn(cluster.disk(id)).map((path) => cluster.disk(id).peek(path)!))
    await cluster.until(() => cluster.isInSync('orders') && bytesOn(1).equals(bytesOn(2)))
  })

  it('an empty broker does not lead while the others are down, also after it has crashed again', async () => {
    const { cluster } = await start({ 'min.insync.replicas': '2' }, SEPARATE)
    for (const id of [3, 2, 1]) await cluster.stop(id)
    await cluster.replaceDisk(1)
    await startEach(cluster, [1])
    cluster.kill(1)
    await startEach(cluster, [1])
    await cluster.clock.runFor(15_000)
    expect(cluster.node(9).metadataImage.topics.topic('orders')!.partitions.get(0)!.leader).toBe(-1)
    await startEach(cluster, [2])
    expect(await read(cluster)).toEqual(VALUES)
  })

  it.for([
    [2, 3],
    [3, 2],
  ] as const)(
    'if the only in-sync replica has lost its log, the longest other one leads (%i lags)',
    async ([short, long]) => {
      const { cluster } = await start({ 'min.insync.replicas': '1' }, SEPARATE)
      await cluster.stop(short)
      await write(cluster)
      await cluster.stop(long)
      cluster.kill(1)
      deleteFiles(cluster.disk(1), '/kafka/orders-0/')
      await startEach(cluster, [1, short])
      await cluster.clock.runFor(15_000)
      expect(cluster.leaderOf('orders')).toBe(-1)
      // A new controller knows nothing of the earlier reports.
      cluster.kill(9)
      await startEach(cluster, [9, long])
      expect(await read(cluster, 21)).toEqual([...VALUES, 'later'])
    },
  )

  it('a broker logs the offsets that were in the missing log of a sole replica', async () => {
    const { cluster, lines } = await start({ 'min.insync.replicas': '1' }, SEPARATE, [1])
    await cluster.stop(1)
    deleteFiles(cluster.disk(1), '/kafka/orders-0/')
    await startEach(cluster, [1])
    expect(lines).toContainEqual(expect.stringMatching(/^error data loss.*orders-0.*offsets 0-19/))
  })

  it('a missing log is not forgotten if the startup that has recreated it fails before the registration', async () => {
    const { cluster } = await start({}, SEPARATE)
    for (const id of [3, 2, 1]) await cluster.stop(id)
    deleteFiles(cluster.disk(1), '/kafka/orders-0/')
    vi.spyOn(BrokerLifecycle.prototype, 'start').mockImplementationOnce(async () => {
      await sleep(cluster.clock, 1000)
      throw new Error('the registration has timed out')
    })
    await expect(startEach(cluster, [1])).rejects.toThrow('timed out')
    cluster.kill(1)
    await startEach(cluster, [1])
    await startEach(cluster, [2, 3])
    expect(await read(cluster)).toEqual(VALUES)
  })

  it.for(['stop', 'crash'])('a missing log is not forgotten if a %s interrupts its report', async (ending) => {
    const { cluster } = await start({}, SEPARATE)
    for (const id of [3, 2, 1]) await cluster.stop(id)
    deleteFiles(cluster.disk(1), '/kafka/orders-0/')
    // A shutdown closes the reporter before the controller has received the report.
    const { prototype } = DirectoryAssignments
    vi.spyOn(prototype, 'registered').mockImplementationOnce(function (this: DirectoryAssignments) {
      const reporting = this.registered()
      const heartbeats = lifecycle.mock.contexts.at(-1) as BrokerLifecycle
      heartbeats.close()
      this.close()
      return reporting
    })
    const lifecycle = vi.spyOn(BrokerLifecycle.prototype, 'start')
    lifecycle.mockImplementationOnce(async function (this: BrokerLifecycle) {
      await this.start()
      throw new Error('the startup was interrupted')
    })
    await expect(startEach(cluster, [1])).rejects.toThrow('interrupted')
    cluster.kill(1)
    if (ending === 'crash') deleteFiles(cluster.disk(1), '/kafka/.kafka_cleanshutdown')
    await startEach(cluster, [1])
    await startEach(cluster, [2, 3])
    expect(await read(cluster)).toEqual(VALUES)
  })

  it('if all disks are lost, the partition restarts empty', async () => {
    const { cluster } = await start({}, SEPARATE)
    for (const id of IDS) cluster.kill(id)
    for (const id of IDS) await cluster.replaceDisk(id)
    await startEach(cluster, IDS)
    await write(cluster)
    expect(await read(cluster, 1)).toEqual(['later'])
  })
})

it('replicas keep the committed records that an unclean election removes, and say so', async () => {
  const { cluster, lines } = await start({}, SEPARATE)
  for (const id of IDS) await cluster.stop(id)
  const before = cluster.disk(2).peek(SEGMENT)
  await cluster.replaceDisk(1)
  await startEach(cluster, [1])
  await cluster.clock.drive(
    cluster
      .client()
      .admin()
      .replicas.electLeaders('unclean', [{ topic: 'orders', partition: 0 }]),
  )
  await startEach(cluster, [2, 3])
  await healed(cluster)
  expect(keptOn(cluster, 2).map((path) => cluster.disk(2).peek(path))).toEqual([before])
  expect(lines).toContainEqual(expect.stringMatching(/^error the leader does not have committed records.*"to":20/))
})

describe('damage', () => {
  /** After a clean stop, the start does not read this batch. */
  async function damageAtRest(cluster: SimCluster, id: number): Promise<void> {
    await cluster.stop(id)
    cluster.disk(id).flipBit(SEGMENT, 4 * cluster.disk(id).peek(SEGMENT)!.length + 8 * 65)
    await startEach(cluster, [id])
    await cluster.until(() => cluster.isInSync('orders'))
  }
  const SMALL_INDEX = { 'log.index.interval.bytes': '1' }

  it('on a follower is repaired at startup', async () => {
    const { cluster } = await startWithEmptyWal()
    cluster.kill(2)
    cluster.disk(2).flipBit(SEGMENT, 8 * 70)
    await startEach(cluster, [2])
    await healed(cluster)
    expect(keptOn(cluster, 2)).toHaveLength(1)
  })

  it('on the leader never reaches a consumer', async () => {
    const { cluster, lines } = await start({ ...SMALL_INDEX, 'ottla.scrub.bytes.per.second': '0' })
    await damageAtRest(cluster, 1)
    await cluster.clock.drive(cluster.client().admin().replicas.electLeaders('preferred'))
    await cluster.until(() => cluster.leaderOf('orders') === 1)
    expect(await read(cluster)).toEqual(VALUES)
    await healed(cluster)
    expect(lines).toContainEqual(expect.stringMatching(/^error found a corrupt batch on disk.*from offset 10 /))
  })

  async function leaveDamagedLeaderAlone(): Promise<SimCluster> {
    const properties = { ...SMALL_INDEX, 'ottla.scrub.bytes.per.second': '0', 'min.insync.replicas': '1' }
    const { cluster } = await start(properties, SEPARATE, [1, 2])
    await cluster.stop(2)
    await cluster.stop(1)
    cluster.disk(1).flipBit(SEGMENT, 8 * cluster.disk(1).peek(SEGMENT)!.indexOf('order 10'))
    await startEach(cluster, [1])
    return cluster
  }

  it('on a leader that is alone in the ISR does not reach a consumer if its follower returns soon', async () => {
    const cluster = await leaveDamagedLeaderAlone()
    cluster.clock.schedule(5000, () => void cluster.start(2))
    expect(await read(cluster)).toEqual(VALUES)
  })

  it('on a leader whose follower stays away is reported to the consumer and by the health check', async () => {
    const cluster = await leaveDamagedLeaderAlone()
    const kafka = cluster.client()
    const running = kafka.consumer({ topics: ['orders'], autoOffsetReset: 'earliest' }).run(() => {})
    await expect(cluster.clock.drive(running, 300_000)).rejects.toMatchObject({ code: 'CORRUPT_MESSAGE' })
    const problems = await cluster.clock.drive(checkHealth(kafka.engine, kafka.admin()))
    expect(problems).toContainEqual(expect.objectContaining({ subject: 'orders-0', problem: 'damaged replica' }))
  })

  it('is found by the scrub without any consumer, and counted', async () => {
    const { cluster } = await start(SMALL_INDEX)
    await damageAtRest(cluster, 3)
    await healed(cluster)
    const count = (name: string) => cluster.metrics(3).sample({ group: 'ottla', type: 'Repair', name })!.value
    expect(['Started', 'Completed', 'DamagedReplicaCount', 'IncompleteReplicaCount'].map(count)).toEqual([1, 1, 0, 0])
  })

  it('on all replicas leaves one of them as the leader, with its files', async () => {
    const { cluster } = await start(SMALL_INDEX)
    for (const id of IDS) await damageAtRest(cluster, id).then(() => cluster.disk(id).flipBit(SEGMENT, 8 * 70))
    await cluster.clock.runFor(90_000)
    expect(keptOn(cluster, cluster.leaderOf('orders'))).toEqual([])
  })
})

describe('a full disk', () => {
  const fill = (cluster: SimCluster, id: number, freeBytes: number): void => {
    cluster.disk(id).capacityBytes = cluster.disk(id).usedBytes + freeBytes
  }
  it.for([1, 2])('on node %i does not stop writes, and the node comes back when it has space', async (id) => {
    const { cluster } = await startWithEmptyWal()
    fill(cluster, id, 0)
    await write(cluster)
    expect(await read(cluster, 21)).toEqual([...VALUES, 'later'])
    fill(cluster, id, 1e9)
    await healed(cluster)
    expect(keptOn(cluster, id)).toEqual([])
  })

  it('on all brokers does not stop reads', async () => {
    const { cluster } = await startWithEmptyWal(SEPARATE)
    for (const id of IDS) fill(cluster, id, 0)
    await expect(write(cluster)).rejects.toThrow()
    expect(await read(cluster)).toEqual(VALUES)
    for (const id of IDS) fill(cluster, id, 1e9)
    await write(cluster)
    await healed(cluster)
  })
})
