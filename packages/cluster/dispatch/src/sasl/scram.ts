/** The server side of SCRAM (RFC 5802), which never sees the password. */
import type { Cryptography, HashAlgorithm, Random } from '@ottla/base'
import { isSameSecret, SaslError, type SaslExchange, type SaslMechanism, type SaslResponse } from './mechanism.ts'

export interface ScramSecret {
  readonly salt: Uint8Array
  readonly storedKey: Uint8Array
  readonly serverKey: Uint8Array
  readonly iterations: number
}

/** The data needed to authenticate with a delegation token (KIP-48). */
export interface TokenLogin {
  readonly credential: ScramSecret
  readonly owner: string
  readonly expiresAtMs: number
  /** True if the token no longer exists. */
  readonly isDeleted: () => boolean
}

export interface ScramOptions {
  readonly name: 'SCRAM-SHA-256' | 'SCRAM-SHA-512'
  readonly cryptography: Cryptography
  readonly random: Random
  readonly credential: (user: string) => ScramSecret | undefined
  /** Finds a delegation token by its id. */
  readonly token: (id: string) => Promise<TokenLogin | null>
  /** Any stored credential. Unknown users get its iteration count and salt length, to prevent user enumeration. */
  readonly example: () => ScramSecret | undefined
}

/** Returns the keys that a server stores for a user (RFC 5802). `saltedPassword` is the result of PBKDF2. */
export function scramKeys(
  cryptography: Cryptography,
  algorithm: HashAlgorithm,
  saltedPassword: Uint8Array,
): { readonly storedKey: Buffer; readonly serverKey: Buffer } {
  const hmac = (text: string): Buffer => cryptography.hmac(algorithm, saltedPassword, Buffer.from(text))
  return { storedKey: cryptography.hash(algorithm, hmac('Client Key')), serverKey: hmac('Server Key') }
}

/** For unknown users, if there is no stored credential. */
const FALLBACK_ITERATIONS = 4096
const FALLBACK_SALT_BYTES = 24

const CLIENT_FIRST = /^(n,(?:a=([^,]*))?,)(n=([^,]+),r=([\x21-\x2b\x2d-\x7e]+)((?:,[a-z]+=[^,]+)*))$/i
const CLIENT_FINAL = /^(c=([^,]+),r=([^,]+)),p=([^,]+)$/

export function scramMechanism(options: ScramOptions): SaslMechanism {
  // Unknown users get a plausible salt, to prevent user enumeration. All brokers derive it from the same stored secret.
  // This random secret is the fallback when no users are stored.
  const secret = options.random.bytes(32)
  return () => new ScramExchange(options, secret)
}

interface FirstExchange {
  readonly user: string
  readonly token: TokenLogin | null
  readonly header: string
  readonly nonce: string
  readonly messages: string
  readonly credential: ScramSecret | null
}

class ScramExchange implements SaslExchange {
  readonly #options: ScramOptions
  readonly #secret: Uint8Array
  readonly #hash: HashAlgorithm
  #state: FirstExchange | null = null

  constructor(options: ScramOptions, secret: Uint8Array) {
    this.#options = options
    this.#secret = secret
    this.#hash = options.name === 'SCRAM-SHA-256' ? 'sha256' : 'sha512'
  }

  claimedUser(): string | null {
    return this.#state?.user ?? null
  }

  async evaluate(message: Buffer): Promise<SaslResponse> {
    const text = message.toString()
    const result =
      this.#state === null ? await this.#handleClientFirst(text) : this.#handleClientFinal(text, this.#state)
    if (result !== null) return result
    const { user = null, token = null, credential = null } = this.#state ?? {}
    throw new SaslError(
      `Authentication failed during authentication due to invalid credentials with SASL mechanism ${this.#options.name}`,
      credential === null ? null : (token?.owner ?? user),
    )
  }

  async #handleClientFirst(message: string): Promise<SaslResponse | null> {
    const match = CLIENT_FIRST.exec(message)
    if (match === null) return null
    const [, header, authorizationId = '', bare, name, clientNonce, extensions = ''] = match
    const user = name!.replaceAll('=2C', ',').replaceAll('=3D', '=')
    if (authorizationId !== '' && authorizationId !== name) return null
    const { credential, example, cryptography, random } = this.#options
    const isTokenAuthenticated = /,tokenauth=true(?:,|$)/i.test(extensions)
    const token = isTokenAuthenticated ? await this.#options.token(user) : null
    const storedCredential = (isTokenAuthenticated ? token?.credential : credential(user)) ?? null
    const template = storedCredential ?? example()
    const salt =
      storedCredential?.salt ??
      cryptography
        .hmac('sha512', template?.serverKey ?? this.#secret, Buffer.from(user))
        .subarray(0, template?.salt.length ?? FALLBACK_SALT_BYTES)
    const nonce = clientNonce! + random.bytes(18).toString('base64url')
    const iterations = template?.iterations ?? FALLBACK_ITERATIONS
    const challenge = `r=${nonce},s=${Buffer.from(salt).toString('base64')},i=${iterations}`
    this.#state = {
      user,
      token,
      header: header!,
      nonce,
      messages: `${bare},${challenge}`,
      credential: storedCredential,
    }
    return { challenge: Buffer.from(challenge), user: null }
  }

  #handleClientFinal(message: string, state: FirstExchange): SaslResponse | null {
    const match = CLIENT_FINAL.exec(message)
    const { credential, user, token, header, nonce, messages } = state
    if (match === null || credential === null) return null
    const [, withoutProof, binding, sentNonce, sentProof] = match
    if (sentNonce !== nonce || Buffer.from(binding!, 'base64').toString() !== header) return null
    const { cryptography } = this.#options
    const hmac = (key: Uint8Array, text: string): Buffer => cryptography.hmac(this.#hash, key, Buffer.from(text))
    const authMessage = `${messages},${withoutProof}`
    const signature = hmac(credential.storedKey, authMessage)
    const proof = Buffer.from(sentProof!, 'base64')
    if (proof.length !== signature.length) return null
    const clientKey = proof.map((byte, i) => byte ^ signature[i]!)
    if (!isSameSecret(cryptography.hash(this.#hash, clientKey), credential.storedKey)) return null
    const challenge = Buffer.from(`v=${hmac(credential.serverKey, authMessage).toString('base64')}`)
    if (token !== null) {
      const { owner, expiresAtMs, isDeleted } = token
      return isDeleted() ? null : { challenge, user: owner, expiresAtMs, isTokenAuthenticated: true, isDeleted }
    }
    const { credential: current } = this.#options
    // The user may have been deleted, or may have got a new password, since the first message.
    if (!isSameSecret(current(user)?.storedKey ?? new Uint8Array(), credential.storedKey)) return null
    return { challenge, user, isDeleted: () => current(user) === undefined }
  }
}
