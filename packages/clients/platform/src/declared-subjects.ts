import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import { type ConsumerRecord, type Kafka, readRanges } from '@ottla/client'
import { decodeSchemaless } from '@ottla/schema/schemaless'
import { describeIfReadable, ignoreInaccessible } from './topic-rights.ts'

interface SubjectRecord {
  readonly keytype?: string
  readonly subject?: string
  readonly version?: number
  readonly deleted?: boolean
}

/**
 * Resolves to those of `subjects` that have a version in `_schemas`, for a writer that cannot reach the registry.
 * Finds none if the user may not read that topic. Rejects with a KafkaError.
 */
export async function findDeclaredSubjects(kafka: Kafka, subjects: readonly string[]): Promise<string[]> {
  const declared = await readDeclaredSubjects(kafka)
  return subjects.filter((subject) => declared?.has(subject))
}

/** Resolves to null if `_schemas` is missing or the user may not read it. Rejects with a KafkaError. */
export async function readDeclaredSubjects(kafka: Kafka): Promise<Set<string> | null> {
  if ((await describeIfReadable(kafka, SCHEMAS_TOPIC)) === null) return null
  const versions = new Map<string, Set<number>>()
  const apply = (record: ConsumerRecord): void => {
    const { keytype, subject = '', version } = parse(record.key) ?? {}
    const live = versions.get(subject) ?? new Set<number>()
    versions.set(subject, live)
    const value = parse(record.value)
    if (keytype === 'SCHEMA') live[value === null || value.deleted === true ? 'delete' : 'add'](version!)
    if (keytype !== 'DELETE_SUBJECT' || value === null) return
    for (const each of live) {
      if (each <= value.version!) live.delete(each)
    }
  }
  const { offsets } = kafka.admin()
  const [starts, ends] = await Promise.all([offsets.list(SCHEMAS_TOPIC, 'start'), offsets.list(SCHEMAS_TOPIC, 'end')])
  const ranges = starts.map(({ topic, partition, offset }, index) => ({
    topic,
    partition,
    from: offset,
    to: ends[index]!.offset,
  }))
  try {
    await readRanges(kafka, ranges, async (records) => {
      records.forEach(apply)
      return null
    })
  } catch (error) {
    return ignoreInaccessible(error)
  }
  return new Set([...versions].flatMap(([subject, live]) => (live.size > 0 ? subject : [])))
}

function parse(bytes: Buffer | null): SubjectRecord | null {
  const decoded = bytes && decodeSchemaless(bytes)
  return decoded?.kind === 'json' ? (decoded.value as SubjectRecord | null) : null
}
