/** Decides how the copy of a table starts. It does no I/O. See docs/design/services.md. */
import type { TableDescriptor } from '@ottla/platform'
import type { TargetState } from '../connector.ts'
import type { CopyRequest } from './resync-requests.ts'

/** What the target was filled from. Task 0 stores it with the offsets. */
export type CopyState = {
  readonly topicId: string
  /** A digest of the target's address and name. */
  readonly target: string
  /** True if all rows came from the topic: the target was empty, or a user has allowed deleting the others. */
  readonly ownsTarget: boolean
  readonly generation: string
  /** The id of the last request that was served. */
  readonly request: string
}

export interface CopyEvidence {
  /** null for a new copy. */
  readonly state: CopyState | null
  readonly topicId: string
  readonly target: string
  readonly descriptor: TableDescriptor | undefined
  /** A request for this target that has not been served. */
  readonly request: CopyRequest | null
  /** See the setting `ottla.table.merge`. */
  readonly mayMerge: boolean
  /** See the setting `ottla.table.writer`. */
  readonly writer: string
}

export interface Writer {
  readonly name: string
  readonly topicId: string
}

/** The copies that may write to a target. Unless it is shared, there is only one. */
export interface Claim {
  readonly isShared: boolean
  readonly writers: readonly Writer[]
}

/** What a copy finds out only for a resync. */
export interface ResyncEvidence {
  readonly state: TargetState
  readonly canDelete: boolean
  /** null if no copy has taken the target, or it cannot store a claim. */
  readonly claim: Claim | null
  /** By partition. */
  readonly logStartOffsets: readonly number[]
  /** Whether compaction may have removed tombstones that the copy has not read. */
  readonly mayMissDeletes: boolean
}

export type CopyDecision =
  /** Write all rows again, and delete none. */
  | { readonly action: 'replay'; readonly ownsTarget: boolean }
  /** Delete the rows that have no record from these offsets on, and write the others again. */
  | { readonly action: 'reconcile'; readonly startOffsets: readonly number[] }
  /** The topic may lack rows until this connector has read its table. */
  | { readonly action: 'wait'; readonly connector: string }
  | {
      readonly action: 'refuse'
      readonly reason: 'existing rows' | 'recreated topic' | 'missed deletes' | 'taken over' | 'lost rows'
    }

const EXISTING_ROWS: CopyDecision = { action: 'refuse', reason: 'existing rows' }
const RECREATED_TOPIC: CopyDecision = { action: 'refuse', reason: 'recreated topic' }
const MISSED_DELETES: CopyDecision = { action: 'refuse', reason: 'missed deletes' }
const LOST_ROWS: CopyDecision = { action: 'refuse', reason: 'lost rows' }
const TAKEN_OVER: CopyDecision = { action: 'refuse', reason: 'taken over' }

/** False if the copy can continue at its offsets. */
export function needsResync(evidence: CopyEvidence): boolean {
  const { state, topicId, target, request } = evidence
  if (state === null || request !== null || state.topicId !== topicId || state.target !== target) return true
  return state.ownsTarget && hasNewGeneration(evidence)
}

/** Requires `needsResync`. Rows are deleted only if the copy owns them, or on request. */
export function decideResync(evidence: CopyEvidence, found: ResyncEvidence): CopyDecision {
  const { state, topicId, target, request, mayMerge } = evidence
  if (found.state !== 'populated') {
    return mayBeUnderRestore(request, found.state) ? LOST_ROWS : { action: 'replay', ownsTarget: !mayMerge }
  }
  const mayTakeOver = state === null || request?.deletesRows === true
  if (!mayTakeOver && [state.topicId, topicId].every((id) => isTakenOver(found.claim, { ...evidence, topicId: id }))) {
    return TAKEN_OVER
  }
  if (mayMerge) return decideForSharedRows(evidence, found)
  if (request?.deletesRows === true) return found.canDelete ? reconcile(evidence) : EXISTING_ROWS
  // An edited address usually leads to the same rows, but a new declaration says nothing about them.
  if (state === null || (state.target !== target && request !== null)) return EXISTING_ROWS
  return decideForOwnRows(evidence, state, found)
}

/** A replay would collide with the restore. A target that went back in time may rightly be empty. */
function mayBeUnderRestore(request: CopyRequest | null, state: TargetState): boolean {
  return request?.cause === 'lost rows' || (request?.cause === 'restored target' && state === 'missing')
}

/**
 * Nothing tells this copy's rows from the others, so only a user can accept that deleted ones may stay. Declaring a
 * copy says so only if it begins to share the target, because declarations are repeated after restores and failovers.
 */
function decideForSharedRows(evidence: CopyEvidence, { claim, mayMissDeletes }: ResyncEvidence): CopyDecision {
  const { state, topicId, request } = evidence
  const isDeclared = state === null || (request !== null && request.cause === undefined)
  const isAccepted = request?.deletesRows === true || (isDeclared && claim?.isShared !== true)
  const hasPredecessor = state === null ? isTakenOver(claim, evidence) : state.topicId !== topicId
  if (!isAccepted && hasPredecessor) return RECREATED_TOPIC
  return !isAccepted && mayMissDeletes ? MISSED_DELETES : { action: 'replay', ownsTarget: false }
}

/** The copy has filled the target before, and no user has allowed deleting rows now. */
function decideForOwnRows(evidence: CopyEvidence, state: CopyState, found: ResyncEvidence): CopyDecision {
  const { topicId, target, descriptor, request } = evidence
  const ownsTarget = state.ownsTarget && state.target === target && found.claim?.isShared !== true
  const mayDelete = ownsTarget && found.canDelete
  if (state.topicId !== topicId) return mayDelete && descriptor !== undefined ? reconcile(evidence) : RECREATED_TOPIC
  const isRestored = request?.cause === 'restored target' || request?.cause === 'lost rows'
  const mayHaveExtraRows = hasNewGeneration(evidence) || found.mayMissDeletes || isRestored
  // Once retention or a user has deleted records, the topic lacks rows that still exist.
  const hasAllRows = found.logStartOffsets.every((offset, index) => offset <= (descriptor?.startOffsets?.[index] ?? 0))
  if (mayHaveExtraRows && mayDelete && hasAllRows) return reconcile(evidence)
  return found.mayMissDeletes ? MISSED_DELETES : { action: 'replay', ownsTarget }
}

/** Whether another copy has replaced this one, as happens to the old primary after a failover. */
export function isTakenOver(claim: Claim | null, copy: Pick<CopyEvidence, 'writer' | 'topicId' | 'mayMerge'>): boolean {
  if (claim === null || claim.writers.some(({ topicId }) => topicId === copy.topicId)) return false
  return claim.writers.some(({ name }) => name === copy.writer) || !(claim.isShared || copy.mayMerge)
}

function reconcile({ topicId, descriptor }: CopyEvidence): CopyDecision {
  if (descriptor === undefined) return { action: 'reconcile', startOffsets: [] }
  if (!isComplete(descriptor, topicId)) return { action: 'wait', connector: descriptor.connector }
  return { action: 'reconcile', startOffsets: descriptor.startOffsets! }
}

function hasNewGeneration({ state, topicId, descriptor }: CopyEvidence): boolean {
  return isComplete(descriptor, topicId) && descriptor!.generation !== state?.generation
}

function isComplete(descriptor: TableDescriptor | undefined, topicId: string): boolean {
  return descriptor?.topicId === topicId && descriptor.startOffsets !== null
}
