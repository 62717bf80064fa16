import { SimRandom } from '@ottla/io-sim'
import { expect, it, vi } from 'vitest'
import type { SinkRecord } from '../../connector.ts'
import { RetriableError } from '../../errors.ts'
import { Lake, numbers, recordOf, recordsOf } from './lake.test-support.ts'
import type { IcebergTask } from './sink.ts'

const PROPERTY = 'iceberg.tables.auto-create-props.'

async function store(task: IcebergTask, from: number, to: number): Promise<void> {
  await task.write(recordsOf(from, to))
  await task.commit()
}

it('reports offsets only after the table has the rows, under the topic before a router', async () => {
  const lake = await Lake.start()
  const task = await lake.task()
  await task.write([...recordsOf(0, 3), recordOf(3, null)].map((one) => ({ ...one, originalTopic: 'raw' })))
  expect(await task.flush()).toEqual([])
  await task.commit()
  expect(await task.flush()).toEqual([{ topic: 'raw', partition: 0, offset: 4 }])
  expect(lake.orders.snapshots[0]!.summary).toMatchObject({ 'total-records': '3' })
  expect(JSON.stringify(lake.orders.snapshots[0]!.summary)).not.toContain('raw-0')
  expect(lake.orders.properties['ottla.offsets.lake']).toBe(
    '{"raw-0":{"offset":3,"timestamp":1002,"first":{"offset":0}}}',
  )
})

it('commits after the interval, and earlier when its memory is full', async () => {
  const lake = await Lake.start()
  const full = await lake.task({ 'ottla.buffer.bytes': '1' })
  await full.write(recordsOf(0, 2))
  await full.write(recordsOf(2, 3))
  expect(await lake.numbers()).toEqual([0, 1])
  await (await lake.task({ 'iceberg.control.commit.interval-ms': '5' })).write(recordsOf(0, 4))
  await vi.waitFor(async () => expect(await lake.numbers()).toEqual([0, 1, 2, 3]), 20_000)
})

it('a zombie neither repeats rows nor moves the offsets back', async () => {
  const lake = await Lake.start()
  const [zombie, owner] = [await lake.task(), await lake.task()]
  await zombie.write(recordsOf(0, 5))
  await store(owner, 0, 8)
  await zombie.commit()
  await owner.write(recordsOf(8, 12))
  // It commits between the owner's look at the table and the owner's commit.
  lake.onCommit = async (apply) => {
    lake.onCommit = (next) => next()
    await store(zombie, 5, 10)
    return apply()
  }
  await owner.commit()
  expect(await lake.numbers()).toEqual(numbers(0, 12))
})

it.each(['lost', 'applied', 'late', 'repeated by a proxy'])('a commit that is %s counts once', async (fate) => {
  const lake = await Lake.start()
  const task = await lake.task()
  await task.write(recordsOf(0, 3))
  lake.onCommit = (first) => {
    lake.onCommit = (next) => {
      if (fate === 'late') first()
      return next()
    }
    if (fate === 'applied' || fate === 'repeated by a proxy') first()
    return fate === 'repeated by a proxy' ? first() : [504]
  }
  const failure = await task.commit().catch((error: unknown) => error)
  expect(failure instanceof RetriableError).toBe(fate !== 'repeated by a proxy')
  await store(task, 3, 5)
  expect(await lake.numbers()).toEqual(numbers(0, 5))
})

it.each([1, 2, 3])('writes each record exactly once with three tasks and random faults, seed %i', async (seed) => {
  const random = new SimRandom(seed)
  const lake = await Lake.start()
  const settings = { [`${PROPERTY}commit.manifest.min-count-to-merge`]: '3' }
  const tasks = [await lake.task(settings), await lake.task(settings), await lake.task(settings)]
  const late: (() => unknown)[] = []
  lake.bucket.fault = () => (['fail', 'lose-response'] as const)[random.below(40)]
  lake.onCommit = (apply) => {
    if (random.below(2) === 0) late.pop()?.()
    const fate = random.below(6)
    if (fate === 0) late.push(apply)
    if (fate === 1) apply()
    return fate < 2 ? [503] : apply()
  }
  const work = async (task: IcebergTask): Promise<void> => {
    for (let at = 0; at < 60;) {
      const end = Math.min(60, at + 1 + random.below(9))
      try {
        await task.write(recordsOf(at, end))
        at = end
        await task.commit()
      } catch (error) {
        if (!(error instanceof RetriableError)) throw error
      }
    }
  }
  await Promise.all(tasks.map(work))
  lake.bucket.heal()
  lake.onCommit = (apply) => apply()
  await tasks[0]!.commit()
  for (const apply of late) apply()
  expect(await lake.numbers()).toEqual(numbers(0, 60))
})

