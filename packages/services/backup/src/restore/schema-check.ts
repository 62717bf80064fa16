/** Checks that the schema ids in the records of one topic mean the same in the target as in the backup. */

import { forEachConcurrently } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { isControlBatch } from '@ottla/protocol'
import { detectSchema, headerName, isLikelySchema } from '@ottla/schema/frame'
import * as v from 'valibot'
import type { Archive } from '../archive.ts'
import { BackupError } from '../format.ts'
import type { Report } from '../report.ts'
import { readCommitted } from '../source.ts'
import { recordsOf } from '../transactions.ts'
import { CONCURRENCY, type ProgressObserver, startStep, sum } from '../work.ts'
import type { Cut } from './cut.ts'
import { chunksBelow } from './partition-restore.ts'
import { formatNames } from './target.ts'

const versionSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    subject: v.string(),
    version: v.number(),
    id: v.number(),
    schema: v.string(),
    schemaType: v.nullish(v.string(), 'AVRO'),
    references: v.nullish(v.array(v.object({ name: v.string(), subject: v.string(), version: v.number() })), []),
    ruleSet: v.nullish(v.unknown(), null),
  }),
)
type SchemaVersion = v.InferOutput<typeof versionSchema>
/** The subject versions of a registry, by record key. */
type Registry = Map<string, SchemaVersion>

export interface SchemaCheck {
  readonly schemasTopic: string
  /** Undefined if the backup lacks the registry's topic. */
  readonly schemasCut: Cut | undefined
  readonly cuts: readonly Cut[]
}

/** Rejects with a BackupError if the target lacks a schema that the records use, or has another one under its id. */
export async function checkSchemaIds(
  kafka: Kafka,
  archive: Archive,
  { schemasTopic, schemasCut, cuts }: SchemaCheck,
  report: Report,
  observer: ProgressObserver,
): Promise<void> {
  const saved = schemasCut === undefined ? [] : await readSavedSchemas(archive, schemasCut)
  const mismatched = mismatchedIds(saved, await readCurrentSchemas(kafka, schemasTopic))
  const { used, hasUnknownId, hasGuid } = await scanRecords(archive, cuts, new Set(saved.map(({ id }) => id)), observer)
  const conflicts = [...used].filter((id) => mismatched.has(id)).map(String)
  if (conflicts.length > 0) {
    throw new BackupError(
      `the records use schema ids that are missing or have a different schema in this cluster: ${formatNames(conflicts)}. Import the schemas with their ids, or restore into an empty cluster. --no-schema-check restores the records anyway`,
    )
  }
  // A GUID is a hash of its schema, so it can be missing but never wrong.
  if (hasUnknownId || (hasGuid && (saved.length === 0 || mismatched.size > 0))) {
    report.problems.add(
      `some records appear to refer to schemas that could not be checked against ${schemasTopic}. Name the registry's topic with --schemas-topic, or add --no-schema-check`,
    )
  }
}

function applyRecord(registry: Registry, { key, value }: { key: Buffer | null; value: Buffer | null }): void {
  const { success, output } = v.safeParse(versionSchema, String(value))
  if (success) registry.set(String(key), output)
  else if (value === null) registry.delete(String(key))
}

async function readSavedSchemas(archive: Archive, cut: Cut): Promise<SchemaVersion[]> {
  const registry: Registry = new Map()
  for (const chunk of chunksBelow(cut)) {
    for (const batch of await archive.chunk(chunk)) {
      for (const record of recordsOf(batch)) {
        if (record.offset < cut.offset) applyRecord(registry, record)
      }
    }
  }
  return [...registry.values()]
}

async function readCurrentSchemas(kafka: Kafka, topic: string): Promise<SchemaVersion[]> {
  if (!(await kafka.admin().topics.list()).some(({ name }) => name === topic)) return []
  const registry: Registry = new Map()
  const [range] = await kafka.admin().offsets.ranges(topic)
  for await (const records of readCommitted(kafka, range!)) {
    for (const record of records) applyRecord(registry, record)
  }
  return [...registry.values()]
}

/** Records do not name their schema context, so an id must match in every context that has it. */
function mismatchedIds(saved: readonly SchemaVersion[], current: readonly SchemaVersion[]): Set<number> {
  const currentDefinitions = new Set(definitionsOf(current))
  const savedDefinitions = definitionsOf(saved)
  return new Set(saved.filter((_, index) => !currentDefinitions.has(savedDefinitions[index]!)).map(({ id }) => id))
}

/** For each version, a comparable form of its context, its id, and the content of it and all that it references. */
function definitionsOf(versions: readonly SchemaVersion[]): string[] {
  const contextOf = (subject: string): string => /^:\.[^:]*:/.exec(subject)?.[0] ?? ''
  const byName = new Map(versions.map((found) => [`${found.subject}/${found.version}`, found]))
  return versions.map((root) => {
    const reachable = new Set([root])
    for (const referrer of reachable) {
      for (const { subject, version } of referrer.references) {
        const context = contextOf(subject) === '' ? contextOf(referrer.subject) : ''
        const referenced = byName.get(`${context}${subject}/${version}`)
        if (referenced !== undefined) reachable.add(referenced)
      }
    }
    const contents = Array.from(reachable, ({ schemaType, schema, ruleSet }) => [schemaType, schema, ruleSet])
    return JSON.stringify([contextOf(root.subject), root.id, contents])
  })
}

async function scanRecords(
  archive: Archive,
  cuts: readonly Cut[],
  knownIds: ReadonlySet<number>,
  observer: ProgressObserver,
): Promise<{ used: Set<number>; hasUnknownId: boolean; hasGuid: boolean }> {
  const found = { used: new Set<number>(), hasUnknownId: false, hasGuid: false }
  const scanBatch = (batch: Buffer, cut: Cut): void => {
    for (const record of recordsOf(batch).filter(({ offset }) => offset >= cut.log.start && offset < cut.offset)) {
      for (const part of ['key', 'value'] as const) {
        const header = record.headers.findLast(({ key }) => String(key) === headerName(part))
        const payload = record[part] === null ? null : detectSchema(record[part], header?.value)
        if (payload === null) continue
        const { schema } = payload.frame
        if ('guid' in schema) found.hasGuid ||= isLikelySchema(payload)
        else if (knownIds.has(schema.id)) found.used.add(schema.id)
        else found.hasUnknownId ||= isLikelySchema(payload)
      }
    }
  }
  const advance = startStep(observer, 'bytes checked', sum(cuts.flatMap(chunksBelow).map(({ size }) => size)))
  await forEachConcurrently(cuts, CONCURRENCY, async (cut) => {
    for (const chunk of chunksBelow(cut)) {
      for (const batch of await archive.chunk(chunk)) {
        if (!isControlBatch(batch, 0)) scanBatch(batch, cut)
      }
      advance(chunk.size)
    }
  })
  return found
}
