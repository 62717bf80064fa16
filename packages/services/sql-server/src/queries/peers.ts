/**
 * Servers read each other's state stores. A server signs its requests, and has its public key in the topic of the
 * commands. Whoever may write that topic controls the servers anyway, so there is no secret to distribute.
 */
import { createPublicKey, generateKeyPairSync, sign, verify } from 'node:crypto'
import { type Clock, responseText } from '@ottla/base'
import { FORBIDDEN, ServerError } from '../errors.ts'
import type { CommandLog } from '../statements/command-log.ts'

export const SIGNATURE_HEADER = 'ottla-peer'
const TIMEOUT_MS = 5000
/** The clocks of two servers may differ by this time in ms. */
const VALID_MS = 60_000

export class Peers {
  /** `host:port` of this server. */
  readonly address: string
  readonly #url: string
  readonly #log: CommandLog
  readonly #clock: Clock
  readonly #keys = generateKeyPairSync('ed25519')
  readonly #publicKey = this.#keys.publicKey.export({ type: 'spki', format: 'pem' }) as string

  constructor(url: string, log: CommandLog, clock: Clock) {
    const { hostname, port, protocol } = new URL(url)
    this.address = `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`
    this.#url = url
    this.#log = log
    this.#clock = clock
  }

  async announce(): Promise<void> {
    if (this.#log.peers.get(this.address)?.publicKey === this.#publicKey) return
    await this.#log.notePeer(this.address, { url: this.#url, publicKey: this.#publicKey })
  }

  /** Resolves to null if the server does not respond. A member of the group that is no peer is never asked. */
  async ask(address: string, queryId: string, path: string): Promise<{ status: number; text: string } | null> {
    const peer = this.#log.peers.get(address)
    if (peer === undefined) return null
    const target = `/peers/${encodeURIComponent(queryId)}${path}`
    const time = this.#clock.now()
    const signature = sign(null, Buffer.from(`${address} ${time} ${target}`), this.#keys.privateKey)
    try {
      const response = await fetch(peer.url + target, {
        headers: { [SIGNATURE_HEADER]: `${this.address} ${time} ${signature.toString('base64')}` },
        redirect: 'error',
        signal: AbortSignal.timeout(TIMEOUT_MS),
      })
      return { status: response.status, text: await responseText(response) }
    } catch {
      return null
    }
  }

  /** Throws ServerError unless a peer has signed the request. */
  check(header: string | undefined, target: string): void {
    const [address = '', time = '', signature = ''] = header?.split(' ') ?? []
    const peer = this.#log.peers.get(address)
    const signed = Buffer.from(`${this.address} ${time} ${target}`)
    const isValid =
      peer !== undefined &&
      Math.abs(this.#clock.now() - Number(time)) <= VALID_MS &&
      verify(null, signed, createPublicKey(peer.publicKey), Buffer.from(signature, 'base64'))
    if (!isValid) throw new ServerError(FORBIDDEN, 'only another SQL server may ask this')
  }
}
