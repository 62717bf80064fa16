/** @module-tag heavy */
import { type Logger } from '@ottla/base'
import {
  fetchBalancerStatus,
  fetchLayout,
  type MoveProgress,
  planMoves,
  runMoves,
  setThrottle,
} from '@ottla/client/moves'
import { ConfigResourceType, isReassigning } from '@ottla/metadata'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { reassign } from '../balancer/controller-link.ts'
import { loadOptionalParts } from '../roles/on-demand.ts'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const THROTTLE = 'ottla.balancer.throttle.bytes.per.second'
const MODE = 'ottla.balancer.mode'
const PARTITION_BYTES = 200_000
const EVEN = [
  [1, 2],
  [2, 3],
  [3, 4],
  [4, 1],
]
const WITHOUT_4 = [
  [1, 2],
  [2, 3],
  [3, 1],
  [2, 1],
]

beforeAll(loadOptionalParts)

/** Brokers 1 to 4, three separate controllers, and the topic `t`. The balancer is still off. */
async function setUp(assignments: number[][], racks = '') {
  const roles = new Map<number, Roles>([1, 2, 3, 4, 11, 12, 13].map((id) => [id, id > 10 ? 'controller' : 'broker']))
  const properties = {
    'ottla.balancer.interval.ms': '1000',
    'ottla.balancer.dead.broker.timeout.ms': '30000',
    'replica.fetch.max.bytes': '5000',
  }
  const cluster = await SimCluster.format(1, roles, properties)
  for (const [index, rack] of racks.split('').entries()) {
    cluster.properties.set(index + 1, { ...properties, 'broker.rack': rack })
  }
  const lines: string[] = []
  const logger: Logger = {
    enabled: () => true,
    child: () => logger,
    log: (level, message, fields) => void lines.push(`${level} ${message} ${Object.values(fields ?? {}).join(' ')}`),
  }
  cluster.logger = logger
  await cluster.startAll()
  const { clock } = cluster
  const kafka = cluster.client()
  const admin = kafka.admin()
  const producer = kafka.producer({ compression: 'none' })
  const write = (partitions: number[], bytes: number) =>
    clock.drive(
      producer.sendBatch(
        't',
        partitions.map((partition) => ({ partition, value: Buffer.alloc(bytes) })),
      ),
    )
  await clock.drive(admin.topics.create({ name: 't', assignments }))
  for (let batch = 0; batch < 40; batch++) await write([...assignments.keys()], PARTITION_BYTES / 40)
  const image = () => cluster.node(2).metadataImage
  const partitions = () => [...image().topics.topic('t')!.partitions.values()]
  const status = async () => (await clock.drive(fetchBalancerStatus(admin)))!
  return {
    cluster,
    clock,
    admin,
    lines,
    write,
    image,
    partitions,
    status,
    configure: (set: Record<string, string>) =>
      clock.drive(admin.configs.change({ type: 'broker', name: '' }, { set })),
    counts: () => [1, 2, 3, 4].map((id) => partitions().filter(({ replicas }) => replicas.includes(id)).length),
    isMoving: () => partitions().some(isReassigning),
    throttles: () =>
      Object.fromEntries([
        ...image().configs.of(ConfigResourceType.BROKER, ''),
        ...image().configs.of(ConfigResourceType.TOPIC, 't'),
      ]),
    listedMoves: () => image().configs.of(ConfigResourceType.BROKER, '').get('ottla.balancer.moves'),
  }
}

type Context = Awaited<ReturnType<typeof setUp>>

