/** One SASL authentication exchange. Each client message gets a response. */
export interface SaslExchange {
  /** The claimed user name, if the message carries a password or a proof. Otherwise null. */
  claimedUser?(message: Buffer): string | null
  /** Rejects with SaslError if authentication fails. */
  evaluate(message: Buffer): Promise<SaslResponse>
}

export interface SaslResponse {
  readonly challenge: Buffer
  /** null until authentication is complete. */
  readonly user: string | null
  /** When the credentials expire, in wall-clock time. Absent if they never do. */
  readonly expiresAtMs?: number
  /** True if the credentials are a delegation token. */
  readonly isTokenAuthenticated?: boolean
  /** True as soon as the user is deleted. Absent if that cannot happen while the node runs. */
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

/** Compares secrets in constant time. */
export function isSameSecret(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  let difference = 0
  for (let i = 0; i < a.length; i++) difference |= a[i]! ^ b[i]!
  return difference === 0
}
