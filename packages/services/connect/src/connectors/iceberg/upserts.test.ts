import { randomBytes } from 'node:crypto'
import { SimRandom } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import type { SinkRecord } from '../../connector.ts'
import { decimalSchema, optional, type Schema, struct } from '../../data/schema.ts'
import { Lake, numbers, recordOf } from './lake.test-support.ts'
import type { IcebergTask } from './sink.ts'

const UPSERT = { 'iceberg.tables.upsert-mode-enabled': 'true' }
const INT: Schema = { type: 'int32' }

function change(offset: number, n: unknown, text: string | null, type = INT): SinkRecord {
  const value = text === null ? null : { n, text }
  return {
    ...recordOf(offset, value, value && struct({ n: type, text: { type: 'string' } })),
    key: { n },
    keySchema: struct({ n: type }),
  }
}

async function commit(task: IcebergTask, ...records: readonly SinkRecord[]): Promise<void> {
  await task.write(records)
  await task.commit()
}

const textsOf = async (lake: Lake): Promise<unknown[]> => (await lake.rows()).map(({ text }) => text)

it.each([1, 2, 3])(
  'yields the current rows despite restarts, a zombie task and lost responses (seed %i)',
  async (seed) => {
    const [lake, random] = [await Lake.start(), new SimRandom(seed)]
    const props = {
      ...UPSERT,
      'iceberg.tables.default-partition-by': 'truncate(text, 1)',
      'iceberg.tables.auto-create-props.commit.manifest.min-count-to-merge': '2',
    }
    const log = numbers(0, 200).map((offset) =>
      change(offset, random.below(25), random.below(4) === 0 ? null : `${random.below(2)}-${offset}`),
    )
    let task = await lake.task(props)
    const zombie = await lake.task(props)
    lake.onCommit = (apply) => {
      const reply = apply()
      return random.below(4) === 0 ? [409] : reply
    }
    for (let end = 10; end <= log.length; end += 10) {
      if (random.below(4) === 0) task = await lake.task(props)
      await task.write(log.slice(0, end))
      await zombie.write(log.slice(0, end - random.below(10)))
      await Promise.all([task.commit(), zombie.commit()])
      const latest = new Map(log.slice(0, end).map(({ key, value }) => [(key as { n: number }).n, value]))
      expect(await lake.rows()).toEqual(numbers(0, 25).flatMap((n) => latest.get(n) ?? []))
    }
  },
)

it('keeps one delete file per data file, and drops a file without live rows', async () => {
  const lake = await Lake.start()
  const task = await lake.task(UPSERT)
  await commit(task, ...numbers(0, 3).map((n) => change(n, n, 'old')))
  for (const offset of numbers(3, 13)) await commit(task, change(offset, offset % 2, 'new'))
  expect(await textsOf(lake)).toEqual(['new', 'new', 'old'])
  expect(lake.orders.snapshots.at(-1)!.summary).toMatchObject({
    operation: 'overwrite',
    'total-data-files': '3',
    'total-delete-files': '1',
    'total-position-deletes': '2',
  })
  expect(await lake.manifests()).toHaveLength(5)
  expect(lake.orders.schemas[0]!['identifier-field-ids']).toEqual([1])
})

it.each<[string, Schema, unknown, unknown]>([
  ['decimals', decimalSchema(2), '123456789012345678.01', '123456789012345678.02'],
  ['microseconds', { type: 'int64', avroLogicalType: 'timestamp-micros' }, 1001, 1002],
  ['bytes', { type: 'bytes' }, Buffer.of(0xfe), Buffer.of(0xff)],
  ['strings', { type: 'string' }, '\ufeff東', '東'],
  ['null and zero', optional(INT), null, 0],
])('distinguishes similar ids: %s', async (_name, type, first, second) => {
  const lake = await Lake.start()
  await commit(await lake.task(UPSERT), change(0, first, 'deleted', type), change(1, second, 'kept', type))
  await commit(await lake.task(UPSERT), change(2, first, null, type))
  expect(await textsOf(lake)).toEqual(['kept'])
})

it('replaces a row after its id column is widened', async () => {
  const lake = await Lake.start()
  const task = await lake.task(UPSERT)
  await commit(task, change(0, -1, 'old'), change(1, 2, 'kept'))
  await commit(task, change(2, 2 ** 40, null, { type: 'int64' }))
  await commit(task, change(3, -1, 'new', { type: 'int64' }))
  expect([await textsOf(lake), lake.rejected]).toEqual([['new', 'kept'], []])
})

it('finds rows in a large file with several row groups', { tags: 'long' }, async () => {
  const lake = await Lake.start()
  const task = await lake.task(UPSERT)
  const count = 170_000
  await task.write(
    numbers(0, count).map((n) => ({ ...recordOf(n, { n, text: randomBytes(4).toString('hex') }), key: { n } })),
  )
  await task.commit()
  await commit(task, change(count, 0, null), change(count + 1, count - 1, null))
  const remaining = await lake.numbers()
  expect([remaining.length, remaining[0], remaining.at(-1)]).toEqual([count - 2, 1, count - 2])
})

it('rejects records that do not identify a row', async () => {
  const lake = await Lake.start()
  const task = await lake.task({ ...UPSERT, 'iceberg.tables.default-id-columns': 'n' })
  await commit(task, recordOf(0), recordOf(1, { other: 1 }), recordOf(2, null), {
    ...recordOf(3, null),
    key: '{"n":0}',
  })
  expect(lake.rejected).toEqual([
    '1: cannot identify the row: the record value has no field n',
    '2: cannot delete the row: the record key has no field n',
    '3: cannot delete the row: n in the record key does not match the column type long',
  ])
})