it('takes no records while it cannot commit', async () => {
  const lake = await Lake.start()
  const task = await lake.task()
  lake.bucket.fault = () => 'fail'
  await expect(store(task, 0, 1)).rejects.toThrow(RetriableError)
  await expect(task.write(recordsOf(1, 2))).rejects.toThrow(RetriableError)
  lake.bucket.heal()
  await store(task, 1, 2)
  expect(await lake.numbers()).toEqual([0, 1])
})

it('follows a new partition spec after its next commit', async () => {
  const lake = await Lake.start()
  const task = await lake.task()
  await task.write(recordsOf(0, 2))
  const spec = { 'spec-id': 1, fields: [{ 'source-id': 1, 'field-id': 1000, name: 'n', transform: 'identity' }] }
  Object.assign(lake.orders, { 'default-spec-id': 1, 'partition-specs': [...lake.orders['partition-specs'], spec] })
  await task.commit()
  await store(task, 2, 4)
  expect(await lake.manifests()).toMatchObject([
    { partition_spec_id: 1, added_files_count: 2 },
    { partition_spec_id: 0, added_files_count: 1 },
  ])
})

it('drops the rows of a revoked partition, and takes them again', async () => {
  const lake = await Lake.start()
  const task = await lake.task()
  await task.write([...recordsOf(0, 2), { ...recordOf(7), partition: 1 }])
  task.onPartitionsRevoked([{ topic: 'orders', partition: 0 }])
  await task.commit()
  expect(await task.flush()).toEqual([{ topic: 'orders', partition: 1, offset: 8 }])
  await store(task, 0, 2)
  expect(await lake.numbers()).toEqual([0, 1, 7])
})

/** The records have the values from `base + from` on, and the timestamps of their offsets. */
function inLog(topicId: string, from: number, to: number, { base = 0, leaderEpoch = 0 } = {}): SinkRecord[] {
  const log = { clusterId: 'east', topicId, partition: 0 }
  return numbers(from, to).map((offset) => ({
    ...recordOf(offset, { n: base + offset }),
    log,
    leaderEpoch,
    fingerprint: String(base + offset),
  }))
}

async function storeWithNewTask(lake: Lake, records: readonly SinkRecord[]): Promise<void> {
  const task = await lake.task()
  await task.write(records)
  await task.commit()
}

it('stores the records that replace truncated ones, once', async () => {
  const lake = await Lake.start()
  await storeWithNewTask(lake, inLog('a', 0, 6))
  const truncated = [...inLog('a', 0, 2), ...inLog('a', 2, 5, { base: 100, leaderEpoch: 1 })]
  await storeWithNewTask(lake, truncated.slice(0, 4))
  await storeWithNewTask(lake, truncated)
  expect(await lake.numbers()).toEqual([...numbers(0, 6), 102, 103, 104])
})

it('keeps a position for each log', async () => {
  const lake = await Lake.start()
  for (const end of [2, 3]) {
    await storeWithNewTask(lake, inLog('a', 0, end))
    await storeWithNewTask(lake, inLog('b', 0, end, { base: 100 }))
  }
  expect(await lake.numbers()).toEqual([0, 1, 2, 100, 101, 102])
})

it('continues at a position of the first release, which names no log, and after a restore with newer records', async () => {
  const lake = await Lake.start()
  await storeWithNewTask(lake, recordsOf(0, 3))
  lake.orders.properties = { 'ottla.offsets.lake': '{"orders-0":{"offset":3,"timestamp":1002}}' }
  await storeWithNewTask(lake, inLog('a', 1, 5))
  await storeWithNewTask(
    lake,
    inLog('b', 2, 3, { base: 100 }).map((record) => ({ ...record, timestamp: 2000 })),
  )
  expect(await lake.numbers()).toEqual([0, 1, 2, 3, 4, 102])
})

