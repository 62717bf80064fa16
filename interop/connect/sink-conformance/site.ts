// One cluster with a worker that runs every sink on one topic.
import { randomBytes } from 'node:crypto'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { expect, onTestFinished, vi } from 'vitest'
import { freshStart, runOttla } from '../../harness/targets/ottla.ts'
import { type ConnectWorker, SHORT_GROUP_SESSIONS, SHORT_SESSIONS, startWorker } from '../workers.ts'
import type { Sink } from './targets.ts'

export const WAIT = { timeout: 90_000, interval: 300 }
/** A multiple of the S3 sink's file size with two and with three partitions. */
const KEYS = 30
const SCHEMA = { type: 'struct', fields: ['id', 'padding'].map((field) => ({ field, type: 'string' })) }

interface TaskStatus {
  readonly state: string
  readonly trace?: string
}

const idsOf = (round: string): string[] => Array.from({ length: KEYS }, (_, key) => `${round}-${key}`)

export class Site {
  readonly kafka: Kafka
  readonly #bootstrap: string
  readonly #topic: string
  readonly #sinks: readonly Sink[]
  readonly #dir = mkdtempSync(join(tmpdir(), 'interop-sinks-'))
  #worker: ConnectWorker | null = null

  private constructor(bootstrap: string, topic: string, sinks: readonly Sink[]) {
    this.kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
    this.#bootstrap = bootstrap
    this.#topic = topic
    this.#sinks = sinks
  }

  /** Everything stops with the test. */
  static async start(topic: string, sinks: readonly Sink[]): Promise<Site> {
    const clusterId = Buffer.concat([Buffer.of(1), randomBytes(15)]).toString('base64url')
    const broker = await freshStart({ ...SHORT_GROUP_SESSIONS, 'auto.create.topics.enable': 'false' }, clusterId)
    const site = new Site(broker.bootstrap, topic, sinks)
    onTestFinished(async () => {
      await site.killWorker()
      await site.kafka.close()
      await broker.kill()
    })
    return site
  }

  async createTopic(): Promise<void> {
    await this.kafka.admin().topics.create({ name: this.#topic, partitions: 2 })
  }

  /** Writes one record for each key. All rounds have the same timestamp, so a sink cannot tell them apart by time. */
  async produce(
    round: string,
    { partitions = 2, recordBytes = 0 }: { readonly partitions?: number; readonly recordBytes?: number } = {},
  ): Promise<void> {
    await using kafka = new Kafka({ brokers: [this.#bootstrap], logger: 'error' })
    const records = idsOf(round).map((id, key) => ({
      key: String(key),
      partition: key % partitions,
      timestamp: Math.floor(performance.timeOrigin),
      value: JSON.stringify({ schema: SCHEMA, payload: { id, padding: 'x'.repeat(recordBytes) } }),
    }))
    await kafka.producer().sendBatch(this.#topic, records)
  }

  /** Errors are tolerated, so a sink that blames a record for an accident loses it. */
  async startWorker({ commits = true }: { readonly commits?: boolean } = {}): Promise<void> {
    const properties = { ...SHORT_SESSIONS, 'offset.flush.interval.ms': commits ? '300' : '3600000' }
    const worker = await startWorker('ottla', 'connect', this.#bootstrap, this.#dir, properties)
    this.#worker = worker
    for (const { name, config } of this.#sinks) {
      const common = { topics: this.#topic, 'tasks.max': commits ? '2' : '1', 'errors.tolerance': 'all' }
      const [status, body] = await worker.ask('PUT', `/connectors/${name}/config`, {
        ...common,
        ...config(this.#topic),
      })
      expect(status, JSON.stringify(body)).toBeLessThan(300)
      await worker.ask('PUT', `/connectors/${name}/resume`)
    }
  }

  async reconfigure({ name }: Sink, settings: Readonly<Record<string, string>>): Promise<void> {
    expect((await this.#worker!.ask('PATCH', `/connectors/${name}/config`, settings))[0]).toBe(200)
  }

  async killWorker(): Promise<void> {
    await this.#worker?.kill()
    this.#worker = null
  }

  async backUp(): Promise<string> {
    const store = join(this.#dir, 'backup')
    await runOttla(['backup', 'create', store, '-b', this.#bootstrap])
    return store
  }

  async restoreTopic(store: string): Promise<void> {
    await runOttla(['backup', 'restore', store, '--topic', this.#topic, '--allow-reprocessing', '-b', this.#bootstrap])
  }

  /** Backs this cluster up, and restores it into a new one. */
  async restoredCopy(): Promise<Site> {
    const store = await this.backUp()
    const copy = await Site.start(this.#topic, this.#sinks)
    await runOttla(['backup', 'restore', store, '-b', copy.#bootstrap])
    return copy
  }

  async tasksOf({ name }: Sink): Promise<readonly TaskStatus[]> {
    const [, status] = await this.#worker!.ask('GET', `/connectors/${name}/status`)
    return (status as { tasks?: TaskStatus[] }).tasks ?? []
  }

  /** Waits until the sink has committed all records, and reports no problem. */
  async expectCaughtUp(sink: Sink): Promise<void> {
    await vi.waitFor(async () => {
      expect(
        (await this.tasksOf(sink)).flatMap(({ trace }) => trace ?? []),
        sink.name,
      ).toEqual([])
      const ends = await this.kafka.admin().offsets.list(this.#topic, 'end')
      const [, body] = await this.#worker!.ask('GET', `/connectors/${sink.name}/offsets`)
      const { offsets } = body as { offsets: { offset: { kafka_offset: number } }[] }
      const committed = offsets.reduce((sum, { offset }) => sum + offset.kafka_offset, 0)
      expect(committed, sink.name).toBe(ends.reduce((sum, { offset }) => sum + offset, 0))
    }, WAIT)
  }

  async expectRetrying(sink: Sink, reason: RegExp): Promise<void> {
    const retrying = { state: 'RUNNING', trace: expect.stringMatching(reason) as unknown }
    await vi.waitFor(
      async () => expect(await this.tasksOf(sink), sink.name).toContainEqual(expect.objectContaining(retrying)),
      WAIT,
    )
  }

  async expectFailure(sink: Sink, message: RegExp): Promise<void> {
    const failed = { state: 'FAILED', trace: expect.stringMatching(message) as unknown }
    await vi.waitFor(
      async () => expect(await this.tasksOf(sink), sink.name).toContainEqual(expect.objectContaining(failed)),
      WAIT,
    )
  }

  async expectStored({ name, keeps, read }: Sink, rounds: readonly string[]): Promise<void> {
    const expected = (keeps === 'the last record of each key' ? rounds.slice(-1) : rounds).flatMap(idsOf)
    await vi.waitFor(async () => {
      const stored = await read(this.#topic)
      expect([...(keeps === 'each record at least once' ? new Set(stored) : stored)].sort(), name).toEqual(
        expected.sort(),
      )
    }, WAIT)
  }
}
