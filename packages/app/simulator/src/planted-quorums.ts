/** Quorums with a planted bug. `planted.ts` describes the bugs. */
import { Leadership, SnapshotStore } from '@ottla/raft/simulation'
import { replaceMethod } from './replace-method.ts'

export function plantCommitsByCountBug(): () => void {
  return replaceMethod(Leadership.prototype, 'advance', function (this: Leadership) {
    const ends = [...this.voters.values()].map(({ endOffset }) => endOffset).sort((a, b) => b - a)
    const majorityEnd = ends[Math.floor(ends.length / 2)]!
    if (majorityEnd <= this.highWatermark) return false
    this.highWatermark = majorityEnd
    return true
  })
}

export function plantTakesSeveralVoterChangesBug(): () => void {
  return replaceMethod(Leadership.prototype, 'checkVoterChange', () => null)
}

export function plantAddsOffsetsToSnapshotsBug(): () => void {
  const write = Reflect.get(SnapshotStore.prototype, 'write') as SnapshotStore['write']
  return replaceMethod(SnapshotStore.prototype, 'write', function (this: SnapshotStore, id, content) {
    return write.call(this, id.offset === 0 ? id : { ...id, offset: id.offset + 1_000 }, content)
  })
}
