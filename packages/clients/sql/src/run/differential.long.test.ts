/**
 * Compares the final results of windows and joins with those of SQLite.
 *
 * @module-tag heavy
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { Catalog, type PersistentQuery } from '../catalog/catalog.ts'
import { type Change, prepareCommand } from '../catalog/commands.ts'
import { parseScript } from '../language/statements.ts'
import { RULE_NAMES, type RuleName } from '../plan/optimizer.ts'
import { recordsOf, Script } from '../script.test-support.ts'
import {
  DECLARATIONS,
  type Event,
  generateEvents,
  generateQueries,
  type QueryPair,
} from './differential.test-support.ts'
import type { Environment } from './environment.ts'
import type { KillOptions } from './killed-queries.test-support.ts'
import { RunningQuery } from './persistent-query.ts'

const TOPICS = ['prices', 'stock', 'orders', 'payments', 'sales'] as const
const CHUNK_SIZE = 200

const normalize = (rows: readonly unknown[][]): string[] =>
  rows
    .filter(([key]) => key !== -1)
    .map(String)
    .sort()

function batchResult(events: readonly Event[], sql: string): string[] {
  using database = new DatabaseSync(':memory:')
  for (const topic of TOPICS) database.exec(`create table ${topic} (id int, item int, amount int, ts int)`)
  for (const { topic, id, item, amount, ts } of events) {
    database.exec(`insert into ${topic} values (${id}, ${item}, ${amount}, ${ts})`)
  }
  const statement = database.prepare(sql)
  statement.setReturnArrays(true)
  return normalize(statement.all() as unknown as unknown[][])
}

async function sinkResult(kafka: Kafka, { name, kind, streaming }: QueryPair): Promise<string[]> {
  let records = await recordsOf(kafka, name.toUpperCase())
  // A final result must be written only once, so only changes are compacted.
  if (kind === 'table' && streaming.endsWith('changes')) {
    records = [...new Map(records.map((record) => [record.key!.toString('hex'), record])).values()]
  }
  const rows = records.filter(({ value }) => value !== null)
  return normalize(
    rows.map(({ key, value }) => [
      Number.parseInt(String(key), 10),
      ...Object.values(JSON.parse(String(value)) as Record<string, unknown>),
    ]),
  )
}

async function produce(kafka: Kafka, events: readonly Event[]): Promise<void> {
  await using producer = kafka.producer()
  for (const topic of TOPICS) {
    const records = events.filter((event) => event.topic === (topic === 'sales' ? 'orders' : topic))
    if (records.length > 0) {
      await producer.sendBatch(
        topic,
        records.map((event) => ({
          partition: event.partition,
          key: String(topic === 'sales' ? event.item : event.id),
          value: topic === 'stock' && event.amount === 0 ? null : JSON.stringify(event),
        })),
      )
    }
  }
}

async function setUp(partitions: number, seed: number) {
  // The sinks receive records from 2018.
  const server = await startKafka({
    topics: TOPICS.map((name) => ({ name, partitions })),
    config: { 'log.retention.ms': '-1' },
  })
  const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  onTestFinished(() => kafka.close().then(() => server.stop()))
  const problems: string[] = []
  const environment: Environment = {
    kafka,
    registry: new RegistryClient('http://127.0.0.1:1'),
    onProblem: (problem) => void problems.push(problem),
  }
  return {
    brokers: server.brokers,
    kafka,
    environment,
    problems,
    events: generateEvents(seed, partitions),
    pairs: generateQueries(seed),
  }
}

/** Consecutive numbers cycle through all subsets, so the eight runs give each query every combination of rules. */
function ruleSubset(number: number): RuleName[] {
  return RULE_NAMES.filter((_, bit) => (number >> bit) % 2 === 1)
}

async function createQueries(
  pairs: readonly QueryPair[],
  run: number,
  environment: Environment,
): Promise<PersistentQuery[]> {
  const script =
    DECLARATIONS + pairs.map(({ kind, name, streaming }) => `create ${kind} ${name} as ${streaming};`).join('')
  let catalog = Catalog.EMPTY
  for (const statement of parseScript(script)) {
    const disabledRules = ruleSubset(run + catalog.queries.size)
    catalog = catalog.with((await prepareCommand(statement as Change, catalog, { ...environment, disabledRules }))!)
  }
  return [...catalog.queries.values()]
}

