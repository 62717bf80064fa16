import type { Cryptography } from '@ottla/base'

/** A proof is needed for seconds after it was written. Older ones are forgotten. */
const MAX_PROOFS = 10_000

/** The topic of a service. */
export interface ProofLog {
  /** Writes a tombstone for each hash, so that compaction removes it later. Resolves when `add` has got them. */
  write(hashes: readonly string[]): Promise<void>
  /** Resolves when `add` has got all hashes that the topic has now. */
  catchUp(): Promise<void>
}

/**
 * Shows that a statement comes from a peer. A peer is whoever may write the topic of the service, because such a client
 * controls the service anyway. It writes the hash of its statement there. So peers need no shared secret, and a client
 * that may only read the topic learns nothing that it could use.
 */
export class Proofs {
  readonly #cryptography: Cryptography
  readonly #log: ProofLog
  readonly #hashes = new Set<string>()

  constructor(cryptography: Cryptography, log: ProofLog) {
    this.#cryptography = cryptography
    this.#log = log
  }

  /** Call it for each hash in the topic. */
  add(hash: string): void {
    this.#hashes.add(hash)
    if (this.#hashes.size > MAX_PROOFS) this.#hashes.delete(this.#hashes.values().next().value!)
  }

  async write(statements: readonly string[]): Promise<void> {
    await this.#log.write(statements.map((one) => this.#hashOf(one)))
  }

  /** Says for each statement whether a peer has made it. */
  async check(statements: readonly string[]): Promise<boolean[]> {
    const hashes = statements.map((one) => this.#hashOf(one))
    if (!hashes.every((hash) => this.#hashes.has(hash))) await this.#log.catchUp()
    return hashes.map((hash) => this.#hashes.has(hash))
  }

  /** Like `check`, for a statement that counts only once. */
  async consume(statement: string): Promise<boolean> {
    await this.check([statement])
    return this.#hashes.delete(this.#hashOf(statement))
  }

  #hashOf(statement: string): string {
    return this.#cryptography.hash('sha256', Buffer.from(statement)).toString('hex')
  }
}
