/** Replays the copy of `__consumer_offsets` like a group coordinator, so that offsets match any restore point. */
import type { CommittedOffset } from '@ottla/client'
import { batchBaseOffset, batchNextOffset, decodeGroupRecord, isControlBatch } from '@ottla/protocol'
import type { Archive } from '../archive.ts'
import type { SavedGroup } from '../format.ts'
import { isTransactionData, markerOf, producerOf, recordsOf } from '../transactions.ts'
import { partitionName } from '../work.ts'
import type { SavedLog } from './logs.ts'

interface Commit extends CommittedOffset {
  readonly groupId: string
  readonly isTransactional: boolean
  /** The offset of its record. */
  readonly position: number
}

interface Replay {
  next: number
  /** Keyed by group and partition. A deleted offset is -1. */
  readonly commits: Map<string, Commit>
  /** The commits of the open transaction of each producer. */
  readonly open: Map<string, Commit[]>
}

export class GroupOffsets {
  readonly #archive: Archive
  readonly #replays = new Map<number, Replay>()
  readonly #heldBack: ReadonlySet<string>

  constructor(archive: Archive, logs: readonly SavedLog[]) {
    this.#heldBack = new Set(logs.filter(({ heldBack }) => heldBack !== undefined).map(partitionName))
    this.#archive = archive
  }

  /** Replays the log up to `cut`. `outcomes` are the outcomes of the transactions that are open there. */
  async readTo(
    log: SavedLog,
    cut: number,
    outcomes: readonly { producerId: string; isCommit: boolean }[],
  ): Promise<void> {
    const replay: Replay = this.#replays.get(log.partition) ?? { next: log.start, commits: new Map(), open: new Map() }
    this.#replays.set(log.partition, replay)
    // A later commit for a partition that is held back may refer to a different log of the same name.
    const applies = (commit: Commit): boolean =>
      commit.position < log.minCut || !this.#heldBack.has(partitionName(commit))
    for (const chunk of log.chunks) {
      if (chunk.to <= replay.next || chunk.from >= cut || replay.next >= cut) continue
      for (const batch of await this.#archive.chunk(chunk)) {
        if (batchNextOffset(batch, 0) <= replay.next || batchBaseOffset(batch, 0) >= cut) continue
        replayBatch(replay, batch, applies)
        replay.next = batchNextOffset(batch, 0)
      }
    }
    for (const { producerId, isCommit } of outcomes) {
      if (isCommit) applyCommits(replay, replay.open.get(producerId) ?? [])
    }
  }

  commits(): Commit[] {
    return [...this.#replays.values()].flatMap(({ commits }) =>
      [...commits.values()].filter(({ offset }) => offset >= 0),
    )
  }

  groups(): SavedGroup[] {
    const byGroup = Map.groupBy(this.commits(), ({ groupId }) => groupId)
    return Array.from(byGroup, ([groupId, offsets]) => ({ groupId, isShared: false, offsets }))
  }
}

function replayBatch(replay: Replay, batch: Buffer, applies: (commit: Commit) => boolean): void {
  const producerId = producerOf(batch)
  if (isControlBatch(batch, 0)) {
    if (markerOf(batch)?.isCommit === true) applyCommits(replay, replay.open.get(producerId) ?? [])
    replay.open.delete(producerId)
    return
  }
  const isTransactional = isTransactionData(batch)
  const commits = recordsOf(batch)
    .flatMap(({ key, value, offset: position }): Commit[] => {
      // Key versions 0 and 1 are offset commits. The others are group metadata.
      const record = key === null || key.readInt16BE(0) > 1 ? null : decodeGroupRecord(key, value)
      if (record?.type !== 'OffsetCommit' && record?.type !== 'LegacyOffsetCommit') return []
      const { group: groupId, topic, partition } = record.key
      const offset = Number(record.value?.offset ?? -1)
      const metadata = record.value?.metadata ?? ''
      return [{ groupId, topic, partition, offset, metadata, isTransactional, position }]
    })
    .filter(applies)
  if (isTransactional) replay.open.set(producerId, [...(replay.open.get(producerId) ?? []), ...commits])
  else applyCommits(replay, commits)
}

function applyCommits({ commits }: Replay, newCommits: readonly Commit[]): void {
  for (const commit of newCommits) {
    const key = `${commit.topic}/${commit.partition}/${commit.groupId}`
    if (commit.position > (commits.get(key)?.position ?? -1)) commits.set(key, commit)
  }
}
