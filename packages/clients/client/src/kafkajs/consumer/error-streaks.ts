import type { Clock } from '@ottla/base'
import { ApiKey, ErrorCode, errorInfo, type FetchResponse, type FindCoordinatorResponse } from '@ottla/protocol'
import { type Retry, totalTimeMs } from '../retry.ts'

const GROUP_APIS: ReadonlySet<number> = new Set([
  ApiKey.FindCoordinator,
  ApiKey.JoinGroup,
  ApiKey.SyncGroup,
  ApiKey.Heartbeat,
])
/** An ordinary leader election must not crash a consumer, however few retries it has. */
const MIN_STREAK_MS = 3000
/** Incremental fetches omit healthy partitions, so a streak also ends when its error is not repeated. */
const MAX_GAP_MS = 15_000

/** Detects retriable errors that brokers keep returning for longer than `retry` allows. */
export class ErrorStreaks {
  readonly #clock: Clock
  readonly #retries: number
  readonly #limitMs: number
  /** By API key, or by partition for Fetch. */
  readonly #streaks = new Map<number | string, { firstAt: number; lastAt: number; count: number }>()

  constructor(clock: Clock, retry: Retry) {
    this.#clock = clock
    this.#retries = retry.retries
    this.#limitMs = Math.max(MIN_STREAK_MS, totalTimeMs(retry, 0))
  }

  /** Returns the error code in this response that has exhausted the retries, or null. */
  record(apiKey: number, response: unknown): number | null {
    if (apiKey === ApiKey.Fetch) return this.#recordFetch(response as FetchResponse)
    if (!GROUP_APIS.has(apiKey)) return null
    const { coordinators, errorCode = ErrorCode.NONE } = response as Partial<FindCoordinatorResponse>
    const code = coordinators?.[0]?.errorCode ?? errorCode
    return this.#exhausts(apiKey, code) ? code : null
  }

  #recordFetch({ responses }: FetchResponse): number | null {
    for (const { topic, topicId, partitions } of responses) {
      for (const { partitionIndex, errorCode } of partitions) {
        if (errorCode === ErrorCode.NONE && this.#streaks.size === 0) continue
        if (this.#exhausts(`${topic || topicId}/${partitionIndex}`, errorCode)) return errorCode
      }
    }
    return null
  }

  #exhausts(key: number | string, errorCode: number): boolean {
    if (errorCode === ErrorCode.NONE || !errorInfo(errorCode).retriable) {
      this.#streaks.delete(key)
      return false
    }
    const now = this.#clock.monotonic()
    const known = this.#streaks.get(key)
    const { firstAt, count } =
      known !== undefined && now - known.lastAt <= MAX_GAP_MS ? known : { firstAt: now, count: 0 }
    this.#streaks.set(key, { firstAt, lastAt: now, count: count + 1 })
    return count >= this.#retries && now - firstAt >= this.#limitMs
  }
}
