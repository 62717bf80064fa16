import { Kafka } from '@ottla/client'
import { type Fault, startKafka } from '@ottla/testing'
import { createLossyTopic } from '@ottla/testing/test-support'
import { expect, test } from 'vitest'
import type { Task } from '../runtime/task.ts'
import { Codecs } from '../state/store-codec.ts'
import { Topology } from '../topology/topology.ts'
import { type RestoreOptions, restore } from './restore.ts'
import { Standbys } from './standbys.ts'

const CHANGELOG = 'app-counts-changelog'

test('state with truncated records is neither promoted nor continued', { tags: 'long' }, async () => {
  await using server = await startKafka({ brokers: 3 })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const changelog = await createLossyTopic(server, kafka, CHANGELOG)
  const send = (key: string) => kafka.producer().send(CHANGELOG, { key, value: 'x' })
  const stores = new Map([['counts', { restore: () => {} }]])
  const task = { partition: 0, stores, tables: new Map(), codecs: new Codecs(undefined) } as unknown as Task
  const metrics = { droppedRecords: 0, lateRecords: 0, unmatchedRecords: 0, restoredRecords: 0 }
  const options: RestoreOptions = {
    kafka,
    applicationId: 'app',
    topology: new Topology(),
    isolationLevel: 'read_committed',
    saved: null,
    metrics,
  }
  const standbys = new Standbys({ ...options, open: () => task, readCommittedTimes: async () => {} })
  await send('kept')
  const intact = await restore(task, options)
  let outage: Fault | undefined
  let diverged = intact
  await changelog.loseWritesOf(async () => {
    await send('lost')
    diverged = await restore(task, options)
    standbys.assign(['0_0'])
    await expect.poll(() => standbys.offsetSums(), { timeout: 20_000 }).toEqual([['0_0', 2]])
    // The standby must not see the log while it is shorter.
    outage = server.faults.fail('Fetch', 'NOT_LEADER_OR_FOLLOWER', { topic: CHANGELOG, times: Infinity })
  })
  await send('first')
  await send('second')
  expect.soft((await standbys.activate('0_0')) === null).toBe(true)
  await standbys.close()
  outage!.cancel()
  await expect(restore(task, options, diverged)).rejects.toThrow('was truncated')
  expect((await restore(task, options, intact)).get(CHANGELOG)).toMatchObject({ offset: 3 })
})
