/** What a topic reveals about its records before a query reads them. */
import { TABLES_TOPIC } from '@ottla/base/system-topics'
import { type ConsumerRecord, KafkaError, readRanges } from '@ottla/client'
import { fetchTopicRights, readTableDescriptors, type TableSchemas } from '@ottla/platform'
import { isAvro } from '@ottla/schema'
import { schemaIdOf } from '../formats/captured-rows.ts'
import { declaredTypeOf, embeddedTypeOf } from '../formats/schema-types.ts'
import type { Environment } from '../run/environment.ts'
import { fetchBounds } from '../run/history.ts'
import type { SqlType } from '../types/type.ts'

/** Offsets per partition. The deeper samples are needed only after a bulk deletion. */
const SAMPLE_DEPTHS = [10, 1000, 100_000]
const MAX_SCHEMA_BYTES = 1024 * 1024
/** JsonConverter writes the schema first and without spaces, so a large payload need not be parsed. */
const SCHEMA_PREFIX = '{"schema":'

interface EmbeddedTypes {
  readonly key: SqlType | null
  readonly value: SqlType | null
  readonly timestamp: number
}

interface RowSchema {
  readonly id: number
  readonly type: SqlType
  readonly timestamp: number
}

/** A topic that is missing, or that the user may not inspect, reveals nothing. */
export interface TopicInspector {
  isCompacted(topic: string): Promise<boolean>
  /** What a capture in table mode has declared about this topic. */
  describedSchemas(topic: string): Promise<TableSchemas | null>
  /** The types of the newest row, if it is Connect's JSON with embedded schemas. */
  embeddedTypes(topic: string): Promise<EmbeddedTypes | null>
  /**
   * The Avro schema of the newest row, if a connector wrote it. After a rollback, that is not the subject's latest
   * version. Other topics may have several writers, whose versions alternate without any migration.
   */
  connectorSchema(topic: string): Promise<RowSchema | null>
}

export function topicInspector(environment: Environment): TopicInspector {
  const { kafka, runner = kafka } = environment
  return {
    async isCompacted(topic) {
      const configs = await describeTopicConfigs(topic, { kafka: runner }).catch(ignoreInaccessible)
      return configs?.['cleanup.policy'] === 'compact'
    },
    async describedSchemas(topic) {
      const descriptors = await readTableDescriptors(runner)
      if (descriptors === null && (await this.isCompacted(topic))) {
        environment.onProblem(
          `cannot look up whether ${topic} is a captured table, so only its schemas and rows decide. Grant READ on topic ${TABLES_TOPIC}${runner === kafka ? '' : ' to the SQL server'}`,
        )
      }
      const descriptor = descriptors?.get(topic)
      // A server reads the descriptors under its own account, but their column names are for readers of the topic.
      if (descriptor?.schemas === undefined || !(await fetchTopicRights(kafka, topic)).mayRead) return null
      const current = await kafka.admin().topics.describe(topic).catch(ignoreInaccessible)
      return current?.[0]?.id === descriptor.topicId ? descriptor.schemas : null
    },
    async embeddedTypes(topic) {
      const row = await newestRow(topic, environment).catch(ignoreInaccessible)
      return row && { key: typeOf(row.key), value: typeOf(row.value), timestamp: row.timestamp }
    },
    async connectorSchema(topic) {
      const row = await newestRow(topic, environment).catch(ignoreInaccessible)
      const id = row && schemaIdOf(row)
      const subject = `${topic}-value`
      if (row === null || id === null || !(await environment.registry.idsOf(subject)).includes(id)) return null
      const known = await environment.registry.byId(id, subject)
      const root = isAvro(known.schema) ? known.schema.type : null
      if (root === null || !('name' in root) || !/\.(?:Value|Envelope)$/.test(root.name)) return null
      return { id, type: declaredTypeOf({ known, message: null }), timestamp: row.timestamp }
    },
  }
}

export async function describeTopicConfigs(
  topic: string,
  { kafka }: Pick<Environment, 'kafka'>,
): Promise<Record<string, string | null | undefined>> {
  const [configs] = await kafka.admin().configs.describe({ type: 'topic', name: topic })
  return Object.fromEntries(configs!.entries.map(({ name, value }) => [name, value]))
}

async function newestRow(topic: string, { kafka, responseBudget = null }: Environment): Promise<ConsumerRecord | null> {
  // The client would wait for a missing topic to appear.
  if (!(await kafka.admin().topics.list()).some(({ name }) => name === topic)) return null
  const { starts, ends } = await fetchBounds(kafka, topic)
  let newest: ConsumerRecord | null = null
  const keepNewest = async (records: readonly ConsumerRecord[]): Promise<null> => {
    for (const record of records) {
      if (record.value !== null && record.timestamp >= (newest?.timestamp ?? -1)) newest = record
    }
    return null
  }
  for (const depth of SAMPLE_DEPTHS) {
    const ranges = ends
      .map(({ partition, offset }, index) => ({
        topic,
        partition,
        from: Math.max(starts[index]!.offset, offset - depth),
        to: offset,
      }))
      .filter(({ from, to }) => from < to)
    if (newest !== null || ranges.length === 0) break
    await readRanges(kafka, ranges, keepNewest, { responseBudget })
  }
  return newest
}

function typeOf(bytes: Buffer | null): SqlType | null {
  if (bytes?.toString('latin1', 0, SCHEMA_PREFIX.length) !== SCHEMA_PREFIX) return null
  const schemaEnd = bytes.subarray(0, MAX_SCHEMA_BYTES).indexOf(',"payload":')
  try {
    return embeddedTypeOf(JSON.parse(bytes.toString('utf8', SCHEMA_PREFIX.length, schemaEnd)))
  } catch (error) {
    if (error instanceof SyntaxError) return null
    throw error
  }
}

export function ignoreInaccessible(error: unknown): null {
  const codes = ['UNKNOWN_TOPIC_OR_PARTITION', 'INVALID_TOPIC_EXCEPTION', 'TOPIC_AUTHORIZATION_FAILED']
  if (error instanceof KafkaError && codes.includes(error.code)) return null
  throw error
}