describe('the balancer', () => {
  it('is off by default, previews while paused, and then fills an empty broker', async () => {
    const { cluster, clock, configure, status, counts, partitions, lines, listedMoves } = await setUp(WITHOUT_4)
    await clock.runFor(10_000)
    expect(await status()).toMatchObject({ state: 'off' })
    await configure({ [MODE]: 'paused' })
    await clock.runFor(10_000)
    const preview = await status()
    expect(preview).toMatchObject({ state: 'paused', detail: 'would be evening out the load', runningMoves: 0 })
    expect(counts()).toEqual([3, 3, 2, 0])
    await configure({ [MODE]: 'on' })
    const reconfigure = vi.spyOn(cluster.node(2).broker.replicas.logs, 'updateConfig')
    await clock.runFor(1000)
    reconfigure.mockClear()
    await clock.runFor(15_000)
    expect(counts()).toEqual([2, 2, 2, 2])
    for (const { partition, target } of preview.moves) {
      expect(partitions()[partition]).toMatchObject({ replicas: target, leader: target[0] })
    }
    expect(await status()).toMatchObject({ state: 'balanced', problems: [] })
    expect(listedMoves()).toBeUndefined()
    expect(reconfigure).not.toHaveBeenCalled()
    expect(lines).toContainEqual(expect.stringContaining('info planned moves evening out the load'))
    const metrics = [...cluster.metrics(1).samples()].filter(({ id }) => id.type === 'balancer')
    expect(metrics.find(({ id }) => id.name === 'active')).toMatchObject({ value: 1 })
  })

  it('fills a new broker with hundreds of partitions, given only the mode', async () => {
    const roles = new Map<number, Roles>().set(1, 'broker,controller').set(2, 'broker').set(3, 'broker')
    const cluster = await SimCluster.format(1, roles, { [MODE]: 'on' })
    await cluster.startAll()
    const { clock } = cluster
    const admin = cluster.client().admin()
    await clock.drive(admin.topics.create({ name: 't', partitions: 400, replicationFactor: 3 }))
    await cluster.add(4, 'broker')
    cluster.properties.set(4, { [MODE]: 'on' })
    await clock.drive(cluster.start(4))
    await clock.runFor(300_000)
    const { partitions } = await clock.drive(fetchLayout(admin))
    expect(partitions.filter(({ isr }) => isr.includes(4)).length).toBeGreaterThan(270)
    expect(partitions.filter(({ leader }) => leader === 4).length).toBeGreaterThan(90)
    expect(await clock.drive(fetchBalancerStatus(admin))).toMatchObject({ state: 'balanced' })
  })

  it('keeps a move throttled while the controller and the balancer fail over', async () => {
    const { cluster, clock, configure, status, isMoving, listedMoves } = await setUp(WITHOUT_4)
    await configure({ [MODE]: 'on', [THROTTLE]: '5000' })
    await cluster.until(isMoving)
    cluster.kill(cluster.activeController!)
    cluster.kill(1)
    await clock.runFor(20_000)
    const resumed = await status()
    expect(resumed.brokerId).toBe(2)
    expect(resumed.moves[0]).toMatchObject({ reason: 'resumed' })
    await configure({ [THROTTLE]: '50000000' })
    await cluster.until(() => !isMoving() && listedMoves() === undefined)
  })

  it('waits for a broker to return, then replaces it, and reports what it cannot restore', async () => {
    const { cluster, clock, configure, status, counts, partitions, lines } = await setUp([
      ...EVEN,
      [1, 2],
      [3, 4],
      [2, 1],
      [4, 3],
    ])
    await configure({ [MODE]: 'on' })
    cluster.kill(3)
    cluster.kill(4)
    await clock.runFor(25_000)
    expect(await status()).toMatchObject({ state: 'waiting', detail: expect.stringContaining('is down') as string })
    expect(counts()).toEqual([4, 4, 4, 4])
    await clock.runFor(30_000)
    expect(partitions().filter(({ isr }) => isr.length === 2)).toHaveLength(5)
    expect(await status()).toMatchObject({
      state: 'blocked',
      problems: [expect.stringMatching(/is offline.*and 2 more/)],
    })
    expect(lines.filter((line) => /^warn cannot fully.*offline/.test(line))).toHaveLength(1)
  })

  it('restores as many replicas as the surviving brokers allow', async () => {
    const { cluster, clock, configure, status, partitions } = await setUp([
      [1, 3, 4],
      [1, 2, 3],
    ])
    await configure({ [MODE]: 'on' })
    cluster.kill(3)
    cluster.kill(4)
    await clock.runFor(55_000)
    const repaired = partitions()
    expect(repaired.map(({ isr, replicas }) => `${isr.length} of ${replicas.length}`)).toEqual(['2 of 3', '2 of 3'])
    await clock.runFor(10_000)
    expect(partitions()).toEqual(repaired)
    expect(await status()).toMatchObject({ state: 'blocked', problems: [expect.stringContaining('needs 3 brokers')] })
  })

  it('relieves a filling disk', async () => {
    const { cluster, clock, configure, counts, lines } = await setUp(EVEN)
    cluster.disk(3).capacityBytes = Math.round(cluster.disk(3).usedBytes / 0.85)
    await configure({ [MODE]: 'on' })
    await clock.runFor(8000)
    expect(counts()[2]).toBeLessThan(2)
    expect(lines).toContainEqual(expect.stringContaining('relieving log directory /kafka of broker 3'))
  })

  describe('with a full log directory beside an empty one', () => {
    /** Another program fills `/second` on broker 4, which holds the last partition. */
    async function fillDirectory(assignments: number[][], beforeFilling?: (context: Context) => Promise<void>) {
      const context = await setUp(assignments)
      const { cluster, clock, write } = context
      const partition = assignments.length - 1
      await cluster.addLogDir(4, '/second')
      const { logs } = cluster.node(4).broker.replicas
      await clock.runFor(2000)
      logs.place({ topic: 't', partition }, logs.dirs[1]!)
      await clock.runFor(5000)
      await beforeFilling?.(context)
      const space = vi
        .spyOn(cluster.disk(4).mount(), 'space')
        .mockImplementation(async (path) =>
          path.startsWith('/second') ? { totalBytes: 1e8, freeBytes: 0 } : { totalBytes: 1e10, freeBytes: 9e9 },
        )
      await clock.runFor(2000)
      await write([partition], 100)
      await clock.runFor(2000)
      return { ...context, freeSpace: () => space.mockRestore() }
    }
    const named = expect.stringContaining('log directory /second of broker 4') as string

    it('creates new replicas in the other directory', async () => {
      const { cluster, clock, admin } = await fillDirectory(EVEN)
      await clock.drive(admin.topics.create({ name: 'new', assignments: [[4], [4], [4]] }))
      await clock.runFor(1000)
      const { logs } = cluster.node(4).broker.replicas
      expect([0, 1, 2].map((partition) => logs.dirOf('new', partition)?.path)).toEqual(['/kafka', '/kafka', '/kafka'])
    })

    it('replaces the replicas that have left the ISR, and then rests', async () => {
      const { clock, configure, partitions } = await fillDirectory(EVEN)
      expect(partitions()[3]!.isr).toEqual([1])
      await configure({ [MODE]: 'on' })
      await clock.runFor(20_000)
      const relieved = partitions()
      expect(relieved.map(({ isr }) => isr.length)).toEqual([2, 2, 2, 2])
      await clock.runFor(20_000)
      expect(partitions()).toEqual(relieved)
    })

    it('is blocked, and names the directory, if no other broker can take them', async () => {
      const { clock, configure, status, freeSpace } = await fillDirectory([[1, 2, 3, 4]])
      await configure({ [MODE]: 'on' })
      await clock.runFor(5000)
      expect(await status()).toMatchObject({ state: 'blocked', problems: expect.arrayContaining([named]) as string[] })
      freeSpace()
      await clock.runFor(15_000)
      expect(await status()).toMatchObject({ state: 'balanced', problems: [] })
    })

    it('names the directory while it waits for a broker', async () => {
      const { cluster, clock, configure, status } = await fillDirectory(EVEN)
      await cluster.stop(3)
      await configure({ [MODE]: 'on' })
      await clock.runFor(5000)
      expect(await status()).toMatchObject({ state: 'blocked', problems: [named] })
    })

    it('names the directory when a move stalls there', async () => {
      const { clock, status } = await fillDirectory([[1, 2, 3]], async ({ cluster, configure, isMoving }) => {
        await configure({ [MODE]: 'on', [THROTTLE]: '1000', 'ottla.balancer.dead.broker.timeout.ms': '1000' })
        await cluster.stop(3)
        await cluster.until(isMoving)
        await cluster.clock.runFor(1000)
      })
      await clock.runFor(15_000)
      const { state, problems } = await status()
      expect([state, problems.find((problem) => problem.includes('not catching up'))]).toEqual(['blocked', named])
    })
  })

  it('separates replicas that share a rack', async () => {
    const { clock, configure, partitions } = await setUp(EVEN, 'aabb')
    await configure({ [MODE]: 'on' })
    await clock.runFor(15_000)
    expect(partitions().map(({ replicas }) => replicas.filter((id) => id <= 2).length)).toEqual([1, 1, 1, 1])
  })

  it('separates two hot partitions, and leaves them there when the traffic stops', async () => {
    const { clock, configure, partitions, write } = await setUp([...EVEN, ...EVEN])
    await configure({ [MODE]: 'on' })
    for (let second = 0; second < 20; second++) {
      await write([0, 4], 200_000)
      await clock.runFor(1000)
    }
    const placed = partitions()
    expect(placed[0]!.leader).not.toBe(placed[4]!.leader)
    await clock.runFor(60_000)
    expect(partitions()).toEqual(placed)
  })

  it.each([
    ['excluded', { 'ottla.balancer.excluded.topics': 'other, t*' }],
    ['unwritable during a move', { 'min.insync.replicas': '3' }],
  ])('leaves a topic alone that is %s', async (_, settings) => {
    const { clock, configure, counts } = await setUp(WITHOUT_4)
    await configure({ [MODE]: 'on', ...settings })
    await clock.runFor(15_000)
    expect(counts()).toEqual([3, 3, 2, 0])
  })

  it("waits for an operator's reassignment, and keeps the operator's throttle", async () => {
    const { clock, admin, configure, status, counts, image } = await setUp(WITHOUT_4)
    await clock.drive(
      admin.configs.change({ type: 'topic', name: 't' }, { set: { 'follower.replication.throttled.replicas': '0:3' } }),
    )
    await configure({ [MODE]: 'on', 'follower.replication.throttled.rate': '10000' })
    await clock.drive(admin.replicas.reassign({ topic: 't', partition: 0, replicas: [1, 3] }))
    await clock.runFor(12_000)
    expect(await status()).toMatchObject({ detail: 'an operator is reassigning partitions' })
    expect(counts()[3]).toBe(0)
    await clock.runFor(40_000)
    expect(counts()).toEqual([2, 2, 2, 2])
    expect([...image().configs.of(ConfigResourceType.TOPIC, 't').values()]).toEqual(['0:3'])
  })

  it("reports an operator's reassignment that is stuck", async () => {
    const { cluster, clock, admin, configure, status } = await setUp(WITHOUT_4)
    await cluster.stop(4)
    await clock.drive(admin.replicas.reassign({ topic: 't', partition: 0, replicas: [1, 4] }))
    await configure({ [MODE]: 'on' })
    await clock.runFor(12_000)
    expect(await status()).toMatchObject({
      state: 'blocked',
      problems: [expect.stringContaining("an operator's reassignment of t-0")],
    })
    await clock.drive(admin.replicas.reassign({ topic: 't', partition: 0, replicas: null }))
    await clock.runFor(5000)
    expect(await status()).toMatchObject({ state: 'balanced', problems: [] })
  })

  it("stays blocked while an operator's reassignment keeps a dead replica, and replaces it afterwards", async () => {
    const { cluster, clock, admin, configure, status, partitions } = await setUp([[1, 4]])
    const [placed] = (await clock.drive(fetchLayout(admin))).partitions
    const submit = () => clock.drive(admin.replicas.reassign({ topic: 't', partition: 0, replicas: [2, 4] }))
    await clock.drive(setThrottle(admin, [{ ...placed!, target: [2, 4] }], 700))
    await submit()
    await cluster.stop(4)
    await configure({ [MODE]: 'on', 'ottla.balancer.dead.broker.timeout.ms': '1000' })
    await clock.runFor(5000)
    const states = new Set<string>()
    for (let second = 0; second < 20; second++) {
      if (second === 10) await submit()
      await clock.runFor(1000)
      states.add((await status()).state)
    }
    expect([...states]).toEqual(['blocked'])
    expect((await status()).problems).toContainEqual(expect.stringContaining('t-0 keeps a dead replica'))
    await clock.drive(setThrottle(admin, [], 1e6))
    await clock.runFor(10_000)
    expect(partitions()[0]!.isr).toHaveLength(2)
  })

  it.for(['keeps running', 'restarts'])(
    'replaces the replicas of a failed log directory whose broker %s',
    async (fate) => {
      const { cluster, clock, admin, configure, status, partitions } = await setUp(EVEN)
      await cluster.addLogDir(4, '/second')
      await clock.drive(admin.replicas.moveToDirectory(4, '/second', [{ topic: 't', partition: 2 }]))
      await clock.runFor(5000)
      cluster.disk(4).faults.add({ operation: ['open', 'sync'], path: /^\/second/, code: 'EIO', times: Infinity })
      await cluster.until(() => !partitions()[2]!.isr.includes(4))
      if (fate === 'restarts') {
        cluster.kill(4)
        await clock.drive(cluster.start(4))
      }
      await configure({ [MODE]: 'on' })
      const onBroker4 = () => partitions().map(({ replicas }) => replicas.includes(4))
      await clock.runFor(20_000)
      expect(onBroker4()).toEqual([false, false, true, true])
      await clock.runFor(25_000)
      expect(onBroker4()).toEqual([false, false, false, true])
      expect(partitions()[2]!.isr).toHaveLength(2)
      const { state, problems } = await status()
      expect([state, problems[0]]).toEqual(['blocked', expect.stringContaining('broker 4 has a failed log directory')])
    },
  )

  it('hands a move over to an operator, and cancels the others when it is turned off', async () => {
    const { cluster, clock, admin, configure, status, counts, isMoving, listedMoves } = await setUp(WITHOUT_4)
    await configure({ [MODE]: 'on', [THROTTLE]: '1000' })
    await cluster.until(isMoving)
    await clock.runFor(1500)
    const { partition, target } = (await status()).moves[0]!
    await clock.drive(admin.replicas.reassign({ topic: 't', partition, replicas: target }))
    await configure({ [MODE]: 'off' })
    await clock.runFor(5000)
    expect([isMoving(), counts()[3], listedMoves()]).toEqual([false, 1, undefined])
  })

  it('reports moves that stall, and cancels them once their destination is dead', async () => {
    const { cluster, clock, configure, status, counts, isMoving } = await setUp(WITHOUT_4)
    await configure({ [MODE]: 'on', [THROTTLE]: '1000' })
    await cluster.until(isMoving)
    cluster.kill(4)
    await clock.runFor(20_000)
    expect(await status()).toMatchObject({ state: 'blocked', problems: [expect.stringContaining('not catching up')] })
    await clock.runFor(25_000)
    expect(counts()[3]).toBe(0)
  })

  it('is fenced by the controller', async () => {
    const { cluster, clock, admin, configure, image, partitions } = await setUp(EVEN)
    const attempt = async (overrides: object) => {
      const change = {
        topic: 't',
        partition: 0,
        topicId: image().topics.topic('t')!.id,
        partitionEpoch: partitions()[0]!.partitionEpoch,
        target: [1, 3],
      }
      return (await clock.drive(reassign(cluster.node(2).broker, [{ ...change, ...overrides }]))).rejected.get('t-0')
    }
    expect(await attempt({ partitionEpoch: -1 })).toContain('has changed')
    expect(await attempt({ topicId: cluster.clusterId })).toContain('has changed')
    expect(await attempt({ target: [1] })).toContain('replication factor')
    await configure({ [MODE]: 'paused' })
    expect(await attempt({})).toBe('The balancer is paused.')
    await cluster.stop(4)
    await clock.drive(admin.replicas.reassign({ topic: 't', partition: 0, replicas: [1, 4] }))
    await clock.runFor(1000)
    expect(await attempt({ target: null })).toContain('An operator')
  })

  it('rejects invalid settings', async () => {
    const { configure } = await setUp(EVEN)
    await expect(configure({ [MODE]: 'true' })).rejects.toThrow('choose one of on, paused, off')
    await expect(configure({ [THROTTLE]: '0' })).rejects.toThrow('expected an integer from 1000')
    await expect(configure({ 'ottla.balancer.moves': 'a:1' })).rejects.toThrow('Cannot update')
  })
})

