/** One login with a SASL mechanism. Each message of the client gets a response. */
export interface SaslExchange {
  /** The name of the user, if this message has a password or its proof. Missing or null if it has none. */
  claimedUser?(message: Buffer): string | null
  /** Rejects with SaslError if the client does not prove who it is. */
  evaluate(message: Buffer): Promise<SaslResponse>
}

export interface SaslResponse {
  readonly challenge: Buffer
  /** null until authentication is complete. */
  readonly user: string | null
  /** The time on the wall clock when the credentials of the user end. Missing if they do not end. */
  readonly expiresAtMs?: number
  /** True if the credentials are a delegation token. */
  readonly isByToken?: boolean
  /** True as soon as the user is deleted. Missing if that cannot happen while the node runs. */
  readonly isDeleted?: () => boolean
}

/** Starts a login. */
export type SaslMechanism = () => SaslExchange

/** A failed login. The client gets the message, so it must not say whether the user exists. */
export class SaslError extends Error {
  override name = 'SaslError'
  /**
   * For the audit log: the user whose password was wrong. null if there is no such user, because people sometimes type
   * their password as the name.
   */
  readonly user: string | null

  constructor(message: string, user: string | null = null) {
    super(message)
    this.user = user
  }
}

/** Compares secrets. The time does not depend on the position of the first difference. */
export function isSameSecret(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  let difference = 0
  for (let i = 0; i < a.length; i++) difference |= a[i]! ^ b[i]!
  return difference === 0
}
