import { unreachable } from '@ottla/base'
import type { Membership } from './membership.ts'

/** Where a consumer is in its life as a member. The protocols keep their own state inside `Membership`. */
export type MemberState =
  /** Outside the group: not yet started, failed, or reading partitions from `assign`. */
  | { readonly kind: 'idle'; readonly membership: null }
  /** Resolving the topics and choosing the protocol. */
  | { readonly kind: 'preparing'; readonly membership: null; readonly prepared: Promise<void> }
  /** Joining, rebalancing or stable. */
  | { readonly kind: 'active'; readonly membership: Membership }
  /** Outside the group until a handler that has exceeded `maxPollIntervalMs` returns. */
  | { readonly kind: 'stalled'; readonly membership: null }
  /** Closing, and still a member, because the handlers need that for their last commits. */
  | { readonly kind: 'draining'; readonly membership: Membership | null }
  /** Closing or closed. If the final commit found the coordinator unreachable, another would only delay the close. */
  | { readonly kind: 'leaving'; readonly membership: Membership | null; readonly mayCommit: boolean }

const VALID_TRANSITIONS: Readonly<Record<MemberState['kind'], readonly MemberState['kind'][]>> = {
  idle: ['preparing', 'draining'],
  preparing: ['active', 'idle', 'draining'],
  // A member that falls back to the classic protocol stays active.
  active: ['active', 'stalled', 'idle', 'draining'],
  stalled: ['active', 'idle', 'draining'],
  // The membership can fail at any time during the close.
  draining: ['draining', 'leaving'],
  leaving: ['leaving'],
}

export const IDLE: MemberState = { kind: 'idle', membership: null }

/** Returns `to`. */
export function transition(from: MemberState, to: MemberState): MemberState {
  if (!VALID_TRANSITIONS[from.kind].includes(to.kind)) unreachable(`a member cannot go from ${from.kind} to ${to.kind}`)
  return to
}

export function isClosing(state: MemberState): state is Extract<MemberState, { kind: 'draining' | 'leaving' }> {
  return state.kind === 'draining' || state.kind === 'leaving'
}
