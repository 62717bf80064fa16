import type { Engine } from '@ottla/client/internal'
import { BatchBuilder } from '@ottla/protocol'
import { expect, it } from 'vitest'
import type { HeldBatches } from '../brokers/facts.ts'
import { Pulse } from '../brokers/pulse.ts'
import { openConsole } from '../console.test-support.ts'
import { openGuardedConsole } from '../team/team.test-support.ts'
import { Leaders } from './leaders.ts'
import { walkOptions } from './walk.test-support.ts'
import { PartitionWalk, type WalkOptions } from './walk.ts'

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

it('says that the topic has been deleted', async () => {
  const { kafka } = await openConsole([{ name: 'orders', partitions: 1 }])
  await kafka.producer().send('orders', { value: 'a book' })
  const leaders = new Leaders(kafka, new Pulse(kafka.engine, kafka.engine.world.clock))
  const walk = new PartitionWalk(walkOptions(kafka.engine, { leaders }), 0, 0, 1)
  await kafka.admin().topics.delete('orders')
  await expect(walk.readAll()).rejects.toThrow('the topic "orders" has been deleted')
})

it('with a login, reads from the log only while a fetch shows that the user may read the topic', async () => {
  const { kafka, allowOnly } = await openGuardedConsole(['orders'])
  const builder = new BatchBuilder({})
  builder.append(1, null, Buffer.from('from the log'))
  for (let n = 0; n < 4; n++) await kafka.producer().send('orders', { value: 'x'.repeat(40_000), partition: 0 })
  const sizes: number[] = []
  const readOwn: WalkOptions['readOwn'] = async (_place, _offset, maxBytes) => {
    sizes.push(maxBytes)
    return { chunks: [builder.build()], release: () => {} }
  }
  const pace: WalkOptions['pace'] = { kind: 'search', read: (work) => work(), hasProducers: () => true }
  const walk = new PartitionWalk(walkOptions(kafka.engine, { readOwn, pace, hasLogin: true }), 0, 0, 4)
  for (let n = 0; n < 3; n++) await walk.read()
  // The first read is a fetch.
  expect(sizes).toEqual([256 * 1024, 1024 * 1024])
  await allowOnly('orders', 'describe')
  await expect(walk.read()).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
  expect(sizes).toHaveLength(2)
})

it("releases the broker's memory after each job, also if the job fails", async () => {
  const builder = new BatchBuilder({})
  builder.append(1, null, Buffer.from('a book'))
  const chunks = [builder.build()]
  const events: string[] = []
  const readOwn = async (): Promise<HeldBatches> => ({ chunks, release: () => void events.push('released') })
  const plain = walkOptions({} as Engine, { readOwn })
  const search: WalkOptions['search'] = async (job) => {
    await new Promise(setImmediate)
    events.push('searched')
    return await plain.search(job)
  }
  await new PartitionWalk({ ...plain, search }, 0, 0, 1).readAll()
  const failing = { ...plain, search: () => Promise.reject(new Error('no memory')) }
  await expect(new PartitionWalk(failing, 0, 0, 1).readAll()).rejects.toThrow('no memory')
  expect(events).toEqual(['searched', 'released', 'released'])
})
