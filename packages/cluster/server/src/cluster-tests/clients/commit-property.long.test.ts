/**
 * No consuming interface commits a record that was not processed. The judge sees only what a user would: the records
 * that the application has saved, and the offsets that the broker reports to another client.
 *
 * @module-tag heavy
 */
import { sleep } from '@ottla/base'
import { Batch, Feed } from '@ottla/client/test-support'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  type ConsumingInterface,
  DEAD_LETTER_TOPIC,
  INTERFACES,
  type Member,
  TOPIC,
} from './consuming-interfaces.test-support.ts'
import { Scene } from './scene.test-support.ts'

const PARTITIONS = 3
const RECORDS_PER_PARTITION = 12
const RECORDS = PARTITIONS * RECORDS_PER_PARTITION
const GROUP = 'billing'
const CHECK_INTERVAL_MS = 500
const RUNS = {
  numRuns: Number(process.env['OTTLA_PROPERTY_RUNS'] ?? 12),
  seed: Number(process.env['OTTLA_PROPERTY_SEED'] ?? 1),
  endOnFailure: true,
}

const programs = fc.record({
  groupProtocol: fc.constantFrom('classic', 'consumer'),
  /** Whether the application runs the same consumer again after a failure, or replaces it. */
  reusesConsumer: fc.boolean(),
  /** The first delivery of each record. The longest outlasts a rebalance. Later deliveries succeed. */
  deliveries: fc.array(
    fc.record({
      durationMs: fc.constantFrom(0, 0, 0, 20, 20, 300, 900, 5000),
      fails: fc.integer({ min: 1, max: 8 }).map((draw) => draw === 1),
    }),
    { minLength: RECORDS, maxLength: RECORDS },
  ),
  steps: fc.array(
    fc.record({
      action: fc.constantFrom('join', 'close', 'crash', 'disconnect', 'pause'),
      member: fc.nat(3),
      afterMs: fc.constantFrom(1, 30, 700, 3000),
    }),
    { minLength: 2, maxLength: 7 },
  ),
})
type Program = typeof programs extends fc.Arbitrary<infer P> ? P : never

class Application {
  readonly #scene: Scene
  readonly #program: Program
  readonly #create: ConsumingInterface
  readonly #members = new Map<string, Member>()
  readonly #crashed = new Set<string>()
  readonly #delivered = new Set<number>()
  readonly saved = new Set<number>()
  #nextHost = 0

  constructor(scene: Scene, program: Program, create: ConsumingInterface) {
    this.#scene = scene
    this.#program = program
    this.#create = create
  }

