import { drained, Mutex, settledWithin, sleep, ZERO_UUID } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { Engine } from '../../engine/engine.ts'
import { brokerError, KafkaError } from '../../errors.ts'
import { type AssignedPartition, keyOf } from '../assigned-partition.ts'
import type { CommitTurn, OutputCommitter } from '../exactly-once/output-committer.ts'
import type { CloseTimeouts } from './close-timeouts.ts'
import { commitOffsets, fetchCommitted, type OffsetAndMetadata } from './group-offsets.ts'
import { type ConsumerGroupMetadata, transactionalCommitters } from './membership.ts'
import type { RewindGuard } from './rewind-guard.ts'

/** What a member was and owned when it chose its offsets. */
export interface Claim {
  readonly identity: ConsumerGroupMetadata
  /** False once one of the partitions has moved, or if it was not assigned at the time. */
  holds(partitions: readonly TopicPartition[]): boolean
}

export type SendOffsets = (offsets: readonly OffsetAndMetadata[]) => Promise<void>

interface CommitHost {
  readonly engine: Engine
  readonly partitions: ReadonlyMap<string, AssignedPartition>
  readonly closeTimeouts: CloseTimeouts
  readonly rewindGuard: RewindGuard
  readonly outputs: OutputCommitter | null
  claim(): Claim
  /** Settles when the coordinator accepts commits again. */
  awaitGeneration(): Promise<void>
  /** Adds the metadata that the consumer itself stores. */
  annotate(offset: OffsetAndMetadata): OffsetAndMetadata
}

export const COMMIT_TIMEOUT_MS = 10_000
const GENERATION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.STALE_MEMBER_EPOCH,
])
const GENERATION_ATTEMPTS = 5
const GENERATION_BACKOFF_MS = 50

/**
 * Makes all commits of a consumer, one at a time and in the order of their calls. No commit can therefore overtake
 * another, or slip in between a lookup of the group's offsets and the commit that depends on it.
 */
export class CommitQueue {
  readonly #host: CommitHost
  readonly #turns = new Mutex()
  /** The last entry, while it has not started and later commits can share its request. */
  #shared: { readonly claim: Claim; readonly offsets: Map<string, OffsetAndMetadata>; done: Promise<void> } | null =
    null
  #count = 0

  constructor(host: CommitHost) {
    this.#host = host
  }

  /** The number of successful commits. */
  get count(): number {
    return this.#count
  }

