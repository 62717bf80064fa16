import { SaslError, type SaslExchange, type SaslMechanism, type SaslResponse } from './mechanism.ts'

/** The claims of a valid token. */
export interface CheckedToken {
  readonly user: string
  readonly expiresAtMs: number
}

/** Returns null if the token is not valid. */
export type TokenCheck = (token: string) => Promise<CheckedToken | null>

const GS2_HEADER = /^n,(?:a=([^,]*))?,$/
const BEARER = /^auth=bearer +([-\w.~+/]+=*)$/i
const INVALID_TOKEN_ERROR = '{"status":"invalid_token"}'

/** OAUTHBEARER (RFC 7628): the client presents a token signed by an identity provider. */
export function oauthBearerMechanism(check: TokenCheck): SaslMechanism {
  return () => new OAuthBearerExchange(check)
}

class OAuthBearerExchange implements SaslExchange {
  readonly #check: TokenCheck
  #isRefused = false

  constructor(check: TokenCheck) {
    this.#check = check
  }

  async evaluate(message: Buffer): Promise<SaslResponse> {
    // The error is sent as a challenge, and authentication fails only once the client acknowledges it.
    if (this.#isRefused) throw new SaslError(INVALID_TOKEN_ERROR)
    const [first = '', ...fields] = message.toString().split('\x01')
    const header = GS2_HEADER.exec(first)
    const token = fields.map((field) => BEARER.exec(field)?.[1]).find((found) => found !== undefined)
    // `auth` is reserved for the token, so no extension may have this name (KIP-342).
    const hasOneToken = fields.filter((field) => /^auth=/i.test(field)).length === 1
    if (header === null || token === undefined || !hasOneToken) {
      throw new SaslError(
        'Authentication failed during authentication due to invalid credentials with SASL mechanism OAUTHBEARER',
      )
    }
    const checked = await this.#check(token)
    if (checked === null) {
      this.#isRefused = true
      return { challenge: Buffer.from(INVALID_TOKEN_ERROR), user: null }
    }
    const { user, expiresAtMs } = checked
    const [, authorizationId = ''] = header
    if (authorizationId !== '' && authorizationId !== user) {
      throw new SaslError(
        `Authentication failed: Client requested an authorization id (${authorizationId}) that is different from the token's principal name (${user})`,
      )
    }
    return { challenge: Buffer.alloc(0), user, expiresAtMs }
  }
}
