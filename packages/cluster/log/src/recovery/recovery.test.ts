/** Tests starts with leftover files, and with missing or damaged files next to valid segments. */
import { randomUuid } from '@ottla/base'
import { batchSizeInBytes, ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { batch, CLIENT, config, makeWorld, openLog, readValues, type TestWorld } from '../testkit.test-support.ts'
import type { OpenLogOptions } from '../types.ts'

/** A recent time, so that the producer has not expired. */
const TIME = 1_767_225_600_000
const SMALL = { config: config({ segmentBytes: 600, indexIntervalBytes: 100 }) }

/** 30 records of one producer in several segments, closed cleanly. */
async function closedLog(logStartOffset = 0): Promise<{ world: TestWorld; values: string[] }> {
  const world = makeWorld()
  const log = await openLog(world, { ...SMALL, logStartOffset })
  const values = Array.from({ length: 30 }, (_, i) => `value-${i}`)
  for (const [i, value] of values.entries()) {
    log.append(batch([value], { producerId: 1, producerEpoch: 0, baseSequence: i }, TIME + i), CLIENT)
  }
  await world.clock.drive(log.close())
  return { world, values }
}

async function write(world: TestWorld, name: string, bytes: Buffer): Promise<void> {
  const file = await world.sim.open(`/logs/t-0/${name}`, 'replace')
  if (bytes.length > 0) await file.write([bytes], 0)
  await file.sync()
  await file.close()
}

function names(world: TestWorld): string[] {
  return world.sim.paths().map((path) => path.slice('/logs/t-0/'.length))
}

function segmentPaths(world: TestWorld): string[] {
  return world.sim
    .paths()
    .filter((path) => path.endsWith('.log'))
    .sort()
}

const starts: [string, Partial<OpenLogOptions>][] = [
  ['clean', { ...SMALL, cleanShutdown: true, recoveryPoint: 30 }],
  ['unclean', { ...SMALL, recoveryPoint: 12 }],
]

describe.each(starts)('after a %s stop', (stop, options) => {
  it.each(['.index', '.timeindex', '.snapshot', '.txnindex', 'leader-epoch-checkpoint'])(
    '%s files may be missing',
    async (suffix) => {
      const { world, values } = await closedLog()
      for (const path of world.sim.paths()) {
        if (path.endsWith(suffix)) world.sim.deleteAtRest(path)
      }
      const log = await openLog(world, options)
      expect(await readValues(log)).toEqual(values)
      expect(log.activeProducers()[0]!.lastSequence).toBe(29)
      expect(await log.offsetForTimestamp(TIME + 17)).toMatchObject({ offset: 17 })
    },
  )

  it.each(['.index', '.timeindex', '.snapshot', 'leader-epoch-checkpoint'])(
    '%s files may be damaged',
    async (suffix) => {
      const { world, values } = await closedLog()
      for (const path of world.sim.paths()) {
        if (path.endsWith(suffix)) world.sim.corrupt(path, (bytes) => Buffer.concat([bytes.fill(0), Buffer.alloc(24)]))
      }
      const log = await openLog(world, options)
      expect(await readValues(log)).toEqual(values)
      expect(log.activeProducers()[0]!.lastSequence).toBe(29)
      expect(await log.offsetForTimestamp(TIME + 17)).toMatchObject({ offset: 17 })
      expect(log.endOffsetForEpoch(0)).toEqual({ epoch: 0, endOffset: 30 })
    },
  )

  it('leftovers of deletion, compaction and interrupted writes are removed, and other files are kept', async () => {
    const { world, values } = await closedLog()
    const gone = [
      '00000000000000000099.log.deleted',
      '00000000000000000099.index',
      '00000000000000000003.log.cleaned',
      'leader-epoch-checkpoint.tmp',
    ]
    for (const name of gone) await write(world, name, Buffer.from('rubbish'))
    await write(world, '00000000000000000012-0000000001.checkpoint', Buffer.from('kept'))
    const log = await openLog(world, options)
    expect(await readValues(log)).toEqual(values)
    for (const name of gone) expect(names(world)).not.toContain(name)
    expect(names(world)).toContain('00000000000000000012-0000000001.checkpoint')
  })

  it('a finished compaction replaces the segments that it covers', async () => {
    const { world, values } = await closedLog()
    const bases = names(world)
      .filter((name) => name.endsWith('.log'))
      .sort()
    const [first, second] = bases
    const third = Number(bases[2]!.slice(0, 20))
    const merged = Buffer.concat([first!, second!].map((name) => world.sim.peek(`/logs/t-0/${name}`)!))
    await write(world, `${first}.swap`, merged)
    const log = await openLog(world, { ...options, recoveryPoint: 30 })
    expect(await readValues(log)).toEqual(values)
    expect(names(world)).toContain(first)
    expect(names(world)).not.toContain(second)
    expect(Number(second!.slice(0, 20))).toBeLessThan(third)
  })

  it('a finished compaction leaves the earlier segments alone', async () => {
    const { world, values } = await closedLog()
    const second = segmentPaths(world)[1]!
    await world.sim.rename(second, `${second}.swap`)
    expect(await readValues(await openLog(world, options))).toEqual(values)
  })

  it('an unfinished compaction replaces nothing', async () => {
    const { world, values } = await closedLog()
    await write(world, '00000000000000000000.log.swap', batch(['value-0']))
    await write(world, '00000000000000000000.index.cleaned', Buffer.alloc(0))
    expect(await readValues(await openLog(world, options))).toEqual(values)
  })

  it('a log whose end is below its start becomes empty; after a clean stop it is refused', async () => {
    const { world } = await closedLog()
    await write(world, 'leader-epoch-checkpoint', Buffer.from('0\n1\n0 500\n'))
    const log = await openLog(world, { ...options, logStartOffset: 500 })
    if (stop === 'clean') {
      expect([log.state, log.problem?.message]).toEqual([
        'corrupt',
        expect.stringContaining('log-start-offset-checkpoint'),
      ])
      expect(await readValues(await openLog(world, options))).toHaveLength(30)
      return
    }
    expect([log.logStartOffset, log.endOffset, log.state]).toEqual([500, 500, 'online'])
    expect(log.activeProducers()).toEqual([])
    expect(log.append(batch(['new']), CLIENT).baseOffset).toBe(500)
  })
})

/** Further away than the int32 offsets in an index can reach. */
const FAR = 3_000_000_000

describe.each(starts)('a log that begins beyond 2^31, after a %s stop', (_name, { recoveryPoint, ...rest }) => {
  const options = { ...rest, logStartOffset: FAR, recoveryPoint: FAR + recoveryPoint! }

  it.each(['.index', '.timeindex', '.snapshot', 'leader-epoch-checkpoint', 'nothing'])(
    'may lack %s',
    async (suffix) => {
      const { world, values } = await closedLog(FAR)
      for (const path of world.sim.paths()) {
        if (path.endsWith(suffix)) world.sim.deleteAtRest(path)
      }
      const log = await openLog(world, options)
      expect(log.state).toBe('online')
      expect(await readValues(log)).toEqual(values)
      expect(log.activeProducers()[0]!.lastSequence).toBe(29)
      expect(await log.offsetForTimestamp(TIME + 17)).toMatchObject({ offset: FAR + 17 })
      expect(await log.offsetOfMaxTimestamp()).toMatchObject({ offset: FAR + 29 })
      await world.clock.drive(log.truncateTo(FAR + 25))
      expect(await readValues(log)).toEqual(values.slice(0, 25))
    },
  )

  it('uses the finished output of compaction', async () => {
    const { world, values } = await closedLog(FAR)
    const [first, second] = names(world)
      .filter((name) => name.endsWith('.log'))
      .sort()
    const merged = Buffer.concat([first!, second!].map((name) => world.sim.peek(`/logs/t-0/${name}`)!))
    await write(world, `${first}.swap`, merged)
    const log = await openLog(world, options)
    expect(await readValues(log)).toEqual(values)
    expect(names(world)).not.toContain(second)
  })
})

it('zeros after the last batch are ignored: the file was extended, but not written', async () => {
  const { world, values } = await closedLog()
  const last = world.sim
    .paths()
    .filter((path) => path.endsWith('.log'))
    .sort()
    .at(-1)!
  world.sim.corrupt(last, (bytes) => Buffer.concat([bytes, Buffer.alloc(100_000)]))
  const log = await openLog(world, { ...SMALL, recoveryPoint: 30 })
  expect(await readValues(log)).toEqual(values)
  expect(world.sim.peek(last)!.length).toBeLessThan(1000)
})

it('damage in a segment that is not the last counts as damage, even after the recovery point', async () => {
  const { world } = await closedLog()
  const [first] = world.sim
    .paths()
    .filter((path) => path.endsWith('.log'))
    .sort()
  world.sim.truncateAtRest(first!, world.sim.peek(first!)!.length - 1)
  expect((await openLog(world, SMALL)).state).toBe('corrupt')
})

it('a batch whose length was damaged after a clean stop is an error when it is read, and the batches before it are served', async () => {
  const { world } = await closedLog()
  const first = world.sim
    .paths()
    .filter((path) => path.endsWith('.log'))
    .sort()[0]!
  const whole = Buffer.from(world.sim.peek(first)!)
  const second = batchSizeInBytes(whole, 0)
  let refused = 0
  for (let bit = 8 * (second + 8); bit < 8 * (second + 12); bit++) {
    const damaged = Buffer.from(whole)
    damaged[bit >> 3]! ^= 1 << (bit & 7)
    world.sim.corrupt(first, () => damaged)
    const log = await openLog(world, { ...SMALL, cleanShutdown: true, recoveryPoint: 30 })
    const before = await world.clock.drive(Promise.resolve(log.read(0, 1 << 20)))
    expect([before.errorCode, before.chunks[0]!.subarray(0, second)]).toEqual([0, whole.subarray(0, second)])
    const at = await world.clock.drive(Promise.resolve(log.read(1, 1 << 20)))
    expect([ErrorCode.NONE, ErrorCode.CORRUPT_MESSAGE]).toContain(at.errorCode)
    if (at.errorCode !== ErrorCode.NONE) refused++
    expect(log.state).toBe('online')
    await world.clock.drive(log.abandon())
  }
  expect(refused).toBeGreaterThan(20)
})

describe('a log is refused', () => {
  const flipLastByte = (world: TestWorld, path: string) =>
    world.sim.flipBit(path, 8 * (world.sim.peek(path)!.length - 1))

  it('if its last batch is damaged after a clean stop, and its time index ends before its offset index', async () => {
    const world = makeWorld()
    const log = await openLog(world, SMALL)
    for (const value of ['a', 'b', 'c', 'd']) log.append(batch([value]), CLIENT)
    await world.clock.drive(log.close())
    flipLastByte(world, segmentPaths(world)[0]!)
    expect((await openLog(world, { ...SMALL, cleanShutdown: true })).state).toBe('corrupt')
  })

  it('if a full verification finds damage in a flushed segment', async () => {
    const { world } = await closedLog()
    flipLastByte(world, segmentPaths(world)[0]!)
    expect((await openLog(world, { ...SMALL, recoveryPoint: 30, verifiesAllSegments: true })).state).toBe('corrupt')
  })

  it('if damage prevents it from rebuilding the producer state', async () => {
    const { world } = await closedLog()
    for (const path of world.sim.paths()) {
      if (path.endsWith('.snapshot')) world.sim.deleteAtRest(path)
    }
    world.sim.truncateAtRest(segmentPaths(world)[0]!, 100)
    expect((await openLog(world, { ...SMALL, recoveryPoint: 30 })).state).toBe('corrupt')
  })

  it('if its segments overlap', async () => {
    const { world } = await closedLog()
    const [first, second] = segmentPaths(world)
    world.sim.corrupt(first!, (bytes) => Buffer.concat([bytes, world.sim.peek(second!)!]))
    expect((await openLog(world, SMALL)).state).toBe('corrupt')
  })

  it('and keeps its bytes if a flushed batch looks torn', async () => {
    const { world } = await closedLog()
    const last = segmentPaths(world).at(-1)!
    world.sim.corrupt(last, (bytes) => bytes.subarray(0, -1))
    const bytes = Buffer.from(world.sim.peek(last)!)
    await openLog(world, { ...SMALL, recoveryPoint: 30 })
    expect(world.sim.peek(`${last}.corrupt`)).toEqual(bytes)
  })
})

it.for([false, true])(
  'epochs that contradict the batches are rebuilt, except remote ones (tiered: %s)',
  async (isTiered) => {
    const world = makeWorld()
    const log = await openLog(world, { logStartOffset: 10 })
    for (const leaderEpoch of [2, 2, 4]) log.append(batch(['a']), { ...CLIENT, leaderEpoch })
    await world.clock.drive(log.close())
    await write(world, 'leader-epoch-checkpoint', Buffer.from('0\n3\n1 0\n2 10\n4 11\n'))
    await openLog(world, { isTiered })
    const rebuilt = isTiered ? '0\n3\n1 0\n2 10\n4 12\n' : '0\n2\n2 10\n4 12\n'
    expect(String(world.sim.peek('/logs/t-0/leader-epoch-checkpoint'))).toBe(rebuilt)
  },
)

it('missing epochs are rebuilt from all segments, even after a clean stop', async () => {
  const world = makeWorld()
  const log = await openLog(world)
  for (const leaderEpoch of [2, 4]) {
    log.append(batch(['a']), { ...CLIENT, leaderEpoch })
    log.roll()
  }
  await world.clock.drive(log.close())
  world.sim.deleteAtRest('/logs/t-0/leader-epoch-checkpoint')
  const reopened = await openLog(world, { cleanShutdown: true, recoveryPoint: 2 })
  expect(reopened.endOffsetForEpoch(3)).toEqual({ epoch: 2, endOffset: 1 })
})

it('a producer snapshot beyond the end is removed, so that it cannot turn a retry into a duplicate', async () => {
  const { world } = await closedLog()
  const snapshot = '00000000000000000030.snapshot'
  expect(names(world)).toContain(snapshot)
  world.sim.truncateAtRest(segmentPaths(world).at(-1)!, 0)
  await openLog(world, SMALL)
  expect(names(world)).not.toContain(snapshot)
})

it('recognizes the retries of all five pipelined batches after a clean restart', async () => {
  const { world, values } = await closedLog()
  const log = await openLog(world, { ...SMALL, cleanShutdown: true, recoveryPoint: values.length })
  for (let i = values.length - 5; i < values.length; i++) {
    const retry = batch([values[i]!], { producerId: 1, producerEpoch: 0, baseSequence: i }, TIME + i)
    expect(log.append(retry, CLIENT)).toMatchObject({ errorCode: 0, baseOffset: i, duplicate: true })
  }
  expect(log.endOffset).toBe(values.length)
})

it('the log of a deleted topic keeps its own topic id', async () => {
  const world = makeWorld()
  const [topicId, currentTopicId] = [randomUuid(world.random), randomUuid(world.random)]
  await world.clock.drive((await openLog(world, { topicId })).close())
  expect(await openLog(world, { currentTopicId })).toMatchObject({ state: 'online', topicId })
})
