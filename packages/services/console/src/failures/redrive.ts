/** Previews and runs the client's redrive. */
import { settledWithin } from '@ottla/base'
import type { DeadLetter, RedriveOptions, RedriveResult } from '@ottla/client'
import { normalizeReason } from '@ottla/client/dead-letter-headers'
import { countBefore, countOf, describeRecords } from '@ottla/platform'
import { fetchTopicId } from '../api/topic-plans.ts'
import type { Call, Preview } from '../http/route.ts'
import type { FailureReason, RedriveProgress } from '../record-types.ts'
import { openDeadLetterSource } from './read.ts'

export interface RedriveRequest {
  /** null for all records. */
  readonly only: Pick<FailureReason, 'group' | 'origin' | 'reason'> | null
  readonly toOriginal: string | null
  readonly perSecond: number | null
  /** Deletes the records afterwards, provided that all of them have been redriven. */
  readonly delete: boolean
}

const PROGRESS_INTERVAL_MS = 200
const MAX_LISTED_REASONS = 10

/** Records that arrive after `ends` are neither redriven nor deleted. */
async function select(call: Call, { only, toOriginal }: RedriveRequest): Promise<[RedriveOptions, readonly number[]]> {
  const { kafka, path, signal } = call
  const source = await openDeadLetterSource(call, { isCopying: true })
  const present = await kafka.admin().offsets.ranges(path['topic']!, { signal })
  const ends = call.ends ?? present.sort((a, b) => a.partition - b.partition).map(({ to }) => to)
  const filter = (letter: DeadLetter): boolean =>
    letter.offset < (ends[letter.partition] ?? 0) &&
    (only === null ||
      (letter.group === only.group && letter.origin === only.origin && normalizeReason(letter) === only.reason))
  return [{ filter, source, signal, ...(toOriginal !== null && { toOriginal }) }, ends]
}

function deletes({ delete: isRequested, only }: RedriveRequest, { skipped }: RedriveResult): boolean {
  return isRequested && only === null && skipped.length === 0
}

export async function planRedrive(call: Call, request: RedriveRequest): Promise<Preview> {
  const topic = call.path['topic']!
  const [options, ends] = await select(call, request)
  const reasons = new Set<string>()
  const filter = (letter: DeadLetter): boolean => {
    const isSelected = options.filter!(letter)
    if (isSelected && reasons.size <= MAX_LISTED_REASONS) reasons.add(normalizeReason(letter) ?? 'unknown')
    return isSelected
  }
  const result = await call.kafka.admin().deadLetters.redrive(topic, { ...options, filter, dryRun: true })
  const effects = result.targets.map(({ topic, group, records }) => {
    return `Sends ${countOf(records, 'record')} to ${group === null ? `topic ${topic}` : `group ${group}`}.`
  })
  const listed = [...reasons].map((reason, index) => (index < MAX_LISTED_REASONS ? reason : 'others'))
  if (effects.length > 0) effects.push(`Failure reasons: ${listed.join('; ')}`)
  const deleted = deletes(request, result)
    ? await countBefore(call.kafka, call.path['topic']!, [...ends], { signal: call.signal })
    : 0
  if (deleted > 0) {
    effects.push(`Then deletes ${describeRecords(deleted)} from ${topic}, including any redriven earlier.`)
  }
  const warnings = [
    ...(await receiverWarnings(call, result)),
    ...result.skipped.map(({ records, reason }) => `${countOf(records, 'record')} cannot be redriven. ${reason}.`),
    ...(request.delete && result.skipped.length > 0 ? ['No records will be deleted, because some stay pending.'] : []),
    ...(reasons.size === 0 ? ['None of these records is still pending.'] : []),
  ]
  const basis = [await fetchTopicId(call), result.targets, warnings]
  return { effects, warnings, confirmation: deleted > 0 ? topic : null, basis, ends }
}

async function receiverWarnings({ kafka, signal }: Call, { targets }: RedriveResult): Promise<string[]> {
  const { groups, deadLetters } = kafka.admin()
  const original = targets.find(({ group }) => group === null)?.topic
  if (original !== undefined) {
    const names = (await deadLetters.groupsOf(original, { signal })).join(', ') || 'none visible to you'
    return [`Every group that consumes ${original} receives them again, including those that did not fail: ${names}`]
  }
  const existing = new Set<string | null>((await groups.list({ signal })).map(({ groupId }) => groupId))
  return targets
    .filter(({ group }) => !existing.has(group))
    .map(({ group }) => `Group ${group!} does not exist or is hidden from you, so its records may never be read.`)
}

export async function* redrive(call: Call, request: RedriveRequest): AsyncGenerator<RedriveProgress> {
  const { kafka, clock, logger } = call
  const { perSecond } = request
  const topic = call.path['topic']!
  const [options, ends] = await select(call, request)
  let result: RedriveResult = { redriven: 0, targets: [], skipped: [] }
  let isRunning = true
  const work = kafka
    .admin()
    .deadLetters.redrive(topic, {
      ...options,
      ...(perSecond === null ? {} : { perSecond: Math.max(1, perSecond) }),
      onProgress: (now) => {
        result = now
      },
    })
    // This also runs if the caller disconnects.
    .finally(() => {
      isRunning = false
      logger.log('info', 'console: dead letters redriven', { topic, records: result.redriven })
      call.watcher.invalidate()
    })
  while (isRunning) {
    await settledWithin(clock, PROGRESS_INTERVAL_MS, work)
    yield { redriven: result.redriven, skipped: result.skipped, deleted: false, isDone: false }
  }
  const { redriven, skipped } = await work
  const deleted = deletes(request, await work)
  if (deleted) await kafka.admin().topics.deleteRecords(ends.map((offset, partition) => ({ topic, partition, offset })))
  yield { redriven, skipped, deleted, isDone: true }
}
