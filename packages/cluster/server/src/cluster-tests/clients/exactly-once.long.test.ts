/**
 * Every input of an exactly-once consumer ends up once in the output, or once in the dead letter topic, while members
 * come, go, crash and return as zombies, and brokers are killed.
 *
 * @module-tag heavy
 */
import { sleep } from '@ottla/base'
import { type Kafka, NonRetriableError } from '@ottla/client'
import { Transactions } from '@ottla/client/test-support'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Scene } from './scene.test-support.ts'

const PARTITIONS = 6
const RECORDS = 120
const RUNS = {
  numRuns: Number(process.env['OTTLA_PROPERTY_RUNS'] ?? 10),
  seed: Number(process.env['OTTLA_PROPERTY_SEED'] ?? 1),
  endOnFailure: true,
}

const programs = fc.record({
  groupProtocol: fc.constantFrom('classic', 'consumer'),
  orderedBy: fc.constantFrom('partition', 'key'),
  inputs: fc.array(
    fc.record({
      durationMs: fc.constantFrom(0, 20, 100, 300, 300, 900, 5000),
      /** Two attempts are in place, and two follow in the retry topic. */
      succeedsAt: fc.constantFrom(1, 1, 1, 1, 2, 3, 4, 5, Infinity),
    }),
    { minLength: RECORDS, maxLength: RECORDS },
  ),
  steps: fc.array(
    fc.record({
      action: fc.constantFrom('join', 'join', 'close', 'crash', 'zombie', 'zombie', 'kill a broker'),
      target: fc.nat(5),
      afterMs: fc.integer({ min: 1, max: 5000 }),
    }),
    { minLength: 4, maxLength: 9 },
  ),
})
type Program = typeof programs extends fc.Arbitrary<infer P> ? P : never

function startMember(scene: Scene, host: string, program: Program, onFailure: (error: unknown) => void): Kafka {
  const kafka = scene.client({ world: scene.worldOf(host) })
  const consumer = kafka.consumer({
    groupId: 'g',
    groupProtocol: program.groupProtocol,
    topics: ['orders'],
    autoOffsetReset: 'earliest',
    exactlyOnce: true,
    retry: { attempts: 2, delaysMs: [500], deadLetterTopic: 'dead' },
    sessionTimeoutMs: 6000,
    heartbeatIntervalMs: 1000,
    rebalanceTimeoutMs: 4000,
  })
  consumer
    .run({
      concurrency: 3,
      orderedBy: program.orderedBy,
      transform: async ({ value, attempt }, output) => {
        const { durationMs, succeedsAt } = program.inputs[Number(value)]!
        await output.send('bills', { key: value, value: attempt < succeedsAt ? 'failed' : value })
        if (durationMs > 0 && attempt === 1) await sleep(scene.clock, durationMs)
        if (succeedsAt === Infinity) throw new NonRetriableError('declined')
        if (attempt < succeedsAt) throw new Error('the provider is down')
      },
    })
    .catch(onFailure)
  return kafka
}

async function runProgram(program: Program): Promise<void> {
  const scene = await Scene.start(3, { 'transaction.state.log.replication.factor': '3' })
  const { clock, cluster } = scene
  const admin = scene.outside.admin()
  await clock.drive(admin.topics.create(['orders', 'bills', 'dead'].map((name) => ({ name, partitions: PARTITIONS }))))
  const ids = Array.from({ length: RECORDS }, (_, id) => id)
  await clock.drive(
    scene.outside.producer().sendBatch(
      'orders',
      ids.map((id) => ({ key: `${id % 30}`, value: `${id}` })),
    ),
  )
  const members = new Map<string, Kafka>()
  const failures: unknown[] = []
  let nextHost = 0
  const join = (): void => {
    const host = `app-${nextHost++}`
    members.set(
      host,
      startMember(scene, host, program, (error) => {
        if (members.has(host)) failures.push(error)
      }),
    )
  }
  join()
  join()
  await clock.runFor(2000)
  for (const { action, target, afterMs } of program.steps) {
    await clock.runFor(afterMs)
    const [host, kafka] = [...members][target % members.size]!
    if (action === 'zombie') clock.schedule(9000, scene.cutOff(host))
    if (action === 'crash') scene.cutOff(host)
    if (action === 'crash' || action === 'close') {
      members.delete(host)
      void kafka.close().catch(() => {})
    }
    if (action === 'join' || members.size === 0) join()
    if (action !== 'kill a broker') continue
    cluster.kill((target % 3) + 1)
    await clock.runFor(afterMs * 3)
    await clock.drive(cluster.start((target % 3) + 1))
  }
  const idsIn = async (topic: string): Promise<number[]> =>
    (await scene.read(topic)).map(({ value }) => Number(value)).sort((a, b) => a - b)
  const isDone = async (): Promise<boolean> => (await idsIn('bills')).length + (await idsIn('dead')).length >= RECORDS
  for (let round = 0; round < 30 && !(await isDone()); round++) await clock.runFor(10_000)
  // Late duplicates need time to appear.
  await clock.runFor(30_000)
  const succeeds = (id: number): boolean => program.inputs[id]!.succeedsAt <= 4
  expect(await idsIn('bills'), 'exactly once').toEqual(ids.filter(succeeds))
  expect(await idsIn('dead'), 'exactly once').toEqual(ids.filter((id) => !succeeds(id)))
  expect(failures).toEqual([])
}

it('keeps output, retries and dead letters exact through faults', async () => {
  await fc.assert(fc.property(programs, runProgram), RUNS)
})

it('catches a planted bug: a commit that the group cannot fence', async () => {
  const { sendOffsets } = Transactions.prototype as { sendOffsets: Transactions['sendOffsets'] }
  const spy = vi.spyOn(Transactions.prototype, 'sendOffsets').mockImplementation(function (
    this: Transactions,
    { groupId },
    offsets,
  ) {
    return sendOffsets.call(this, { groupId }, offsets)
  })
  onTestFinished(() => spy.mockRestore())
  await expect(fc.assert(fc.property(programs, runProgram), RUNS)).rejects.toHaveProperty(
    'cause.message',
    expect.stringContaining('exactly once'),
  )
})
