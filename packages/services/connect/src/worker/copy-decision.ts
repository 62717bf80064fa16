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
}

/** What a copy finds in its target. */
export interface TargetEvidence {
  readonly state: TargetState
  readonly canDelete: boolean
  /** The id of the topic whose copy last took the target, or `SHARED`. null if none has, or it cannot be stored. */
  readonly claim: string | null
}

/** The claim of a copy that merges its rows with others. */
export const SHARED = 'several'

export type CopyDecision =
  /** Write all rows again, and delete none. */
  | { readonly action: 'replay'; readonly ownsTarget: boolean }
  /** Delete the rows that have no record from these offsets on, and write the others again. */
  | { readonly action: 'reconcile'; readonly startOffsets: readonly number[] }
  /** The topic may lack rows until this connector has read its table. */
  | { readonly action: 'wait'; readonly connector: string }
  | { readonly action: 'refuse'; readonly reason: 'existing rows' | 'recreated topic' | 'taken over' }

const EXISTING_ROWS: CopyDecision = { action: 'refuse', reason: 'existing rows' }

/** False if the copy can continue at its offsets. */
export function needsResync(evidence: CopyEvidence): boolean {
  const { state, topicId, target, request } = evidence
  if (state === null || request !== null || state.topicId !== topicId || state.target !== target) return true
  return state.ownsTarget && hasNewGeneration(evidence)
}

/** Requires `needsResync`. Rows are deleted only if the copy owns them, or on request. */
export function decideResync(evidence: CopyEvidence, found: TargetEvidence): CopyDecision {
  const { state, topicId, target, request, mayMerge } = evidence
  if (found.state !== 'populated') return { action: 'replay', ownsTarget: !mayMerge }
  if (mayMerge) {
    const isAccepted = state === null || request !== null || state.topicId === topicId
    return isAccepted ? { action: 'replay', ownsTarget: false } : { action: 'refuse', reason: 'recreated topic' }
  }
  if (request?.deletesRows === true) return found.canDelete ? reconcile(evidence) : EXISTING_ROWS
  // An edited address usually leads to the same rows, but a new declaration says nothing about them.
  if (state === null || (state.target !== target && request !== null)) return EXISTING_ROWS
  return decideForOwnRows(evidence, state, found)
}

/** The copy has filled the target before, and no user has allowed deleting rows now. */
function decideForOwnRows(
  evidence: CopyEvidence,
  state: CopyState,
  { canDelete, claim }: TargetEvidence,
): CopyDecision {
  const { topicId, target, descriptor } = evidence
  if (isTakenOver(claim, state.topicId) && claim !== topicId) return { action: 'refuse', reason: 'taken over' }
  const ownsTarget = state.ownsTarget && state.target === target && claim !== SHARED
  const mayReconcile = ownsTarget && canDelete && descriptor !== undefined
  if (state.topicId !== topicId) {
    return mayReconcile ? reconcile(evidence) : { action: 'refuse', reason: 'recreated topic' }
  }
  return mayReconcile && hasNewGeneration(evidence) ? reconcile(evidence) : { action: 'replay', ownsTarget }
}

/** Whether the copy of another topic has claimed the target, as happens to the old primary after a failover. */
export function isTakenOver(claim: string | null, topicId: string): boolean {
  return claim !== null && claim !== SHARED && claim !== topicId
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
