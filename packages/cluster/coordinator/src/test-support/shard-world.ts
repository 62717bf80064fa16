/**
 * A single shard for tests, with virtual time and timers. The test decides when the log commits and when it fails.
 * Records are replayed at once, like in the real host.
 */
import { type Logger, type Random, silentLogger } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { Decision, ShardTimers } from '@ottla/state-machine'
import type { Outcome } from '../group/classic/scope.ts'
import { defaultGroupConfig, type GroupConfig } from '../group/config.ts'
import { silentObserver } from '../group/observer.ts'
import type { GroupRecord } from '../group/records.ts'
import { GroupShard, type Reply } from '../group/shard.ts'
import { TestTopics } from './topics.ts'

interface PendingTimer {
  readonly at: number
  readonly sequence: number
  readonly operation: (now: number) => Decision<GroupRecord, void>
}

export class ShardWorld {
  /** A copy, so that a test can spy on it. */
  readonly logger: Logger = { ...silentLogger }
  now = 1_000_000
  /** All appended records, committed or not. */
  log: GroupRecord[] = []
  committed = 0
  /** If true, records are committed directly after the append. */
  autoCommit = true
  onAppend: (record: GroupRecord) => void = () => {}
  shard: GroupShard
  readonly config: GroupConfig
  readonly topics: TestTopics = new TestTopics()
  readonly #random: Random
  #sequence = 0
  #timers = new Map<string, PendingTimer>()
  #settling: { end: number; settled: (errorCode: number, now: number) => void }[] = []

  constructor(random: Random, config: Partial<GroupConfig> = {}) {
    this.#random = random
    this.config = { ...defaultGroupConfig, ...config }
    this.shard = this.#makeShard()
    this.shard.loaded(this.now)
  }

  get timerCount(): number {
    return this.#timers.size
  }

  run(operation: (shard: GroupShard, now: number) => Outcome): void {
    const { records, settled } = operation(this.shard, this.now)
    this.#append(records)
    if (settled !== null) this.#settling.push({ end: this.log.length, settled })
    if (this.autoCommit) this.commit()
  }

  execute<T>(operation: (shard: GroupShard, now: number) => Reply<T>): T {
    const { records, reply } = operation(this.shard, this.now)
    this.#append(records)
    if (this.autoCommit) this.commit()
    return reply
  }

  commit(): void {
    this.committed = this.log.length
    this.shard.timeline.commitTo(this.committed)
    const settling = this.#settling
    this.#settling = []
    for (const { settled } of settling) settled(ErrorCode.NONE, this.now)
  }

  /** Drops all records that are not committed. */
  fail(errorCode: number): void {
    this.log.length = this.committed
    this.shard.timeline.revertTo(this.committed)
    const settling = this.#settling
    this.#settling = []
    for (const { settled } of settling) settled(errorCode, this.now)
  }

  /** Moves the time and runs the timers in order, each at its own time. */
  advance(ms: number): void {
    const until = this.now + ms
    for (;;) {
      const next = [...this.#timers].sort(([, a], [, b]) => a.at - b.at || a.sequence - b.sequence)[0]
      if (next === undefined || next[1].at > until) break
      const [key, timer] = next
      this.#timers.delete(key)
      this.now = Math.max(this.now, timer.at)
      this.#append(timer.operation(this.now).records)
      if (this.autoCommit) this.commit()
    }
    this.now = until
  }

  /** Moves the shard to a new coordinator, which loads the committed records. */
  reload(): void {
    this.log.length = this.committed
    this.#settling = []
    this.shard.unloaded(new Error('moved'))
    this.#timers.clear()
    this.shard = this.#makeShard()
    this.log.forEach((record, offset) => this.#replay(record, offset))
    this.shard.timeline.commitTo(this.committed)
    this.shard.loaded(this.now)
  }

  #makeShard(): GroupShard {
    const timers: ShardTimers<GroupRecord> = {
      schedule: (key, delayMs, operation) => {
        this.#timers.set(key, { at: this.now + delayMs, sequence: this.#sequence++, operation })
      },
      cancel: (key) => void this.#timers.delete(key),
    }
    return new GroupShard({
      config: this.config,
      timers,
      random: this.#random,
      logger: this.logger,
      observer: silentObserver,
      topics: this.topics,
    })
  }

  #append(records: readonly GroupRecord[]): void {
    for (const record of records) {
      this.log.push(record)
      this.#replay(record, this.log.length - 1)
      this.onAppend(record)
    }
  }

  #replay(record: GroupRecord, offset: number): void {
    this.shard.timeline.advance(offset)
    this.shard.replay(offset, record, { producerId: -1, producerEpoch: -1 })
  }
}
