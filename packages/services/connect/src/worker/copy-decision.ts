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

export type CopyDecision =
  /** Write all rows again, and delete none. */
  | { readonly action: 'replay'; readonly ownsTarget: boolean }
  /** Delete the rows that have no record from these offsets on, and write the others again. */
  | { readonly action: 'reconcile'; readonly startOffsets: readonly number[] }
  /** The topic may lack rows until this connector has read its table. */
  | { readonly action: 'wait'; readonly connector: string }
  | { readonly action: 'refuse'; readonly reason: 'existing rows' | 'recreated topic' }

const EXISTING_ROWS: CopyDecision = { action: 'refuse', reason: 'existing rows' }

/** False if the copy can continue at its offsets. */
export function needsResync(evidence: CopyEvidence): boolean {
  const { state, topicId, target, request } = evidence
  if (state === null || request !== null || state.topicId !== topicId || state.target !== target) return true
  return state.ownsTarget && hasNewGeneration(evidence)
}

/** Requires `needsResync`. Rows are deleted only if the copy owns them, or on request. */
export function decideResync(evidence: CopyEvidence, targetState: TargetState, canDelete: boolean): CopyDecision {
  const { state, topicId, target, descriptor, request, mayMerge } = evidence
  if (targetState !== 'populated') return { action: 'replay', ownsTarget: !mayMerge }
  if (mayMerge) {
    const isAccepted = state === null || request !== null || state.topicId === topicId
    return isAccepted ? { action: 'replay', ownsTarget: false } : { action: 'refuse', reason: 'recreated topic' }
  }
  if (request?.deletesRows === true) return canDelete ? reconcile(evidence) : EXISTING_ROWS
  // An edited address usually leads to the same rows, but a new declaration says nothing about them.
  if (state === null || (state.target !== target && request !== null)) return EXISTING_ROWS
  const ownsTarget = state.ownsTarget && state.target === target
  const mayReconcile = ownsTarget && canDelete && descriptor !== undefined
  if (state.topicId !== topicId) {
    return mayReconcile ? reconcile(evidence) : { action: 'refuse', reason: 'recreated topic' }
  }
  return mayReconcile && hasNewGeneration(evidence) ? reconcile(evidence) : { action: 'replay', ownsTarget }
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