it('reports a growing lag while a drain is throttled below the write rate', async () => {
  const { clock, admin, write, counts } = await setUp(EVEN)
  const { moves } = planMoves(await clock.drive(fetchLayout(admin)), { drain: [4] })
  const reports: MoveProgress[] = []
  const running = runMoves(admin, moves, {
    bytesPerSecond: 5000,
    clock,
    signal: new AbortController().signal,
    progress: (report) => reports.push(report),
  })
  for (let tick = 0; tick < 80; tick++) {
    await write([2, 3], 5000)
    await clock.runFor(500)
  }
  expect(reports.at(-1)!.remainingMs).toBe(Infinity)
  expect(reports.at(-1)!.remainingBytes).toBeGreaterThan(3 * PARTITION_BYTES)
  await clock.runFor(35_000)
  const { remainingMs } = reports.at(-1)!
  const startMs = clock.monotonic()
  await clock.drive(running, 600_000)
  expect((clock.monotonic() - startMs) / remainingMs!).toBeCloseTo(1, 0)
  expect(counts()[3]).toBe(0)
})

describe.for(['leader', 'follower'])('a low replication throttle on the %s', (side) => {
  async function throttle(replicas: number[]) {
    const context = await setUp([replicas])
    const { clock, admin, configure } = context
    await clock.drive(admin.topics.addPartitions('t', 2))
    await clock.drive(admin.replicas.reassign({ topic: 't', partition: 1, replicas }))
    await clock.runFor(3000)
    await clock.drive(admin.replicas.electLeaders('preferred', [{ topic: 't', partition: 1 }]))
    const set = { [`${side}.replication.throttled.replicas`]: '*' }
    await clock.drive(admin.configs.change({ type: 'topic', name: 't' }, { set }))
    await configure({ [`${side}.replication.throttled.rate`]: '1000' })
    return context
  }

  /** Writes to t-1 for a while, and returns the longest latency in virtual ms. */
  async function slowestWrite({ clock, write }: Context): Promise<number> {
    let slowestMs = 0
    for (let count = 0; count < 150; count++) {
      const startMs = clock.monotonic()
      await write([1], 10)
      slowestMs = Math.max(slowestMs, clock.monotonic() - startMs)
      await clock.runFor(100)
    }
    return slowestMs
  }

  it('does not delay writes to a small partition that moves beside a large one', async () => {
    const context = await throttle([1, 2])
    const { cluster, clock, admin, partitions, write } = context
    // The other replicas commit further records while this one stores a response.
    cluster.disk(3).faults.add({ operation: 'write', path: /t-\d\/\d+\.log$|\.wal/, delayMs: 150, times: Infinity })
    await write([1], 2000)
    await clock.drive(
      admin.replicas.reassign([0, 1].map((partition) => ({ topic: 't', partition, replicas: [1, 2, 3] }))),
    )
    expect(await slowestWrite(context)).toBeLessThan(1000)
    expect(partitions().map(({ isr }) => isr.includes(3))).toEqual([false, true])
  })

  it('does not delay writes while a restarted follower catches up', async () => {
    const context = await throttle([1, 2, 3])
    const { cluster, clock, partitions, write } = context
    await write([1], 10)
    await cluster.stop(3)
    for (let count = 0; count < 20; count++) await write([1], 4000)
    await clock.drive(cluster.start(3))
    expect(await slowestWrite(context)).toBeLessThan(1000)
    expect(partitions()[1]!.isr).not.toContain(3)
  })
})

