import type { Transport } from '@ottla/base'
import type { SaslServer } from './sasl/session.ts'

export const ANONYMOUS = 'User:ANONYMOUS'

/** How the clients of one listener prove who they are. */
export interface Authentication {
  /**
   * Returns the principal of a new connection. null refuses the connection. With SASL, the login gives the principal.
   */
  readonly principalOf: (transport: Transport) => string | null
  /** If set, clients must authenticate. */
  readonly sasl: SaslServer | null
}

/** For listeners that accept everybody. */
export const noAuthentication: Authentication = { principalOf: () => ANONYMOUS, sasl: null }
