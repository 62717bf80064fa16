// The copy of a table repairs a target that was rolled back while the sink was stopped, and only then.
import { expect } from 'vitest'
import { runOttla } from '../../harness/targets/ottla.ts'
import { LIMIT_MS, type Stage, untilShown, whileStopped } from '../stage.ts'

interface Target {
  /** The arguments of `connect create`, except for the topic. */
  readonly args: readonly string[]
  readonly ids: () => Promise<number[]>
  /** Resolves to a function that restores the backup. */
  readonly backUp: () => Promise<() => Promise<unknown>>
}

const SCHEMA = { type: 'struct', fields: [{ field: 'id', type: 'int32' }] }

export async function restoredCopy({ kafka, worker }: Stage, topic: string, target: Target): Promise<void> {
  let count = 0
  const send = async (ids: readonly number[], isDelete = false): Promise<void> => {
    const keys = ids.map((id) => JSON.stringify({ schema: SCHEMA, payload: { id } }))
    await kafka.producer().sendBatch(
      topic,
      keys.map((key) => ({ key, value: isDelete ? null : key })),
    )
    count += ids.length
    await untilShown(worker, `${topic}/offsets`, `"kafka_offset":${count}}`)
  }
  await kafka.admin().topics.create({ name: topic, partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  const formats = ['--key-format', 'envelope', '--value-format', 'envelope']
  await runOttla([
    'connect',
    'create',
    ...target.args,
    '--topics',
    topic,
    '--name',
    topic,
    '-u',
    worker.url,
    ...formats,
  ])
  await send([1, 2])
  const restore = await target.backUp()
  await send([1], true)
  await send([3])
  expect(worker.output()).not.toContain('needs a resync')
  await whileStopped(worker, topic, restore)
  const ids = async (): Promise<number[]> => (await target.ids()).sort((a, b) => a - b)
  await expect.poll(ids, { timeout: LIMIT_MS / 4 }).toEqual([2, 3])
}
