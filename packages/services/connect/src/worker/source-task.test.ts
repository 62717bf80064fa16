import { type ConsumerRecord, readRanges } from '@ottla/client'
import { expect, it, vi } from 'vitest'
import { startConnect } from '../connect.test-support.ts'
import { type SourceConnector, type SourceRecord, sourceConnector } from '../connector.ts'
import type { ReadContext } from './cluster-source.ts'
import { runSource } from './source-task.ts'
import type { Task } from './task.ts'

const CAPTURED_TOPIC = { 'cleanup.policy': 'compact', 'message.timestamp.after.max.ms': '86400000' }

/** A task whose source has one record, at offset 1, unless it is a `capture` with its own transactions. */
async function setUp(
  exactlyOnce: 'enabled' | 'disabled',
  capture?: () => Iterable<SourceRecord[]>,
  boundary = 'connector',
) {
  const { kafka, faults, worker } = await startConnect({
    'exactly.once.source.support': exactlyOnce,
    'topic.tracking.enable': 'false',
  })
  await kafka.admin().topics.create({ name: 'out', configs: capture ? CAPTURED_TOPIC : {} })
  const { clock } = worker().host
  let skippedMs = 0
  const host = {
    ...worker().host,
    clock: new Proxy(clock, {
      get: (_, name: 'now' | 'monotonic') =>
        name === 'monotonic' ? () => clock.monotonic() + skippedMs : clock[name].bind(clock),
    }),
  }
  const acknowledge = vi.fn()
  const source = sourceConnector({
    class: 'Single',
    version: '1',
    config: {},
    async *read(context) {
      if (capture !== undefined) await (context as unknown as ReadContext).compactedTopics.prepare('out')
      if (capture !== undefined) yield* capture()
      else yield { topic: 'out', value: 'record', source: {}, offset: { line: 1 }, acknowledge }
    },
  })
  const props = {
    name: 'c',
    'connector.class': 'Single',
    'errors.tolerance': 'all',
    ...(capture && { 'transaction.boundary': boundary }),
  }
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
    skip: (ms: number) => void (skippedMs += ms),
    /** The committed values, grouped by their capture time. */
    transactions: async () => {
      const [end] = await kafka.admin().offsets.list('out', 'end')
      const all: ConsumerRecord[] = []
      const collect = async (records: readonly ConsumerRecord[]): Promise<null> => {
        all.push(...records)
        return null
      }
      await readRanges(kafka, [{ ...end!, from: 0, to: end!.offset }], collect, { isolationLevel: 'read_committed' })
      const groups = Map.groupBy(all, ({ headers }) => String(headers['ottla.capture.time']))
      return Array.from(groups.values(), (records) =>
        records.map(({ value }) => /line (\d)/.exec(String(value))![1]).join(),
      )
    },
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

it('does not skip a valid record of a source without acknowledgements', async () => {
  const { faults, run, progress } = await setUp('disabled', () => [[change(1)]], 'poll')
  faults.fail('Produce', 'TOPIC_AUTHORIZATION_FAILED', { topic: 'out' })
  await expect(run()).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
  expect(await progress()).toEqual([null, 0])
})

it('writes a header whose name is also a property of every object', async () => {
  const record = { topic: 'out', key: 'k', value: 'v', headers: { constructor: 'a' }, source: {}, offset: { line: 1 } }
  const { run, progress } = await setUp('disabled', () => [[record]])
  await run()
  expect(await progress()).toEqual([{ line: 1 }, 0])
})

function change(line: number, continuesTransaction = false): SourceRecord {
  return {
    topic: 'out',
    partition: 0,
    key: line,
    value: `line ${line}`,
    source: {},
    offset: { line },
    continuesTransaction,
  }
}

it.for(['enabled', 'disabled'] as const)(
  'commits only whole source transactions, with exactly-once %s',
  async (mode) => {
    const { run, progress, transactions } = await setUp(mode, () => [
      [change(1, true)],
      [change(2), change(3), change(4)],
      [change(5, true)],
    ])
    await run()
    expect(await transactions()).toEqual(['1,2', '3', '4'])
    expect(await progress()).toEqual([{ line: 4 }, 0])
  },
)

it('commits a part of a source transaction that would otherwise time out', async () => {
  const { run, skip, transactions } = await setUp('disabled', function* (): Iterable<SourceRecord[]> {
    yield [change(1, true)]
    skip(800_000)
    yield [change(2, true)]
    yield [change(3, true)]
  })
  await run()
  expect(await transactions()).toEqual(['1,2'])
})

it('repeats a source transaction whose Kafka transaction has expired', async () => {
  let attempts = 0
  const { run, skip, faults, transactions } = await setUp('disabled', function* (): Iterable<SourceRecord[]> {
    yield [change(1, true)]
    if (attempts++ === 0) {
      skip(1_000_000)
      faults.fail('Produce', 'INVALID_TXN_STATE', { topic: 'out', times: 1 })
    }
    yield [change(2)]
  })
  await run()
  expect([attempts, await transactions()]).toEqual([2, ['1,2']])
})

it.for([
  ['follows a predecessor whose clock was ahead', 600_000, 1],
  ['ignores an implausible timestamp', 7_200_000, 0],
] as const)('the capture time %s', async ([, skewMs, latestOffset]) => {
  const { kafka, run } = await setUp('disabled', () => [[change(1)]])
  await kafka.producer().send('out', { partition: 0, key: 'row', value: 'old', timestamp: Date.now() + skewMs })
  await run()
  const [latest] = await kafka.admin().offsets.list({ topic: 'out', partition: 0 }, 'max-timestamp')
  expect(latest!.offset).toBe(latestOffset)
})
