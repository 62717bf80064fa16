/** What a parent and its child process agree on. */
import type { AuditEventInit } from '@ottla/dispatch'
import type { KnownUser } from '@ottla/server'

/** What a parent may call in its child. */
export interface ChildFunctions {
  /** Resolves to the child's HTTP port. */
  readonly open: (token: string, settings: object) => Promise<number>
  readonly notReady: () => Promise<string | null>
  readonly releaseUser: (user: KnownUser) => Promise<void>
  readonly close: () => Promise<void>
}

/** What every service may call in its parent. */
export interface AuditFunctions {
  readonly record: (event: AuditEventInit) => void
}

/** The name of a service, as logs and errors show it. */
export type ServiceName = 'console' | 'registry' | 'gateway' | 'connect' | 'sql'

/** Only the parent knows its value, so no other program of the machine can use the port of the child. */
export const TOKEN_HEADER = 'ottla-token'
/** What the parent knows about the sender of a request: JSON in base64. */
export const SENDER_HEADER = 'ottla-sender'
/** The time in ms between two heartbeats of a child. */
export const HEARTBEAT_MS = 1000
