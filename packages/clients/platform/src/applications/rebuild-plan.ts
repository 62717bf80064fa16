/** Plans the recomputation of an application from its inputs, and of those that depend on its outputs. */
import { maxOf } from '@ottla/base/arrays'
import { isSqlGroup } from '@ottla/base/system-topics'
import type { Kafka, PlannedOffset, ResetTarget } from '@ottla/client'
import {
  type Applications,
  combine,
  findApplications,
  type Impact,
  impactOfRepeats,
  readersOf,
  storeNames,
  undeclaredReaders,
} from './applications.ts'
import { hasOffsetGaps } from './compaction.ts'
import {
  type Manifest,
  type ManifestInput,
  ManifestStore,
  type PendingRebuild,
  partTopic,
  rebuildCommand,
} from './manifest.ts'
import { findOthersRecord } from './other-writers.ts'
import { findRepeatingGroups, type RepeatingGroup } from './repeating-groups.ts'

/** What a rebuild needs to know. For an application without a manifest, the user supplies it. */
export interface RebuildSubject {
  readonly id: string
  readonly manifest: Manifest | null
  readonly inputs: readonly (Pick<ManifestInput, 'topic' | 'roles' | 'startOffsets'> & Partial<ManifestInput>)[]
  /** The inputs that the application writes itself. It skips their old records, because it writes them again. */
  readonly intermediateTopics: readonly string[]
  readonly internalTopics: readonly string[]
}

export interface RebuildOptions {
  /** Where streams start. Tables always start at their beginning. */
  readonly from: ResetTarget
  readonly clearsOutputs: boolean
  /** The client of the user for whom a service plans. It may be able to describe further groups. */
  readonly user?: Kafka
}

export interface PlannedRebuild extends RebuildSubject {
  readonly targets: ReadonlyMap<string, ResetTarget>
  readonly offsets: readonly PlannedOffset[]
}

export interface RebuildPlan extends Impact {
  readonly request: PendingRebuild
  /** The requested one comes first. */
  readonly applications: readonly PlannedRebuild[]
  /** The outputs whose records are deleted. */
  readonly truncated: readonly string[]
  /** The compacted outputs, whose keys get tombstones. */
  readonly tombstoned: readonly string[]
  /** The compacted outputs of SQL queries, which delete the keys without a new result once they have caught up. */
  readonly reconciled: readonly string[]
  /** True if keeping the outputs is a problem for an application downstream. */
  readonly needsClearedOutputs: boolean
  /** The consumer groups that would process results again. Only their owners know whether that does harm. */
  readonly repeatingGroups: readonly RepeatingGroup[]
}

const START: ResetTarget = { to: 'start' }

export function subjectOf(id: string, manifest: Manifest): RebuildSubject {
  const inputs = manifest.inputs.filter(({ roles }) => !roles.includes('global'))
  return {
    id,
    manifest,
    inputs,
    intermediateTopics: inputs.map(({ topic }) => topic).filter((topic) => manifest.outputs.includes(topic)),
    internalTopics: [...manifest.parts, ...manifest.retired].map((part) => partTopic(id, part)),
  }
}

export function isStart(target: ResetTarget): boolean {
  return 'to' in target && target.to === 'start'
}

