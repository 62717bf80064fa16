import { Kafka } from '@ottla/client'
import { RegistryClient, SchemaError } from '@ottla/schema'
import {
  buildTopology,
  Catalog,
  type Change,
  type Environment,
  insertValues,
  parseScript,
  prepareCommand,
  type Source,
  SqlError,
} from '@ottla/sql'
import { ProcessingError, TopologyRunner } from '@ottla/streams'
import type { RunningKafka } from '@ottla/testing'
import { KSQLDB_DEFAULTS } from '../ksqldb-defaults.ts'
import type { Case, Verdict } from './cases.ts'
import { compareColumns, compareRecords } from './compare.ts'
import { createTopics, deleteFixtures, registerSchemas } from './fixtures.ts'
import { decodeRecord, encodeRecord, type StoredRecord } from './records.ts'

/** Leaves the cluster empty. Rejects if the runner fails or a query crashes, which is never a known difference. */
export async function runCase(testCase: Case, cluster: RunningKafka): Promise<Verdict> {
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const problems: string[] = []
  const registry = new RegistryClient(cluster.registryUrl)
  const environment: Environment = {
    ...KSQLDB_DEFAULTS,
    kafka,
    registry,
    onProblem: (problem) => void problems.push(problem),
  }
  try {
    const verdict = await judge(testCase, environment)
    if (verdict.outcome !== 'different' || problems.length === 0) return verdict
    return { outcome: 'reported', detail: `${verdict.detail}; ${problems[0]}` }
  } finally {
    await deleteFixtures(environment)
  }
}

async function judge(testCase: Case, environment: Environment): Promise<Verdict> {
  const expectsError = testCase.expectedException !== undefined
  const statements = await registerSchemas(testCase, environment)
  await createTopics(testCase, environment)
  let catalog: Catalog
  try {
    catalog = await execute(statements, environment)
  } catch (error) {
    if (!isRefusal(error)) throw error
    return { outcome: expectsError ? 'rejected' : 'refused', detail: error.message }
  }
  const log: StoredRecord[] = []
  for (const input of testCase.inputs ?? []) {
    const source = sourceOf(input.topic, catalog)
    if (source !== undefined) log.push(await encodeRecord(input, source, environment.registry))
  }
  try {
    await runQueries(catalog, log, environment)
  } catch (error) {
    if (!expectsError || !isRefusal(error instanceof ProcessingError ? error.cause : error)) throw error
    return { outcome: 'rejected', detail: String(error) }
  }
  return expectsError ? { outcome: 'accepted', detail: '' } : await verify(testCase, catalog, log, environment)
}

function isRefusal(error: unknown): error is SqlError | SchemaError {
  return error instanceof SqlError || error instanceof SchemaError
}

async function execute(scripts: readonly string[], environment: Environment): Promise<Catalog> {
  let catalog = Catalog.EMPTY
  for (const statement of scripts.flatMap((script) => [...parseScript(script)])) {
    if (statement.type === 'insert values') {
      await insertValues(statement, catalog, environment)
    } else {
      const command = await prepareCommand(statement as Change, catalog, environment)
      if (command !== null) catalog = catalog.with(command)
    }
  }
  return catalog
}

function sourceOf(topic: string, catalog: Catalog): Source | undefined {
  return [...catalog.sources.values()].findLast((source) => source.topic === topic)
}

/** Appends the output of each query to `log`, where later queries read it. */
async function runQueries(catalog: Catalog, log: StoredRecord[], environment: Environment): Promise<void> {
  for (const query of catalog.queries.values()) {
    const runner = new TopologyRunner((await buildTopology(query, environment)).topology, {
      now: Date.now,
      output: (topic, record) => {
        if (topic === query.sink.topic) log.push({ ...record, topic })
      },
    })
    for (const record of log.filter(({ topic }) => runner.reads(topic))) await runner.process(record.topic, record)
  }
}

async function verify(
  { outputs = [], post }: Case,
  catalog: Catalog,
  log: readonly StoredRecord[],
  { registry }: Environment,
): Promise<Verdict> {
  let minor: Verdict | null = null
  const expectedByTopic = Map.groupBy(outputs, (output) => output.topic)
  // A case may omit intermediate topics, but one that lists no output at all expects none.
  if (outputs.length === 0) {
    for (const { sink } of catalog.queries.values()) expectedByTopic.set(sink.topic, [])
  }
  for (const [topic, expected] of expectedByTopic) {
    // ksqlDB's repartition and changelog topics have no counterpart.
    if (topic.startsWith('_confluent-ksql-')) continue
    const source = sourceOf(topic, catalog)
    if (source === undefined) throw new Error(`no source has the topic ${topic}`)
    const stored = log.filter((record) => record.topic === topic)
    const actual = await Promise.all(stored.map((record) => decodeRecord(record, source, registry)))
    const verdict = compareRecords(expected, actual, source)
    if (verdict?.outcome === 'different') return verdict
    minor ??= verdict
  }
  for (const { name, schema } of post?.sources ?? []) {
    const source = catalog.sources.get(name)
    if (source === undefined) return { outcome: 'different', detail: `there is no source ${name}` }
    if (schema) minor ??= compareColumns(schema, source)
  }
  return minor ?? { outcome: 'right', detail: '' }
}
