/**
 * Servers read each other's state stores. A request carries a ticket that is valid for one query at one server. Tickets
 * are reused until they expire, because otherwise every pull query would write to the command topic.
 */
import { type Clock, LruCache, responseText } from '@ottla/base'
import { FORBIDDEN, ServerError } from '../errors.ts'
import type { CommandLog } from '../statements/command-log.ts'

export const TICKET_HEADER = 'ottla-peer'
const TIMEOUT_MS = 5000
const TICKET_REUSE_MS = 30_000
/** Allows for 60 s of clock skew after the last reuse. */
const TICKET_LIFETIME_MS = TICKET_REUSE_MS + 60_000
const MAX_TICKETS = 10_000

export class Peers {
  /** `host:port` of this server. */
  readonly address: string
  readonly #url: string
  readonly #log: CommandLog
  readonly #clock: Clock
  readonly #tickets: LruCache<string, Promise<string>>

  constructor(url: string, log: CommandLog, clock: Clock) {
    const { hostname, port, protocol } = new URL(url)
    this.address = `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`
    this.#url = url
    this.#log = log
    this.#clock = clock
    this.#tickets = new LruCache({ maxSize: MAX_TICKETS, ttl: { ms: TICKET_REUSE_MS, clock } })
  }

  async announce(): Promise<void> {
    if (this.#log.peers.get(this.address)?.url === this.#url) return
    await this.#log.notePeer(this.address, { url: this.#url })
  }

  /** Resolves to null if the server does not respond. Group members that are not peers are never contacted. */
  async queryPeer(address: string, queryId: string, path: string): Promise<{ status: number; text: string } | null> {
    const peer = this.#log.peers.get(address)
    if (peer === undefined) return null
    const target = `/peers/${encodeURIComponent(queryId)}${path}`
    try {
      const response = await fetch(peer.url + target, {
        headers: { [TICKET_HEADER]: await this.#ticketFor(address, queryId) },
        redirect: 'error',
        signal: AbortSignal.timeout(TIMEOUT_MS),
      })
      return { status: response.status, text: await responseText(response) }
    } catch {
      return null
    }
  }

  /** Rejects with ServerError unless a peer has recently issued the ticket, for this query at this server. */
  async check(ticket: string | undefined, queryId: string): Promise<void> {
    const issuedAt = await this.#log.authenticator.redeemTicket([this.address, queryId], ticket ?? '', 'repeatedly')
    if (issuedAt !== null && Math.abs(this.#clock.now() - Number(issuedAt)) <= TICKET_LIFETIME_MS) return
    throw new ServerError(FORBIDDEN, 'only another SQL server may call this endpoint')
  }

  #ticketFor(address: string, queryId: string): Promise<string> {
    return this.#tickets.getOrCompute(`${address} ${queryId}`, (key) => {
      const ticket = this.#log.authenticator.issueTicket([address, queryId], this.#clock.now().toFixed())
      ticket.catch(() => this.#tickets.delete(key))
      return ticket
    })
  }
}