/** Changes nothing. */
export async function planRebuild(
  kafka: Kafka,
  subject: RebuildSubject,
  options: RebuildOptions,
): Promise<RebuildPlan> {
  const all = await findApplications(kafka)
  const existing = new Set((await kafka.admin().topics.list({ internal: true })).map(({ name }) => name))
  const outputsOf = ({ manifest }: RebuildSubject): string[] =>
    manifest?.outputs.filter((topic) => existing.has(topic)) ?? []
  const subjects = [subject]
  const [truncated, tombstoned, reconciled] = [new Set<string>(), new Set<string>(), new Set<string>()]
  // The iteration also visits the applications that it adds.
  for (const writer of options.clearsOutputs ? subjects : []) {
    for (const topic of outputsOf(writer)) {
      const isTable = await isCompacted(kafka, topic)
      // Unlike a query, an application may not be allowed to read its outputs.
      ;(isTable ? (isSqlGroup(writer.id) ? reconciled : tombstoned) : truncated).add(topic)
      for (const { id, manifest } of isTable ? [] : await readersOf(kafka, all, topic)) {
        if (!subjects.some((known) => known.id === id)) subjects.push(subjectOf(id, manifest))
      }
    }
  }
  for (const topic of await findOwnTables(kafka, all, subject.id, outputsOf(subject), options)) reconciled.add(topic)
  const applications: PlannedRebuild[] = []
  const request = { root: subject.id, clearsOutputs: options.clearsOutputs }
  const impacts = [await checkInterrupted(kafka, request)]
  for (const { inputs, internalTopics, ...rest } of subjects) {
    const present = {
      ...rest,
      inputs: inputs.filter(({ topic }) => existing.has(topic)),
      internalTopics: internalTopics.filter((topic) => existing.has(topic)),
    }
    const from = rest.id === subject.id ? options.from : START
    const planned = await planOffsets(kafka, present, from)
    applications.push(planned)
    const problems = inputs.flatMap(({ topic }) =>
      existing.has(topic) ? [] : `input ${topic} of ${rest.id} no longer exists`,
    )
    impacts.push(
      { effects: [], problems },
      await checkInputs(kafka, planned, truncated, options),
      await checkGlobalTables(kafka, planned, existing),
    )
  }
  const cleared = { truncated: [...truncated], tombstoned: [...tombstoned], reconciled: [...reconciled] }
  const isRepeated = applications[0]!.offsets.some(({ before, offset }) => before === null || offset < before)
  const kept = options.clearsOutputs || !isRepeated ? [] : outputsOf(subject).filter((topic) => !reconciled.has(topic))
  const downstream = await checkOutputs(kafka, all, subjects, { ...cleared, kept })
  for (const topic of options.clearsOutputs ? [...truncated, ...tombstoned, ...reconciled] : []) {
    const ids = subjects.map(({ id }) => id)
    impacts.push({ effects: [], problems: await findOtherWriters(kafka, all, topic, ids) })
  }
  const needsClearedOutputs = kept.length > 0 && downstream.problems.length > 0
  return {
    request,
    applications,
    ...cleared,
    needsClearedOutputs,
    repeatingGroups: await findRepeatingGroups(kafka, all, downstream.written, options.user),
    ...combine([...impacts, downstream]),
  }
}

/** Even without `clearsOutputs`, a query replaces the rows of the tables that it alone writes. */
async function findOwnTables(
  kafka: Kafka,
  all: Applications,
  id: string,
  outputs: readonly string[],
  { clearsOutputs, from }: RebuildOptions,
): Promise<string[]> {
  if (clearsOutputs || !isSqlGroup(id) || !isStart(from)) return []
  const tables: string[] = []
  for (const topic of outputs) {
    if ((await isCompacted(kafka, topic)) && (await findOtherWriters(kafka, all, topic, [id])).length === 0) {
      tables.push(topic)
    }
  }
  return tables
}

async function checkInterrupted(kafka: Kafka, { root, clearsOutputs }: PendingRebuild): Promise<Impact> {
  const { rebuild } = await new ManifestStore(kafka, root).read()
  const isFinishable = rebuild === null || (rebuild.root === root && (clearsOutputs || !rebuild.clearsOutputs))
  const problems = isFinishable ? [] : [`a rebuild was interrupted, and only ${rebuildCommand(rebuild)} finishes it`]
  return { effects: [], problems }
}

async function planOffsets(kafka: Kafka, subject: RebuildSubject, from: ResetTarget): Promise<PlannedRebuild> {
  const targets = new Map(
    subject.inputs.map(({ topic, roles }): [string, ResetTarget] => {
      if (subject.intermediateTopics.includes(topic)) return [topic, { to: 'end' }]
      return [topic, roles.includes('table') ? START : from]
    }),
  )
  return { ...subject, targets, offsets: await resolveTargets(kafka, subject.id, targets) }
}

export async function resolveTargets(
  kafka: Kafka,
  groupId: string,
  targets: ReadonlyMap<string, ResetTarget>,
): Promise<PlannedOffset[]> {
  const { groups } = kafka.admin()
  return (await Promise.all(Array.from(targets, ([topic, target]) => groups.planReset(groupId, topic, target)))).flat()
}

async function checkInputs(
  kafka: Kafka,
  plan: PlannedRebuild,
  truncated: ReadonlySet<string>,
  { clearsOutputs }: RebuildOptions,
): Promise<Impact> {
  const { id, inputs, intermediateTopics, targets, offsets } = plan
  const effects: string[] = []
  const problems: string[] = []
  for (const { topic, startOffsets, stores, keyedStores = [], orderedStores = [], partitions } of inputs) {
    const losesNothing = stores?.length === 0 && !clearsOutputs
    if (losesNothing || intermediateTopics.includes(topic) || truncated.has(topic)) continue
    const starts = offsets.filter((offset) => offset.topic === topic)
    if (keyedStores.length > 0 && starts.length !== partitions) {
      effects.push(
        `${topic} has had partitions added, so ${id} starts only if its ${storeNames(keyedStores)} no longer relies on them`,
      )
    }
    if (orderedStores.length > 0 && starts.length !== partitions) {
      problems.push(
        `${topic} has had partitions added, so ${id} may replay a key's records out of order into its ${storeNames(orderedStores)}`,
      )
    }
    const policy = await cleanupPolicy(kafka, topic)
    const removed = starts.reduce(
      (sum, { partition, offset }) => sum + Math.max(0, offset - (startOffsets[partition] ?? 0)),
      0,
    )
    if (removed > 0 && !isStart(targets.get(topic)!)) {
      problems.push(
        `${id} would overwrite totals and windows with results that lack about ${removed} earlier records of ${topic}`,
      )
    } else if (removed > 0 && policy.includes('delete')) {
      problems.push(
        `about ${removed} records of ${topic} have expired or were deleted, so the results of ${id} would lack them`,
      )
    } else if (policy.includes('compact')) {
      const problem = await checkCompacted(kafka, plan, topic)
      if (problem !== null) problems.push(problem)
    }
  }
  return { effects, problems }
}

