import { expect, it, vi } from 'vitest'
import { startConnect } from '../connect.test-support.ts'
import { type SourceConnector, sourceConnector } from '../connector.ts'
import { runSource } from './source-task.ts'
import type { Task } from './task.ts'

/** A task whose source has one record, at offset 1. */
async function setUp(exactlyOnce: 'enabled' | 'disabled') {
  const { kafka, faults, worker } = await startConnect({
    'exactly.once.source.support': exactlyOnce,
    'topic.tracking.enable': 'false',
  })
  await kafka.admin().topics.create('out')
  const { host } = worker()
  const acknowledge = vi.fn()
  const source = sourceConnector({
    class: 'Single',
    version: '1',
    config: {},
    async *read() {
      yield { topic: 'out', value: 'record', source: {}, offset: { line: 1 }, acknowledge }
    },
  })
  const props = { name: 'c', 'connector.class': 'Single', 'errors.tolerance': 'all' }
  const task: Partial<Task> = {
    connector: 'c',
    task: 0,
    props,
    signal: new AbortController().signal,
    reportRetry: () => {},
  }
  return {
    kafka,
    faults,
    run: (isCurrent = true) =>
      runSource(host, source as SourceConnector, { ...task, isCurrent: async () => isCurrent } as Task),
    progress: async () => {
      await host.offsets.catchUp()
      return [host.offsets.offset('c', {}), acknowledge.mock.calls.length]
    },
  }
}

it('fences its predecessor, and reads only while its configuration is current', async () => {
  const { kafka, run, progress } = await setUp('enabled')
  const zombie = await kafka.producer({ transactionalId: 'connect-cluster-c-0' }).beginTransaction()
  await zombie.send('out', { value: 'late' })
  await run(false)
  await expect(zombie.commit()).rejects.toMatchObject({ code: 'PRODUCER_FENCED' })
  await zombie.abort().catch(() => {})
  expect(await progress()).toEqual([null, 0])
  await run()
  expect(await progress()).toEqual([{ line: 1 }, 1])
})

it.for(['enabled', 'disabled'] as const)(
  'neither skips nor acknowledges a valid record that was not stored, with exactly-once %s',
  async (exactlyOnce) => {
    const { faults, run, progress } = await setUp(exactlyOnce)
    faults.fail('Produce', 'TOPIC_AUTHORIZATION_FAILED', { topic: 'out' })
    await expect(run()).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
    expect(await progress()).toEqual([null, 0])
  },
)