/** Fails the query in the middle of its work, without a last commit. Its state is lost. */
async function runUntilCrash(query: PersistentQuery, environment: Environment, maxSteps: number): Promise<void> {
  let steps = 0
  // A query that runs out of input backs off, and would need minutes for its remaining steps.
  const deadlineMs = performance.now() + 10 * maxSteps
  const running = await RunningQuery.open(query, environment, {
    commitIntervalMs: 10,
    mayProcess: () => {
      if (++steps > maxSteps || performance.now() > deadlineMs) throw new Error('injected crash')
      return true
    },
  })
  await expect(running.run()).rejects.toThrow('injected crash')
}

async function runUntilKilled(options: KillOptions): Promise<void> {
  const child = spawn(process.execPath, [join(import.meta.dirname, 'killed-queries.test-support.ts')], {
    stdio: ['pipe', 'inherit', 'inherit'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  child.stdin.end(JSON.stringify(options))
  expect(await once(child, 'exit')).toEqual([null, 'SIGKILL'])
}

const RUNS = [1, 6]
  .flatMap((partitions) =>
    ['live', 'backlog', 'crashes', 'kills'].map((mode, index) => ({ mode, partitions, seed: 10 * partitions + index })),
  )
  .map((options, run) => ({ ...options, run }))

it.each(RUNS)(
  'persistent queries: $mode, $partitions partitions',
  async ({ mode, partitions, seed, run }) => {
    const { brokers, kafka, environment, problems, events, pairs } = await setUp(partitions, seed)
    const queries = await createQueries(pairs, run, environment)
    const pending = [...events]
    for (let crash = 1; mode === 'crashes' && crash <= 3; crash++) {
      await produce(kafka, pending.splice(0, CHUNK_SIZE))
      await Promise.all(queries.map((query) => runUntilCrash(query, environment, 250 * crash)))
    }
    const stateDir = mkdtempSync(join(tmpdir(), 'ottla-differential-'))
    onTestFinished(() => rmSync(stateDir, { recursive: true }))
    for (let kill = 1; mode === 'kills' && kill <= 3; kill++) {
      await produce(kafka, pending.splice(0, CHUNK_SIZE))
      await runUntilKilled({ brokers, queries, stateDir, maxSteps: 250 * kill * queries.length })
    }
    const options = mode === 'kills' ? { stateDir } : {}
    if (mode !== 'live') await produce(kafka, pending.splice(0))
    // Live queries have two members, so watermarks must cross between them.
    const members = mode === 'live' ? [...queries, ...queries] : queries
    const running = await Promise.all(members.map((query) => RunningQuery.open(query, environment, options)))
    const ended = Promise.all(running.map((one) => one.run()))
    while (pending.length > 0) {
      await produce(kafka, pending.splice(0, CHUNK_SIZE))
      await running[0]!.caughtUp()
    }
    await Promise.all(running.map((one) => one.caughtUp()))
    await Promise.all([ended, ...running.map((one) => one.close())])

    for (const pair of pairs) {
      const expected = batchResult(events, pair.batch)
      expect(expected.length, pair.name).toBeGreaterThan(5)
      expect.soft(await sinkResult(kafka, pair), pair.name).toEqual(expected)
    }
    expect(problems.filter(isUnexpected)).toEqual([])
  },
  240_000,
)

it.each([1, 6])(
  'transient queries: %i partitions',
  async (partitions) => {
    const { kafka, environment, events, pairs } = await setUp(partitions, partitions)
    await produce(kafka, events)
    await using script = new Script({ ...environment, disabledRules: partitions === 1 ? RULE_NAMES : [] })
    await script.run(DECLARATIONS)
    for (const { name, streaming, batch } of pairs) {
      const rows = await script.run(streaming)
      expect.soft(normalize(rows.map((row) => Object.values(row))), name).toEqual(batchResult(events, batch))
    }
    expect(script.problems.filter(isUnexpected)).toEqual([])
  },
  120_000,
)

/** The generated orders include items without a price, which the batch join omits too. */
function isUnexpected(problem: string): boolean {
  return !problem.startsWith('a record found no match')
}
