import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import { searchBatches } from '../search/batches.ts'
import { PartitionWalk } from './walk.ts'

it.each([false, true])('goes on when the oldest records are deleted, backwards: %s', async (isBackwards) => {
  const { kafka } = await openConsole([{ name: 'orders', partitions: 1 }])
  const [admin, producer] = [kafka.admin(), kafka.producer()]
  for (let n = 0; n < 8; n++) await producer.send('orders', { value: 'a book' })
  const walk = new PartitionWalk(
    {
      engine: kafka.engine,
      leaders: { guard: (_topic, _partitions, work) => work() },
      search: (job) => Promise.resolve(searchBatches(job, null)),
      startOf: async () => (await admin.offsets.list('orders', 'start'))[0]!.offset,
      topic: 'orders',
      filter: '',
      columns: [],
      isWhole: false,
      isBackwards,
      pace: null,
      readOwn: null,
      signal: new AbortController().signal,
    },
    0,
    isBackwards ? 8 : 0,
    isBackwards ? 0 : 8,
  )
  await admin.topics.deleteRecords([{ topic: 'orders', partition: 0, offset: 5 }])
  while (!walk.isDone) await walk.read()
  expect(walk.found.map(({ offset }) => offset)).toEqual(isBackwards ? ['7', '6', '5'] : ['5', '6', '7'])
})