it('stops if the table, or a topic without an id, was recreated', async () => {
  const lake = await Lake.start()
  const task = await lake.task()
  await store(task, 0, 5)
  await expect((await lake.task()).write([{ ...recordOf(0), timestamp: 2000 }])).rejects.toThrow('recreated')
  lake.orders['table-uuid'] = 'another'
  await expect(store(task, 5, 6)).rejects.toThrow('shop.orders was dropped')
})

it('merges manifests, and the files keep their sequence numbers', async () => {
  const lake = await Lake.start()
  const task = await lake.task({ [`${PROPERTY}commit.manifest.min-count-to-merge`]: '3' })
  for (const n of numbers(0, 6)) await store(task, n, n + 1)
  expect(await lake.manifests()).toMatchObject([
    { added_files_count: 1, sequence_number: 6 },
    { existing_files_count: 5, existing_rows_count: 5, min_sequence_number: 1 },
  ])
  expect((await lake.entries()).map((one) => one.sequence_number ?? 6).sort((a, b) => a - b)).toEqual(numbers(1, 7))
})

it('expires old snapshots with their metadata files, and keeps tagged ones', async () => {
  const lake = await Lake.start()
  const settings = { [`${PROPERTY}commit.manifest.min-count-to-merge`]: '2' }
  const task = await lake.task(settings)
  for (const n of numbers(0, 5)) await store(task, n, n + 1)
  const { orders } = lake
  const tagged = orders.snapshots[0]!['snapshot-id']
  orders.refs = { ...orders.refs, first: { type: 'tag', 'snapshot-id': tagged } }
  orders.snapshots = orders.snapshots.map((one) => ({ ...one, 'timestamp-ms': 0 }))
  await store(task, 5, 6)
  expect(orders.snapshots).toHaveLength(6)
  await store(await lake.task({ 'ottla.expire.snapshots': 'true' }), 6, 7)
  expect(orders.snapshots).toMatchObject([
    { 'snapshot-id': tagged },
    { 'sequence-number': 6 },
    { 'sequence-number': 7 },
  ])
  // Three lists. The tagged snapshot has one manifest, and the others have two each.
  expect([...lake.bucket.objects.keys()].filter((key) => key.includes('/metadata/'))).toHaveLength(8)
  expect(await lake.numbers()).toEqual(numbers(0, 7))
})

it('keeps its offsets if another program has removed its snapshots', async () => {
  const lake = await Lake.start()
  await store(await lake.task(), 0, 3)
  const snapshot = { ...lake.orders.snapshots[0]!, 'snapshot-id': 5, summary: { operation: 'replace' } }
  Object.assign(lake.orders, { snapshots: [snapshot], refs: { main: { type: 'branch', 'snapshot-id': 5 } } })
  await store(await lake.task(), 0, 4)
  expect(await lake.numbers()).toEqual(numbers(0, 4))
})

it('commits to a branch, which begins with the rows of main', async () => {
  const lake = await Lake.start()
  await store(await lake.task(), 0, 1)
  const { main } = lake.orders.refs
  await store(await lake.task({ 'iceberg.table.shop.orders.commit-branch': 'audit' }), 1, 2)
  expect(lake.orders.refs).toEqual({
    main,
    audit: { ...main, 'snapshot-id': lake.orders.snapshots[1]!['snapshot-id'] },
  })
  expect(await lake.numbers()).toEqual([0, 1])
})

it('refuses a manifest list that is cut off', async () => {
  const lake = await Lake.start()
  const task = await lake.task()
  await store(task, 0, 1)
  const [key, bytes] = [...lake.bucket.objects].find(([name]) => name.includes('/snap-'))!
  lake.bucket.objects.set(key, bytes.subarray(0, -20))
  await expect(store(task, 1, 2)).rejects.toThrow(': it is truncated')
})

it('stops if the catalog has lost an acknowledged commit', async () => {
  const lake = await Lake.start()
  const task = await lake.task()
  await store(task, 0, 2)
  const before = { ...lake.orders }
  await store(task, 2, 4)
  lake.tables.set('orders', before)
  await expect(store(task, 4, 5)).rejects.toThrow('lost committed rows of orders-0 from offset 2')
  await store(await lake.task(), 0, 5)
  expect(await lake.numbers()).toEqual(numbers(0, 5))
})