it('keeps the throttle of a reassignment in progress when another one finishes', async () => {
  const { clock, admin, throttles } = await setUp([[1, 4]])
  await clock.drive(admin.topics.addPartitions('t', 2))
  const [full, empty] = (await clock.drive(fetchLayout(admin))).partitions
  const slow = { ...full!, target: [1, 2] }
  await clock.drive(setThrottle(admin, [slow], 5000))
  await clock.drive(admin.replicas.reassign({ topic: 't', partition: 0, replicas: slow.target }))
  const options = { bytesPerSecond: 5000, clock, signal: new AbortController().signal, progress() {} }
  await clock.drive(runMoves(admin, [{ ...empty!, target: [1, 3, 4] }], options))
  expect(throttles()).toMatchObject({
    'follower.replication.throttled.rate': '5000',
    'follower.replication.throttled.replicas': expect.stringMatching(/^0:2,1:/) as string,
  })
  await clock.drive(runMoves(admin, [{ ...slow, movingTo: slow.target }], { ...options, bytesPerSecond: 1e6 }))
  expect(Object.keys(throttles()).join()).not.toContain('throttled')
})

describe('a drain that others interfere with', () => {
  async function planDrain() {
    const context = await setUp([[1, 4]])
    const { clock, admin } = context
    const plan = async () => planMoves(await clock.drive(fetchLayout(admin)), { drain: [4] }).moves
    const moves = await plan()
    const options = { bytesPerSecond: 20_000, drain: [4], clock, signal: new AbortController().signal, progress() {} }
    const reassign = (replicas: number[] | null) =>
      clock.drive(admin.replicas.reassign({ topic: 't', partition: 0, replicas }))
    return { ...context, plan, reassign, run: () => runMoves(admin, moves, options).then(() => 'done', String) }
  }

  it('does not undo a change of the replication factor', async () => {
    const { clock, partitions, reassign, run } = await planDrain()
    await reassign([1, 4, 2])
    await clock.runFor(3000)
    expect(await clock.drive(run())).toContain('another client')
    expect(partitions()[0]!.replicas).toEqual([1, 4, 2])
  })

  it('fails if its move is cancelled', async () => {
    const { cluster, clock, isMoving, reassign, run } = await planDrain()
    const running = run()
    await cluster.until(isMoving)
    await reassign(null)
    expect(await clock.drive(running)).toContain('another client')
  })

  it('restores its throttle if another tool removes it', async () => {
    const { cluster, clock, admin, isMoving, throttles, run } = await planDrain()
    const running = run()
    await cluster.until(isMoving)
    const before = throttles()
    await clock.drive(
      admin.configs.change({ type: 'broker', name: '' }, { reset: ['leader.replication.throttled.rate'] }),
    )
    await clock.drive(
      admin.configs.change({ type: 'topic', name: 't' }, { reset: ['leader.replication.throttled.replicas'] }),
    )
    await clock.runFor(2000)
    expect(throttles()).toEqual(before)
    expect(await clock.drive(running)).toBe('done')
  })

  it('fails if a new topic has a replica on the broker', async () => {
    const { clock, admin, run } = await planDrain()
    await clock.drive(admin.topics.create({ name: 'new', assignments: [[4]] }))
    expect(await clock.drive(run())).toContain('new-0')
  })

  it('chooses another destination when it is repeated after the first has died', async () => {
    const { cluster, clock, plan, reassign } = await planDrain()
    await cluster.stop(3)
    await reassign([1, 3])
    await clock.runFor(3000)
    expect((await plan())[0]!.target.toSorted((a, b) => a - b)).toEqual([1, 2])
  })
})
