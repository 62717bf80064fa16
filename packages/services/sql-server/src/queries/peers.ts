/** Servers read each other's state stores. The sender signs the receiver, the time and the path of each request. */
import { type Clock, LruCache } from '@ottla/base'
import { HttpClient } from '@ottla/http-client'
import type { PeerSigner } from '@ottla/service-kit'
import { FORBIDDEN, ServerError } from '../errors.ts'
import type { CommandLog } from '../statements/command-log.ts'

export const SIGNATURE_HEADER = 'ottla-peer'
const http = new HttpClient({ timeoutMs: 5000, isPeer: true })
const MAX_CLOCK_SKEW_MS = 60_000
/** Far shorter than the retention of tombstones, so that a server that starts later still finds the key's proof. */
const KEY_ROTATION_MS = 600_000

export class Peers {
  /** `host:port` of this server. */
  readonly address: string
  readonly #url: string
  readonly #log: CommandLog
  readonly #clock: Clock
  readonly #signers: LruCache<'current', Promise<PeerSigner>>

  constructor(url: string, log: CommandLog, clock: Clock) {
    const { hostname, port, protocol } = new URL(url)
    this.address = `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`
    this.#url = url
    this.#log = log
    this.#clock = clock
    this.#signers = new LruCache({ maxSize: 1, ttl: { ms: KEY_ROTATION_MS, clock } })
  }

  /**
   * Call it before each start of a query. It writes even if the log has this server, so that it rejects while a restore
   * or a mirror is filling the log, and the offsets of the queries are not back yet.
   */
  async announce(): Promise<void> {
    await this.#log.notePeer(this.address, { url: this.#url })
  }

  /** Resolves to null if the server does not respond. Group members that are not peers are never contacted. */
  async queryPeer(address: string, queryId: string, path: string): Promise<{ status: number; text: string } | null> {
    const peer = this.#log.peers.get(address)
    if (peer === undefined) return null
    // The client normalizes the URL, and the signature must cover what the receiver sees.
    const { pathname, search } = new URL(`/peers/${encodeURIComponent(queryId)}${path}`, this.#url)
    const target = pathname + search
    try {
      const sign = await this.#signer()
      const time = this.#clock.now().toFixed()
      const headers = { [SIGNATURE_HEADER]: `${time} ${sign([address, time, target])}` }
      return await http.send({ url: peer.url, path: target, headers })
    } catch {
      return null
    }
  }

  /** Rejects with ServerError unless a peer has recently signed this path and query string for this server. */
  async check(header: string | undefined, target: string): Promise<void> {
    const [time = '', signature = ''] = header?.split(' ') ?? []
    const isRecent = Math.abs(this.#clock.now() - Number(time)) <= MAX_CLOCK_SKEW_MS
    if (isRecent && (await this.#log.authenticator.verifySignature([this.address, time, target], signature))) return
    throw new ServerError(FORBIDDEN, 'only another SQL server may call this endpoint')
  }

  #signer(): Promise<PeerSigner> {
    return this.#signers.getOrCompute('current', (key) => {
      const signer = this.#log.authenticator.createSigner()
      signer.catch(() => this.#signers.delete(key))
      return signer
    })
  }
}
