import { createHash, createPublicKey, generateKeyPairSync, randomUUID, sign, verify } from 'node:crypto'
import { LruCache, Mutex } from '@ottla/base'

/** A proof is needed only shortly after it was written. */
const MAX_PROOFS = 10_000

/** Returns a signature for an HTTP header. It is valid only for `scope`, and contains no spaces. */
export type PeerSigner = (scope: readonly string[]) => string

/** The topic of a service. */
interface ProofLog {
  /** Writes a tombstone for each hash, so that compaction removes it later. Resolves when `add` has received them. */
  write(hashes: readonly string[]): Promise<void>
  /** Resolves when `add` has received all hashes that the topic contains now. */
  catchUp(): Promise<void>
}

/**
 * Authenticates the instances of a service to each other. A peer is whoever may write the service's topic, because such
 * a client controls the service anyway. It proves a statement by writing the statement's hash there, so there is no
 * secret to distribute, and readers of the topic learn nothing that they could use.
 */
export class PeerAuthenticator {
  readonly #log: ProofLog
  readonly #proofs = new LruCache<string, true>({ maxSize: MAX_PROOFS })
  readonly #catchUps = new Mutex()
  #queuedCatchUp: Promise<void> | null = null

  constructor(log: ProofLog) {
    this.#log = log
  }

  /** Must be called for each hash in the topic. */
  add(hash: string): void {
    this.#proofs.set(hash, true)
  }

  async attest(statements: readonly string[]): Promise<void> {
    await this.#log.write(statements.map(sha256))
  }

  /** Resolves to whether a peer has attested each statement. */
  async verify(statements: readonly string[]): Promise<boolean[]> {
    const hashes = statements.map(sha256)
    if (!hashes.every((hash) => this.#proofs.has(hash))) await this.#log.catchUp()
    return hashes.map((hash) => this.#proofs.has(hash))
  }

  /** Creates a secret for an HTTP header. It is valid once, only for `scope`, and carries a `claim` without dots. */
  async issueTicket(scope: readonly string[], claim: string): Promise<string> {
    const ticket = `${claim}.${randomUUID()}`
    await this.attest([JSON.stringify([...scope, ticket])])
    return ticket
  }

  /** Resolves to the ticket's claim, or to null unless a peer has issued the ticket for this scope. */
  async redeemTicket(scope: readonly string[], ticket: string): Promise<string | null> {
    const hash = sha256(JSON.stringify([...scope, ticket]))
    if (!this.#proofs.has(hash)) await this.#sharedCatchUp()
    // There is no await between the test and the deletion, so concurrent requests cannot both redeem a ticket.
    if (!this.#proofs.has(hash)) return null
    this.#proofs.delete(hash)
    return ticket.split('.')[0]!
  }

  /**
   * Attests an ephemeral Ed25519 key, for requests that are too frequent for a write each. Replace the signer
   * regularly, because compaction removes its proof.
   */
  async createSigner(): Promise<PeerSigner> {
    const { publicKey, privateKey } = generateKeyPairSync('ed25519')
    const encodedKey = publicKey.export({ type: 'spki', format: 'der' }).toString('base64url')
    await this.attest([keyStatement(encodedKey)])
    return (scope) =>
      `${encodedKey}.${sign(null, Buffer.from(JSON.stringify(scope)), privateKey).toString('base64url')}`
  }

  /** Resolves to whether a peer has signed this scope. A signature can be replayed, so the scope should have a time. */
  async verifySignature(scope: readonly string[], signature: string): Promise<boolean> {
    const [encodedKey = '', signed = ''] = signature.split('.')
    const hash = sha256(keyStatement(encodedKey))
    if (!this.#proofs.has(hash)) await this.#sharedCatchUp()
    if (!this.#proofs.has(hash)) return false
    const key = createPublicKey({ key: Buffer.from(encodedKey, 'base64url'), type: 'spki', format: 'der' })
    return verify(null, Buffer.from(JSON.stringify(scope)), key, Buffer.from(signed, 'base64url'))
  }

  /**
   * Anyone can send a forged ticket, so requests must not control the load on the brokers. They share the next read,
   * because the running one may have begun before their ticket was written.
   */
  #sharedCatchUp(): Promise<void> {
    this.#queuedCatchUp ??= this.#catchUps.runExclusive(() => {
      this.#queuedCatchUp = null
      return this.#log.catchUp()
    })
    return this.#queuedCatchUp
  }
}

function keyStatement(encodedKey: string): string {
  return JSON.stringify({ publicKey: encodedKey })
}

function sha256(statement: string): string {
  return createHash('sha256').update(statement).digest('hex')
}
