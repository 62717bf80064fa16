/** Polls mirror status in the background, and detects mirror problems. */

import { MIRROR_STATUS_TOPIC } from '@ottla/base/system-topics'
import { type Kafka, KafkaError } from '@ottla/client'
import { Mirrors } from '@ottla/platform'
import type { MirrorRow } from '../mirror-types.ts'
import { type CheckProblem, type CheckResult, problem, unknown } from './checks.ts'
import { type ClusterSnapshot, checkFailureText, POLL_OPTIONS } from './snapshot.ts'

export const MAX_MIRROR_LAG_MS = 60_000
export const MIRROR_CONTACT_TIMEOUT_MS = 30_000
const KINDS = ['mirror-failed', 'mirror-waiting', 'mirror-lag', 'mirror-contact'] as const
const CALL_OPTIONS = { ...POLL_OPTIONS, lane: 'console-mirrors' }

export class MirrorWatch {
  results: readonly CheckResult[] = []
  /** Reused across calls, because it tails the brokers' status reports. */
  readonly #mirrors: Mirrors
  /** The name of the mirror, for each topic that is read-only. */
  #byTopic: ReadonlyMap<string, string> = new Map()
  #isRefreshing = false

  constructor(kafka: Kafka) {
    this.#mirrors = new Mirrors(kafka)
  }

  /** null if the topic accepts writes, or if the user may not see mirrors. */
  mirrorOf(topic: string): string | null {
    return this.#byTopic.get(topic) ?? null
  }

  /** Resolves to null if the user may not see mirrors. */
  async list(): Promise<MirrorRow[] | null> {
    try {
      const all = await this.#mirrors.list(CALL_OPTIONS)
      return all.map(
        ({ name, from, topics, state, lag, lagMs, lastContactMs, problems, warnings, waitingFor, partitions }) => ({
          name,
          from,
          topics,
          state,
          lag,
          lagMs,
          lastContactMs,
          problems,
          warnings,
          waitingFor,
          partitions: partitions.map(({ end: _end, sourceEnd: _sourceEnd, ...partition }) => partition),
        }),
      )
    } catch (error) {
      if (error instanceof KafkaError && error.code.endsWith('AUTHORIZATION_FAILED')) return null
      throw error
    }
  }

  /** Never rejects. */
  async refresh({ topics, time }: ClusterSnapshot): Promise<void> {
    if (this.#isRefreshing) return
    this.#isRefreshing = true
    try {
      // Most clusters have no mirror, and most users may not see them. Each refusal would be in the audit log.
      const mirrors = topics.has(MIRROR_STATUS_TOPIC) ? await this.list() : []
      this.results = mirrors?.flatMap((mirror) => mirrorProblems(mirror, time)) ?? [
        unknown(KINDS, 'the mirrors (not authorized)'),
      ]
      this.#byTopic = new Map(
        mirrors?.flatMap(({ name, partitions }) =>
          partitions.filter(({ state }) => state !== 'stopped').map(({ topic }) => [topic, name]),
        ),
      )
    } catch (error) {
      this.results = [unknown(KINDS, `the mirrors (${checkFailureText(error)})`)]
    }
    this.#isRefreshing = false
  }
}

export function mirrorProblems(mirror: MirrorRow, now: number): CheckProblem[] {
  const { name: subject, state, lastContactMs, partitions, problems } = mirror
  const found: CheckProblem[] = []
  const add = (kind: CheckProblem['kind'], text: string, supersedes: CheckProblem['kind'][] = []): void =>
    void found.push(problem({ kind, isBad: kind === 'mirror-failed', subject, text, supersedes }))
  const sentenceOf = (requested: 'failed' | 'waiting'): string | null => {
    const some = partitions.filter((partition) => partition.state === requested)
    if (some.length === 0) return null
    const { topic, partition, reason } = some[0]!
    const count = `${some.length} ${requested} ${some.length === 1 ? 'partition' : 'partitions'}`
    return `has ${count}. ${topic}-${partition}: ${reason ?? requested}.`
  }
  const failed = sentenceOf('failed')
  if (failed !== null) add('mirror-failed', failed)
  // An operator has paused or stopped it, and knows that the lag grows.
  if (state !== 'mirroring' && state !== 'promoting') return found
  if (lastContactMs !== null && now - lastContactMs >= MIRROR_CONTACT_TIMEOUT_MS) {
    // The waiting partitions and the lag have the same cause.
    add(
      'mirror-contact',
      `has received no response from ${mirror.from} for ${Math.round((now - lastContactMs) / 1000)} s.`,
      ['mirror-waiting', 'mirror-lag'],
    )
    return found
  }
  const waiting = sentenceOf('waiting') ?? (problems.length === 0 ? null : `is incomplete: ${problems[0]!}.`)
  if (waiting !== null) add('mirror-waiting', waiting)
  // The lag of the whole mirror is unknown as soon as that of one partition is.
  const lagMs = partitions.reduce(
    (most, partition) => Math.max(most, partition.state === 'mirroring' ? (partition.lagMs ?? 0) : 0),
    0,
  )
  if (lagMs >= MAX_MIRROR_LAG_MS) add('mirror-lag', `is ${Math.round(lagMs / 1000)} s behind ${mirror.from}.`)
  return found
}
