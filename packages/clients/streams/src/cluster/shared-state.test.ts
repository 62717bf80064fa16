import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Kafka } from '@ottla/client'
import { StateDir } from '@ottla/streams-state'
import { expect, onTestFinished, test } from 'vitest'
import type { Task } from '../runtime/task.ts'
import type { StoreBuilder } from '../state/store.ts'
import { Topology } from '../topology/topology.ts'
import { SavedState } from './saved-state.ts'

test('a standby is not checkpointed before it is restored, even if this member owned the task before', async () => {
  const path = mkdtempSync(join(tmpdir(), 'ottla-shared-'))
  const dir = new StateDir(path)
  onTestFinished(async () => {
    await dir.close()
    rmSync(path, { recursive: true })
  })
  const clock = { now: () => 0, monotonic: () => 0 }
  const kafka = {
    engine: { world: { clock }, metadata: { topic: () => ({ id: 'a', partitions: [] }) } },
  } as unknown as Kafka
  const saved = new SavedState(kafka, 'app', new Topology(), dir)
  const builder = { name: 's', topicConfigs: {} } as StoreBuilder
  const [key, value] = ['k', Buffer.from('v')]
  const open = () => {
    const table = saved.open(builder, 0)
    return { table, task: { partition: 0, tables: new Map([['s', table]]) } as unknown as Task }
  }

  const before = open()
  saved.restored('app-s-changelog', 0, { offset: 5, leaderEpoch: 0 })
  before.table.set(key, null, 0)
  await saved.save([before.task], [], true)
  const other = dir.table('s/0')
  other.set(key, null, 0)
  await dir.write([{ table: other, checkpoint: { topicId: 'a', offset: 9, savedAt: 0 } }])

  const copy = open()
  copy.table.set(key, value, 0)
  await saved.save([], [copy.task], true)
  expect(copy.table.get(key)?.value).toEqual(value)
  saved.restored('app-s-changelog', 0, { offset: 10, leaderEpoch: 0 })
  await saved.save([], [copy.task], true)
  expect(dir.table('s/0').get(key)?.value).toEqual(value)
})