  /** Commits offsets that the application has chosen. Returns those that `RewindGuard` has not skipped. */
  async commit(offsets: readonly OffsetAndMetadata[]): Promise<readonly OffsetAndMetadata[]> {
    const { engine, rewindGuard } = this.#host
    const claim = this.#host.claim()
    const suspects = rewindGuard.suspectsAmong(offsets)
    // Offsets that the broker might reject get their own request, so that they fail no others.
    if (suspects.length === 0 && claim.holds(offsets) && offsets.every(({ metadata }) => !metadata)) {
      await this.#commitShared(claim, offsets)
      return offsets
    }
    return await this.#enqueue(async () => {
      const rewinds = rewindGuard.rewindsAmong(suspects, await fetchCommitted(engine, claim.identity.groupId, suspects))
      const safe = offsets.filter((offset) => !rewinds.includes(offset))
      await this.#send(claim, safe)
      return safe
    })
  }

  /** Commits what is processed when its turn comes, together with the output of an exactly-once consumer. */
  commitProcessed(partitions: readonly AssignedPartition[]): Promise<void> {
    const { outputs } = this.#host
    if (outputs !== null) return this.#enqueue(() => outputs.commit(partitions, this.#transactionTurn))
    return this.inTurn(
      (send) => send(partitions.filter(({ progress }) => progress.needsCommit).map(processedOffsetOf)),
      { timeoutMs: COMMIT_TIMEOUT_MS },
    )
  }

  /** Runs `work`, which chooses offsets of the assigned partitions and sends them, while no other commit can start. */
  inTurn(work: (send: SendOffsets) => Promise<void>, options: SendOptions = {}): Promise<void> {
    return this.#enqueue(() => work((offsets) => this.#send(this.#host.claim(), offsets, options)))
  }

  /** Adds offsets to a transaction. Closing cannot cut this short, because a late request would join the next one. */
  addToTransaction(
    claim: Claim,
    offsets: readonly OffsetAndMetadata[],
    send: (identity: ConsumerGroupMetadata) => Promise<void>,
  ): Promise<void> {
    this.#shared = null
    return this.#turns.runExclusive(() => this.#sendAsOwner(claim, offsets, send))
  }

  /** Waits up to `timeoutMs` for the commits that were requested so far. */
  drain(timeoutMs: number): Promise<void> {
    return settledWithin(this.#host.engine.world.clock, timeoutMs, drained(this.#turns))
  }

  readonly #transactionTurn: CommitTurn = {
    annotate: (offset) => this.#host.annotate(offset),
    onCommitted: () => {
      this.#count++
    },
    groupMetadata: () => {
      const claim = this.#host.claim()
      // The group cannot fence a transaction that names no member.
      if (claim.identity.memberId === '') {
        throw brokerError(ErrorCode.UNKNOWN_MEMBER_ID, null, { request: 'the commit' })
      }
      const metadata = { ...claim.identity }
      transactionalCommitters.set(metadata, (offsets, send) =>
        this.#sendAsOwner(claim, offsets, (identity) => send(identity, offsets)),
      )
      return metadata
    },
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    this.#shared = null
    return this.#host.closeTimeouts.limit(this.#turns.runExclusive(work), COMMIT_TIMEOUT_MS)
  }

  /** Otherwise concurrent handlers that each commit their record would be limited to one per round trip. */
  #commitShared(claim: Claim, offsets: readonly OffsetAndMetadata[]): Promise<void> {
    let shared = this.#shared
    if (shared === null || !shared.claim.holds([...shared.offsets.values(), ...offsets])) {
      const merged = new Map<string, OffsetAndMetadata>()
      const done = this.#enqueue(() => {
        if (this.#shared?.offsets === merged) this.#shared = null
        return this.#send(claim, [...merged.values()])
      })
      shared = this.#shared = { claim, offsets: merged, done }
    }
    for (const offset of offsets) shared.offsets.set(keyOf(offset.topic, offset.partition), offset)
    return shared.done
  }

  async #send(claim: Claim, offsets: readonly OffsetAndMetadata[], options: SendOptions = {}): Promise<void> {
    if (offsets.length === 0) return
    const { engine, partitions } = this.#host
    const assigned = offsets.map(({ topic, partition }) => partitions.get(keyOf(topic, partition)))
    const topicIds = new Map(assigned.flatMap((known) => (known === undefined ? [] : [[known.topic, known.topicId]])))
    const idOf = (topic: string) => topicIds.get(topic) ?? ZERO_UUID
    const annotated = offsets.map((offset) => this.#host.annotate(offset))
    await this.#sendAsOwner(claim, offsets, (identity) =>
      commitOffsets(engine, identity, annotated, options.timeoutMs, idOf),
    )
    this.#count++
    if (options.isRefresh === true) return
    for (const [i, { topic, offset }] of offsets.entries()) {
      // The offsets of a topic that was recreated meanwhile are meaningless.
      const isSameTopic = idOf(topic) === ZERO_UUID || assigned[i]?.topicId === idOf(topic)
      if (isSameTopic) assigned[i]?.progress.markCommitted(offset)
    }
  }

  /**
   * A member keeps processing during an incremental rebalance, so its commits can fall between two generations or
   * member epochs. They move on to the new one only while the claim holds, or they could overwrite the commits of a
   * partition's next owner.
   */
  async #sendAsOwner(
    claim: Claim,
    partitions: readonly TopicPartition[],
    send: (identity: ConsumerGroupMetadata) => Promise<void>,
  ): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await send((claim.holds(partitions) ? this.#host.claim() : claim).identity)
      } catch (error) {
        const isStale = error instanceof KafkaError && GENERATION_ERRORS.has(error.errorCode)
        if (!isStale || attempt === GENERATION_ATTEMPTS || !claim.holds(partitions)) throw error
        await sleep(this.#host.engine.world.clock, attempt * GENERATION_BACKOFF_MS)
        await this.#host.awaitGeneration()
        if (!claim.holds(partitions)) throw error
      }
    }
  }
}

interface SendOptions {
  readonly timeoutMs?: number
  /** The offsets only repeat stored ones, which another client may have set, so they say nothing about progress. */
  readonly isRefresh?: boolean
}

export function processedOffsetOf({ topic, partition, progress }: AssignedPartition): OffsetAndMetadata {
  return { topic, partition, offset: progress.processed, leaderEpoch: progress.processedEpoch }
}
