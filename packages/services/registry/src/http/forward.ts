/**
 * Sends changes on to the primary registry. The password of the user never goes along. The first registry checks the
 * user, and proves to the primary that it has done so.
 */

import { responseText } from '@ottla/base'
import { forward } from '@ottla/http/light'
import type { PeerAuthenticator } from '@ottla/service-kit'
import type { Election, Primary } from '../election.ts'
import { RegistryError } from '../errors.ts'
import type { Enforcing } from '../rules.ts'

/**
 * Says that another registry has sent the request on. It must not go further, because two registries could send it to
 * each other forever.
 */
const FORWARDED = 'x-forward'
/** A random ticket that takes the place of the password. It is valid for one request to one registry. */
export const TICKET = 'ottla-ticket'
const TIMEOUT_MS = 60_000
const PASSED: readonly string[] = ['accept', 'content-type']

export interface Peers {
  readonly election: Election
  /** null if the registries have no authentication. */
  readonly tickets: PeerAuthenticator | null
  /** Set if this registry has HTTPS. `ca` has signed the certificates of its peers. */
  readonly tls: { readonly ca?: string | Buffer | undefined } | undefined
}

/** Sends a request to the primary registry, and returns its response. */
export async function forwardToPrimary(
  { tickets, tls }: Peers,
  primary: Primary,
  request: Request,
  body: Buffer,
  enforcing: Enforcing,
): Promise<{ readonly status: number; readonly text: string }> {
  const { method, headers } = request
  if (headers.has(FORWARDED)) {
    throw new RegistryError(50003, `another registry took this one for the primary, but that is ${primary.url}`)
  }
  const target = new URL(primary.url!)
  if (tls !== undefined && target.protocol !== 'https:') {
    throw new RegistryError(
      50003,
      `this registry has HTTPS, but the primary ${primary.url} has not. Give it a certificate`,
    )
  }
  const own: Record<string, string> = { [FORWARDED]: 'true' }
  if (tickets !== null) own[TICKET] = await tickets.issueTicket(scopeOf(primary.memberId, request), enforcing)
  const upstream = { url: target.origin, ca: tls?.ca, headers: own, idleTimeoutMs: TIMEOUT_MS }
  const passed = Object.fromEntries([...headers].filter(([name]) => PASSED.includes(name)))
  try {
    const response = await forward(upstream, { method, path: pathOf(request), headers: passed, body })
    return { status: response.status, text: await responseText(response) }
  } catch (error) {
    throw new RegistryError(50003, `the primary registry ${primary.url} does not respond: ${(error as Error).message}`)
  }
}

/**
 * If a peer has sent the request, it has checked the user, and the ticket says what this user may do with enforcement.
 * null for the request of a client. Rejects with RegistryError for a wrong ticket.
 */
export async function ticketOf({ election, tickets }: Peers, request: Request): Promise<Enforcing | null> {
  const ticket = request.headers.get(TICKET)
  if (ticket === null || tickets === null) return null
  const claim = await tickets.redeemTicket(scopeOf(election.memberId, request), ticket, 'once')
  if (claim !== null) return claim as Enforcing
  throw new RegistryError(40101, 'the request is not from a registry of this cluster, or the primary has changed')
}

function pathOf({ url }: Request): string {
  const { pathname, search } = new URL(url)
  return pathname + search
}

function scopeOf(memberId: string, request: Request): string[] {
  return ['request', memberId, request.method, pathOf(request)]
}
