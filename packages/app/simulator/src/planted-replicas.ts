/** Leaders, followers and controllers with a planted bug. `planted.ts` describes the bugs. */

import { NetworkError } from '@ottla/base'
import { DirectoryAssignments } from '@ottla/broker'
import { BrokerPeers, FollowerRole, InSyncReplicas, LeaderRole, Partition } from '@ottla/broker/simulation'
import { PartitionControl } from '@ottla/controller/simulation'
import { PartitionLog } from '@ottla/log'
import { FlushMarkers } from '@ottla/log/simulation'
import { DIRECTORY_UNASSIGNED } from '@ottla/metadata'
import { StoredLog } from '@ottla/raft'
import { replaceMethod, wrapMethod } from './replace-method.ts'

const ACKS_LEADER = 1
const UNKNOWN_EPOCH = -1
const NO_RECORDS = Buffer.alloc(0)

export function plantWaitsForNoFollowerBug(): () => void {
  return replaceMethod(InSyncReplicas.prototype, 'highWatermarkCandidate', (ownEnd) => ownEnd)
}

export function plantTakesFollowersTooEarlyBug(): () => void {
  return wrapMethod(
    InSyncReplicas.prototype,
    'maybeExpandIsr',
    (propose) =>
      function (this: InSyncReplicas, brokerId) {
        return propose.call(this, brokerId, 0, false)
      },
  )
}

export function plantTruncatesToWatermarkBug(): () => void {
  return wrapMethod(
    Partition.prototype,
    'becomeFollower',
    (become) =>
      function (this: Partition, registration) {
        const isNewEpoch = registration.leaderEpoch > this.leaderEpoch
        become.call(this, registration)
        const role = this.followerRole
        if (isNewEpoch && role?.isTruncating === false) void role.truncateTo(this.highWatermark)
      },
  )
}

export function plantOverlooksDifferencesBug(): () => void {
  return replaceMethod(PartitionLog.prototype, 'endOffsetForEpoch', (epoch) => ({ epoch, endOffset: Infinity }))
}

export function plantAppendsWithTooFewReplicasBug(): () => void {
  return wrapMethod(
    LeaderRole.prototype,
    'append',
    (append) =>
      function (this: LeaderRole, batch, origin, _acks, retainer) {
        return append.call(this, batch, origin, ACKS_LEADER, retainer)
      },
  )
}

export function plantShowsBeforeTruncationBug(): () => void {
  return wrapMethod(
    FollowerRole.prototype,
    'divergenceOffset',
    (divergenceOffset) =>
      function (this: FollowerRole, diverging) {
        this.append(NO_RECORDS, diverging.epoch, Infinity)
        return divergenceOffset.call(this, diverging)
      },
  )
}

export function plantShrinksIsrAloneBug(): () => void {
  return wrapMethod(
    InSyncReplicas.prototype,
    'isInMaximalIsr',
    (isInMaximalIsr) =>
      function (this: InSyncReplicas, brokerId) {
        return this.proposed?.includes(brokerId) ?? isInMaximalIsr.call(this, brokerId)
      },
  )
}

export function plantIgnoresBrokerEpochsBug(): () => void {
  return wrapMethod(
    InSyncReplicas.prototype,
    'fetched',
    (fetched) =>
      function (this: InSyncReplicas, brokerId, endOffset, _brokerEpoch, leaderEnd) {
        fetched.call(this, brokerId, endOffset, UNKNOWN_EPOCH, leaderEnd)
      },
  )
}

/** The other brokers seem dead, so none of them can have taken over. */
export function plantKeepsClientsBug(): () => void {
  return replaceMethod(BrokerPeers.prototype, 'request', () => Promise.reject(new NetworkError('dead', 'ECONNREFUSED')))
}

export function plantTrustsUncleanBrokersBug(): () => void {
  return wrapMethod(
    PartitionControl.prototype,
    'changesWithBrokers',
    (changes) =>
      function (this: PartitionControl, { unclean, ...change }) {
        return changes.call(this, unclean === undefined ? change : { remove: [unclean] })
      },
  )
}

/** Every crash counts as a loss of records, and the controller does not look at directories. */
export function plantTrustsEmptyReplicasBug(): () => void {
  const undo = [
    replaceMethod(FlushMarkers.prototype, 'write', () => Promise.resolve()),
    wrapMethod(
      PartitionControl.prototype,
      'change',
      (change) =>
        function (this: PartitionControl, topic, id, request, brokers) {
          const { replicas } = topic.partitions.get(id)!
          const targetDirectories = new Map(replicas.map((broker) => [broker, DIRECTORY_UNASSIGNED]))
          const isReport = request.targetDirectories !== undefined && brokers === undefined
          const blind = { ...request, targetDirectories, isOnline: () => false }
          return isReport ? null : change.call(this, topic, id, blind, brokers)
        },
    ),
  ]
  return () => {
    for (const restore of undo) restore()
  }
}

export function plantIgnoresFullDisksBug(): () => void {
  const isFull = Object.getOwnPropertyDescriptor(StoredLog.prototype, 'isFull')!
  Object.defineProperty(StoredLog.prototype, 'isFull', { get: () => false })
  const undo = replaceMethod(DirectoryAssignments.prototype, 'changed', () => {})
  return () => {
    undo()
    Object.defineProperty(StoredLog.prototype, 'isFull', isFull)
  }
}

export function plantIgnoresFullFollowersBug(): () => void {
  return replaceMethod(InSyncReplicas.prototype, 'committedWithOfflineReplicas', () => -1)
}

export function plantCommitsWithoutCopiesBug(): () => void {
  return replaceMethod(InSyncReplicas.prototype, 'committedWithOfflineReplicas', (ownEnd) => ownEnd)
}

export function plantSkipsLogComparisonBug(): () => void {
  return wrapMethod(
    PartitionControl.prototype,
    'changesWithBrokers',
    (changes) =>
      function (this: PartitionControl, change) {
        return changes.call(this, { ...change, isUnverified: () => false })
      },
  )
}

export function plantRemovesTombstonesEarlyBug(): () => void {
  return replaceMethod(Partition.prototype, 'purgeStateFor', () => null)
}