  join(): void {
    const host = `app-${this.#nextHost++}`
    const { groupProtocol } = this.#program
    const member = this.#create({
      scene: this.#scene,
      host,
      groupId: GROUP,
      groupProtocol,
      save: ({ partition, offset }) => this.#save(host, partition * RECORDS_PER_PARTITION + offset),
    })
    this.#members.set(host, member)
    void this.#supervise(host, member)
  }

  apply({ action, member: index }: Program['steps'][number]): void {
    const { clock } = this.#scene
    const [host, member] = [...this.#members][index % this.#members.size]!
    switch (action) {
      case 'join':
        return this.join()
      case 'pause':
        member.consumer?.pause()
        return void clock.schedule(2000, () => member.consumer?.resume())
      case 'disconnect':
        return void clock.schedule(8000, this.#scene.cutOff(host))
      case 'crash':
        this.#crashed.add(host)
        this.#scene.cutOff(host)
        return this.#close(host)
      case 'close':
        return this.#close(host)
    }
  }

  #close(host: string): void {
    void this.#members
      .get(host)
      ?.close()
      .catch(() => {})
    this.#members.delete(host)
    if (this.#members.size === 0) this.join()
  }

  async #supervise(host: string, member: Member): Promise<void> {
    do {
      await member.run().catch(() => {})
      await sleep(this.#scene.clock, 100)
    } while (this.#members.has(host) && this.#program.reusesConsumer && member.consumer !== undefined)
    this.#close(host)
  }

  async #save(host: string, id: number): Promise<void> {
    if (!this.#delivered.has(id)) {
      this.#delivered.add(id)
      const { durationMs, fails } = this.#program.deliveries[id]!
      if (durationMs > 0) await sleep(this.#scene.clock, durationMs)
      if (fails) throw new Error('the database is down')
    }
    if (this.#crashed.has(host)) await new Promise(() => {})
    this.saved.add(id)
  }
}

async function runProgram(name: string, program: Program): Promise<void> {
  const scene = await Scene.start()
  const { clock } = scene
  const admin = scene.outside.admin()
  await clock.drive(admin.topics.create({ name: TOPIC, partitions: PARTITIONS }))
  const set = { 'share.auto.offset.reset': 'earliest', 'share.delivery.count.limit': '10' }
  await clock.drive(admin.configs.change({ type: 'group', name: GROUP }, { set }))
  const records = Array.from({ length: RECORDS }, (_, i) => ({
    partition: i % PARTITIONS,
    key: `${i % 5}`,
    value: i % 7 === 6 ? '{' : '"order"',
  }))
  await clock.drive(scene.outside.producer().sendBatch(TOPIC, records))
  const application = new Application(scene, program, INTERFACES[name]!)
  await scene.create(DEAD_LETTER_TOPIC)
  void scene.outside.consumer({ topics: [DEAD_LETTER_TOPIC], autoOffsetReset: 'earliest' }).run(({ headers }) => {
    application.saved.add(
      Number(headers['__dlq.errors.partition']) * RECORDS_PER_PARTITION + Number(headers['__dlq.errors.offset']),
    )
  })
  let committedCount = 0
  const watch = async (durationMs: number): Promise<void> => {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= CHECK_INTERVAL_MS) {
      await clock.runFor(Math.min(leftMs, CHECK_INTERVAL_MS))
      const offsets = await clock.drive(admin.groups.committed(GROUP))
      const committed = offsets.flatMap(({ partition, offset }) =>
        Array.from({ length: offset }, (_, i) => partition * RECORDS_PER_PARTITION + i),
      )
      expect(
        committed.filter((id) => !application.saved.has(id)),
        'committed but not processed',
      ).toEqual([])
      committedCount = committed.length
    }
  }
  application.join()
  for (const step of program.steps) {
    await watch(step.afterMs)
    application.apply(step)
  }
  // An interface could satisfy the property by never committing.
  for (let second = 0; second < 400 && committedCount < RECORDS; second++) await watch(1000)
  expect(committedCount, 'eventually committed').toBe(RECORDS)
}

const property = (name: string) => fc.property(programs, (program) => runProgram(name, program))

it.for(Object.keys(INTERFACES))('%s commits all processed records, and no others', async (name) => {
  await fc.assert(property(name), RUNS)
})

describe('a planted bug is caught', () => {
  const { track } = Batch.prototype as { track: Batch<never>['track'] }
  const acknowledgesAtOnce = () =>
    vi.spyOn(Batch.prototype, 'track').mockImplementation(function (this: Batch<never>, raw, count) {
      const acknowledge = track.call(this, raw, count)
      acknowledge()
      return acknowledge
    })
  const { release } = Feed.prototype as { release: Feed<never>['release'] }
  const skipsFailedRecord = () =>
    vi.spyOn(Feed.prototype, 'release').mockImplementation(function (this: Feed<never>, batch, done) {
      release.call(this, batch as Batch<never>, done + 1)
    })
  const ignoresResult = () =>
    vi
      .spyOn(Feed.prototype, 'process')
      .mockImplementation((_batch, _raw, record, call) => void Promise.allSettled([call(record, undefined as never)]))

  it.for([
    ['loop', 'skips a failed record', skipsFailedRecord],
    ['eachBatch', 'skips a failed record', skipsFailedRecord],
    ['eachRecord', 'does not await its handler', ignoresResult],
    ['eachRecord by key', 'commits past a slower key', acknowledgesAtOnce],
    ['Node stream', 'commits what it has read ahead', acknowledgesAtOnce],
  ] as const)('%s %s', async ([name, , plant]) => {
    const spy = plant()
    onTestFinished(() => spy.mockRestore())
    await expect(fc.assert(property(name), RUNS)).rejects.toHaveProperty(
      'cause.message',
      expect.stringContaining('committed but not processed'),
    )
  })
})
