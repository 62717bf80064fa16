// Transactions: records and offsets of a producer that become visible together, or not at all.
import assert from 'node:assert/strict'
import { CallError, type RecordIn } from '../../harness/drivers/driver.ts'
import { fails, makeTopic, type Scenario, type Stage, settles } from './scenario.ts'

const PARTITIONS = 2

/** One record for each partition. */
function records(value: string): RecordIn[] {
  return Array.from({ length: PARTITIONS }, (_, partition) => ({ key: null, value, partition }))
}

/** The offsets and values of a partition. With fewer than `count` records it waits until the timeout. */
async function read(
  stage: Stage,
  topic: string,
  partition: number,
  count: number,
  isolation: 'read_committed' | 'read_uncommitted',
  timeoutMs: number = 20_000,
): Promise<(readonly [number, string | null])[]> {
  const params = { topic, partition, from: { at: 'start' }, count, isolation, timeoutMs } as const
  const found = await stage.driver.call('consume', params)
  return found.records.map(({ offset, value }) => [offset, value] as const)
}

export const transactions: Scenario = {
  name: 'transactions',
  about: 'consumers with read_committed get the records of committed transactions, in all partitions, and no others',
  run: async (stage) => {
    const { driver } = stage
    const topic = await makeTopic(stage, 'payments', PARTITIONS)
    const producer = stage.name('producer')
    const transactionalId = stage.name('id')
    for (const [value, commit] of [
      ['a', true],
      ['b', false],
      ['c', true],
      ['d', true],
    ] as const) {
      await driver.call('begin', { producer, transactionalId, topic, records: records(value) })
      await driver.call('end', { producer, commit })
    }
    await driver.call('begin', { producer, transactionalId, topic, records: records('open') })
    const visible: unknown[] = []
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const committed = await read(stage, topic, partition, 3, 'read_committed')
      // The end of a transaction also has an offset.
      assert.deepEqual(committed, [
        [0, 'a'],
        [4, 'c'],
        [6, 'd'],
      ])
      visible.push(committed)
    }
    const all = await read(stage, topic, 0, 5, 'read_uncommitted')
    assert.deepEqual(
      all.map(([, value]) => value),
      ['a', 'b', 'c', 'd', 'open'],
    )
    const early = await read(stage, topic, 1, 4, 'read_committed', 3_000)
    assert.equal(early.length, 3, 'a record of an open transaction was shown')
    await driver.call('end', { producer, commit: true })
    const late = await read(stage, topic, 1, 4, 'read_committed')
    await driver.call('closeProducer', { producer })
    return { visible, all, late }
  },
}

export const transactionalOffsets: Scenario = {
  name: 'transactional-offsets',
  about: 'offsets in a transaction are committed with it, and discarded if it is aborted',
  run: async (stage) => {
    const { driver } = stage
    const topic = await makeTopic(stage, 'orders', PARTITIONS)
    const group = stage.name('group')
    const producer = stage.name('producer')
    const begin = { producer, transactionalId: stage.name('id'), topic }
    const committed = { group, topic, partitions: 1 }
    const seen: unknown[] = []
    for (const [offset, commit, expected] of [
      [5, true, 5],
      [7, false, 5],
      [9, true, 9],
    ] as const) {
      await driver.call('begin', { ...begin, records: records(`${offset}`) })
      await driver.call('end', { producer, commit, offset: { group, topic, offset } })
      const found = await settles(stage.admin, 'committed', committed, ({ offsets }) => offsets['0'] === expected)
      seen.push(found.offsets)
    }
    await driver.call('closeProducer', { producer })
    return seen
  },
}

export const fencedProducer: Scenario = {
  name: 'fenced-producer',
  about: 'a second producer with the same transactional id aborts the transaction of the first one and fences it',
  run: async (stage) => {
    const { driver } = stage
    const topic = await makeTopic(stage, 'fenced', PARTITIONS)
    const transactionalId = stage.name('id')
    const first = { producer: stage.name('first'), transactionalId, topic }
    const second = { producer: stage.name('second'), transactionalId, topic }
    await driver.call('begin', { ...first, records: records('from the first') })
    await driver.call('begin', { ...second, records: records('from the second') })
    const refused = await fails(driver, 'end', { producer: first.producer, commit: true }, null)
    await driver.call('end', { producer: second.producer, commit: true })
    const committed = await read(stage, topic, 0, 1, 'read_committed')
    assert.deepEqual(committed, [[2, 'from the second']])
    await driver.call('closeProducer', { producer: second.producer })
    // Some clients refuse to close a producer that has failed.
    await driver.call('closeProducer', { producer: first.producer }).catch((error: unknown) => {
      if (!(error instanceof CallError)) throw error
    })
    return { refused, committed }
  },
}

export const transactionCrash: Scenario = {
  name: 'transaction-crash',
  about: 'the server is killed during transactions: they can be committed and aborted after the restart',
  exclusive: true,
  run: async (stage) => {
    const { driver, target } = stage
    const topic = await makeTopic(stage, 'survivor', PARTITIONS)
    const kept = { producer: stage.name('kept'), transactionalId: stage.name('kept'), topic }
    const dropped = { producer: stage.name('dropped'), transactionalId: stage.name('dropped'), topic }
    await driver.call('begin', { ...dropped, records: records('dropped') })
    await driver.call('begin', { ...kept, records: records('kept') })
    await target.crash()
    await driver.call('end', { producer: kept.producer, commit: true })
    await driver.call('end', { producer: dropped.producer, commit: false })
    await driver.call('begin', { ...kept, records: records('next') })
    await driver.call('end', { producer: kept.producer, commit: true })
    const committed = await read(stage, topic, 0, 2, 'read_committed')
    assert.deepEqual(
      committed.map(([, value]) => value),
      ['kept', 'next'],
    )
    await driver.call('closeProducer', { producer: kept.producer })
    await driver.call('closeProducer', { producer: dropped.producer })
    return null
  },
}