/** A global table has no history, so a replay is exact only if the table is older than all replayed records. */
async function checkGlobalTables(kafka: Kafka, plan: PlannedRebuild, existing: ReadonlySet<string>): Promise<Impact> {
  const { offsets } = kafka.admin()
  const problems: string[] = []
  for (const { topic, roles } of plan.manifest?.inputs ?? []) {
    if (!roles.includes('global') || !existing.has(topic)) continue
    const changedAt = maxOf((await offsets.list(topic, 'max-timestamp')).map(({ timestamp }) => timestamp ?? 0))
    const newer = await offsets.list(plan.offsets, changedAt)
    if (newer.some(({ offset }, index) => offset > plan.offsets[index]!.offset)) {
      problems.push(
        `global table ${topic} has changed since the oldest input of ${plan.id}, which would join its current rows`,
      )
    }
  }
  return { effects: [], problems }
}

async function checkCompacted(kafka: Kafka, { id, inputs }: RebuildSubject, topic: string): Promise<string | null> {
  const streams = inputs.filter(({ roles }) => roles.includes('stream'))
  if (streams.some((input) => input.topic === topic)) {
    return `${id} reads ${topic} as a stream, but compaction may have removed all but the last record of a key`
  }
  if (streams.length === 0 || !(await hasOffsetGaps(kafka, topic))) return null
  return `compaction has removed earlier rows of ${topic}, so ${id} may join old records with other rows`
}

async function checkOutputs(
  kafka: Kafka,
  all: Applications,
  subjects: readonly RebuildSubject[],
  {
    truncated,
    tombstoned,
    reconciled,
    kept,
  }: Readonly<Record<'truncated' | 'tombstoned' | 'reconciled' | 'kept', readonly string[]>>,
): Promise<Impact & { readonly written: readonly string[] }> {
  const ids = subjects.map(({ id }) => id)
  const effects = [
    ...kept.map(
      (topic) => `${topic} keeps its records, even for keys without a new result, and receives the results again`,
    ),
    ...truncated.map((topic) => `all records of ${topic} are deleted`),
    ...tombstoned.map((topic) => `every key of ${topic} is deleted, until the rebuild writes it again`),
    ...reconciled.map((topic) => `${topic} receives its rows again, and then loses those without a new result`),
    ...subjects
      .flatMap(({ manifest }) => manifest?.deadLetterTopics ?? [])
      .map((topic) => `the dead letters in ${topic} whose records are replayed no longer wait for a redrive`),
    ...subjects.flatMap(({ id, manifest }) =>
      manifest === null || manifest.hasDynamicOutputs
        ? `${id} has outputs that are not known. They keep their records, and receive the results again`
        : [],
    ),
  ]
  const repeats = await impactOfRepeats(kafka, all, [...kept, ...tombstoned, ...reconciled], ids)
  return {
    ...combine([{ effects, problems: [] }, ...truncated.map((topic) => undeclaredReaders(all, topic, ids)), repeats]),
    written: [...truncated, ...repeats.topics],
  }
}

/** Describes the records of an output that these applications could not write again. */
async function findOtherWriters(
  kafka: Kafka,
  all: Applications,
  topic: string,
  ids: readonly string[],
): Promise<string[]> {
  const problems = all.declared.flatMap(({ id, manifest }) =>
    manifest.outputs.includes(topic) && !ids.includes(id)
      ? `${id} also writes to ${topic}, and its results would be deleted`
      : [],
  )
  const record = await findOthersRecord(kafka, topic, ids)
  if (record === null) return problems
  return [
    ...problems,
    `${topic} has records that ${ids.join(' and ')} may not have written, such as ${record.partition}:${record.offset}. Unless they are results of at-least-once processing, they would be lost`,
  ]
}

async function isCompacted(kafka: Kafka, topic: string): Promise<boolean> {
  return (await cleanupPolicy(kafka, topic)).includes('compact')
}

async function cleanupPolicy(kafka: Kafka, name: string): Promise<string> {
  const [described] = await kafka.admin().configs.describe({ type: 'topic', name }, { keys: ['cleanup.policy'] })
  return described!.entries[0]!.value ?? ''
}
