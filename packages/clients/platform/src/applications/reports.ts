/** Every few seconds, each `ottla/streams` thread reports its topology and metrics to a topic of its application. */

interface ReportedStep {
  readonly name: string
  readonly type: 'source' | 'processor' | 'sink'
  readonly subTopology: number
  readonly parents: readonly string[]
  readonly topics: readonly string[]
  readonly stores: readonly string[]
  readonly records: number
  readonly rate: number
  readonly dropped: number
  readonly lag: number
  readonly isLagStale: boolean
}

export interface StreamsReport {
  readonly intervalMs: number
  readonly tasks: readonly string[]
  readonly steps: readonly ReportedStep[]
}

/** Validates the report, because any producer can write arbitrary data to the topic. */
export function parseReport(value: string | null): StreamsReport | null {
  try {
    const report = JSON.parse(value ?? '') as StreamsReport & { readonly version: unknown }
    const isStep = ({ name, parents, topics, stores, records, rate, dropped, lag }: ReportedStep): boolean =>
      [records, rate, dropped, lag].every(Number.isFinite) &&
      [name, ...parents, ...topics, ...stores].every((text) => typeof text === 'string') &&
      [parents, topics, stores].every(Array.isArray)
    return report.version === 1 && Array.isArray(report.tasks) && report.steps.every(isStep) ? report : null
  } catch {
    return null
  }
}
