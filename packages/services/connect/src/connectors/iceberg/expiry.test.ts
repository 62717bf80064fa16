import { ObjectStoreError } from '@ottla/base'
import { afterEach, expect, it, vi } from 'vitest'
import { Lake, numbers, recordOf, recordsOf } from './lake.test-support.ts'
import type { IcebergTask } from './sink.ts'

const DAY_MS = 86_400_000

afterEach(() => void vi.useRealTimers())

async function store(task: IcebergTask, n: number): Promise<void> {
  await task.write(recordsOf(n, n + 1))
  await task.commit()
}

/** Puts copies of the first snapshot before it. */
function addHistory({ orders }: Lake, count: number, summary = {}): void {
  const first = orders.snapshots[0]!
  const older = numbers(0, count).map((id) => ({ ...first, 'snapshot-id': id, summary }))
  orders.snapshots = [...older, ...orders.snapshots]
}

it('keeps five days of snapshots and delete files in a table that it has created, through a year of upserts', async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  const lake = await Lake.start()
  const task = await lake.task({
    'iceberg.tables.upsert-mode-enabled': 'true',
    'iceberg.tables.default-id-columns': 'id',
    'iceberg.tables.auto-create-props.commit.manifest.min-count-to-merge': '4',
  })
  const weeks = numbers(0, 52)
  await task.write(weeks.map((id) => recordOf(id, { id, n: -1 })))
  await task.commit()
  for (const week of weeks) {
    vi.advanceTimersByTime(7 * DAY_MS)
    await task.write([recordOf(52 + week, { id: week, n: week })])
    await task.commit()
    expect(await lake.rows()).toHaveLength(weeks.length)
  }
  expect(await lake.numbers()).toEqual(weeks)
  expect(lake.orders.snapshots).toHaveLength(1)
  const isDataFile = (path: string): boolean => path.endsWith('.parquet') && !path.endsWith('-deletes.parquet')
  const stored = [...lake.bucket.objects.keys()].map((key) => `s3://lake/${key}`)
  expect(stored.filter(isDataFile)).toHaveLength(1 + weeks.length)
  const needed = [
    lake.orders.snapshots[0]!['manifest-list'],
    ...(await lake.manifests()).map((one) => one.manifest_path),
  ]
  expect(stored.filter((path) => !isDataFile(path)).sort()).toEqual(needed.sort())
})

it.each([
  ['another program or an earlier release has created the table', {}, {}, 8102],
  ['the setting is false', null, { 'ottla.expire.snapshots': 'false' }, 8102],
  ['the setting asks for five days', null, { 'ottla.expire.snapshots': 'true' }, 8102],
  ['the sink has created the table', null, {}, 8000],
])('limits the number of snapshots only by default: %s', async (_, properties, settings, count) => {
  const lake = await Lake.start()
  await store(await lake.task(), 0)
  if (properties !== null) lake.orders.properties = properties
  addHistory(lake, 8100)
  await store(await lake.task(settings), 1)
  expect(lake.orders.snapshots).toHaveLength(count)
  expect(await lake.numbers()).toEqual([0, 1])
})

it('continues a table whose history is too large to load, and warns once', async () => {
  const lake = await Lake.start()
  await store(await lake.task({ 'ottla.expire.snapshots': 'false' }), 0)
  addHistory(lake, 70, { 'ottla.offsets.lake': 'x'.repeat(2 ** 20) })
  const task = await lake.task()
  for (const n of [0, 1, 2]) await store(task, n)
  expect(await lake.numbers()).toEqual([0, 1, 2])
  expect(lake.warnings).toEqual([{ table: 'shop.orders' }])
})

it('only warns if it may not delete the files of a commit that has lost a race', async () => {
  const lake = await Lake.start()
  const connect = lake.bucket.connect.bind(lake.bucket)
  const denied = (): Promise<void> => Promise.reject(new ObjectStoreError('refused', 'AccessDenied'))
  lake.bucket.connect = (clock) => Object.assign(connect(clock), { delete: denied })
  lake.onCommit = () => {
    lake.onCommit = (apply) => apply()
    return [409]
  }
  await store(await lake.task(), 0)
  expect(await lake.numbers()).toEqual([0])
  expect(lake.warnings).toMatchObject([{ error: expect.stringContaining('AccessDenied') as unknown }])
})
