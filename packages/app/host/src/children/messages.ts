/** The protocol between a parent and its child process. */
import type { AuditEventInit } from '@ottla/dispatch'
import type { KnownUser } from '@ottla/server'

/** The RPC functions that a child exposes to its parent. */
export interface ChildFunctions {
  /** Resolves to the child's HTTP port. */
  readonly open: (token: string, settings: object) => Promise<number>
  readonly notReady: () => Promise<string | null>
  readonly releaseUser: (user: KnownUser) => Promise<void>
  readonly close: () => Promise<void>
}

/** The RPC functions that the parent exposes to every service. */
export interface AuditFunctions {
  readonly record: (event: AuditEventInit) => void
}

/** The name of a service, as logs and errors show it. */
export type ServiceName = 'console' | 'registry' | 'gateway' | 'connect' | 'sql'

/** Carries a secret, so that no local process other than the parent can use the child's port. */
export const TOKEN_HEADER = 'ottla-token'
/** The authenticated sender of a request, as base64-encoded JSON. */
export const SENDER_HEADER = 'ottla-sender'
export const HEARTBEAT_MS = 1000
