import type { Transport } from '@ottla/base'
import type { SaslServer } from './sasl/session.ts'

export const ANONYMOUS = 'User:ANONYMOUS'

/** How the clients of one listener authenticate. */
export interface Authentication {
  /** Returns a new connection's principal, or null to reject it. With SASL, authentication sets the principal. */
  readonly principalOf: (transport: Transport) => string | null
  /** If set, clients must authenticate. */
  readonly sasl: SaslServer | null
}

/** For unauthenticated listeners. */
export const noAuthentication: Authentication = { principalOf: () => ANONYMOUS, sasl: null }
