/**
 * Each thread of an application of `ottla/streams` writes its steps and their numbers to a topic, every few seconds.
 */
import type { Step, Topology } from '../api-types.ts'
import type { RecordRow } from '../record-types.ts'

export function reportTopic(group: string): string {
  return `${group}-topology-reports`
}

interface Report {
  readonly intervalMs: number
  readonly tasks: readonly string[]
  readonly steps: readonly Step[]
}

/** A thread counts as dead after it has missed so many reports. */
const MISSED_REPORTS = 3
const MAX_RECORDS = 500
/**
 * For all reports together. The console may run inside a broker, and a small compressed record can have a long text.
 */
const MAX_CHARACTERS = 16 * 1024 * 1024

/** `records` has the newest record first. This function reads only as many as it needs. */
export async function topologyOf(records: AsyncIterable<RecordRow>, now: number): Promise<Topology> {
  const threads = new Set<string | null>()
  const running: Report[] = []
  let newest: Report | null = null
  let count = 0
  let characters = 0
  for await (const { key, value, time } of records) {
    characters += value?.length ?? 0
    if (characters > MAX_CHARACTERS) break
    const report = reportOf(value)
    newest ??= report
    if (++count > MAX_RECORDS || (report !== null && now - (time ?? 0) > MISSED_REPORTS * report.intervalMs)) break
    if (report !== null && !threads.has(key)) running.push(report)
    // A thread that stops writes no value.
    threads.add(key)
  }
  const byName = running.map(({ steps }) => new Map(steps.map((step) => [step.name, step])))
  const steps = (newest?.steps ?? []).map((step) => {
    const total = (field: 'records' | 'rate' | 'dropped' | 'lag'): number =>
      byName.reduce((sum, one) => sum + (one.get(step.name)?.[field] ?? 0), 0)
    return { ...step, records: total('records'), rate: total('rate'), dropped: total('dropped'), lag: total('lag') }
  })
  return { threads: running.length, tasks: new Set(running.flatMap(({ tasks }) => tasks)).size, steps }
}

/** Anybody who may write the topic can put something else there. */
function reportOf(value: string | null): Report | null {
  try {
    const report = JSON.parse(value ?? '') as Report & { readonly version: unknown }
    const isStep = ({ name, parents, topics, stores, records, rate, dropped, lag }: Step): boolean =>
      [records, rate, dropped, lag].every(Number.isFinite) &&
      [name, ...parents, ...topics, ...stores].every((text) => typeof text === 'string') &&
      [parents, topics, stores].every(Array.isArray)
    return report.version === 1 && Array.isArray(report.tasks) && report.steps.every(isStep) ? report : null
  } catch {
    return null
  }
}
