import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import { walkOptions } from './walk.test-support.ts'
import { PartitionWalk } from './walk.ts'

it.each([false, true])('goes on when the oldest records are deleted, backwards: %s', async (isBackwards) => {
  const { kafka } = await openConsole([{ name: 'orders', partitions: 1 }])
  const [admin, producer] = [kafka.admin(), kafka.producer()]
  for (let n = 0; n < 8; n++) await producer.send('orders', { value: 'a book' })
  const startOf = async (): Promise<number> => (await admin.offsets.list('orders', 'start'))[0]!.offset
  const options = walkOptions(kafka.engine, { startOf, isBackwards })
  const walk = new PartitionWalk(options, 0, isBackwards ? 8 : 0, isBackwards ? 0 : 8)
  await admin.topics.deleteRecords([{ topic: 'orders', partition: 0, offset: 5 }])
  await walk.readAll()
  expect(walk.found.map(({ offset }) => offset)).toEqual(isBackwards ? ['7', '6', '5'] : ['5', '6', '7'])
})
