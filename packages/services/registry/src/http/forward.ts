/**
 * Forwards writes to the primary, without the user's password. The forwarding registry authorizes the user, and proves
 * that to the primary with a ticket.
 */

import { HttpClient } from '@ottla/http-client'
import type { PeerAuthenticator } from '@ottla/service-kit'
import type { Election, Primary } from '../election.ts'
import { RegistryError } from '../errors.ts'
import type { EnforcementPermission } from '../rules.ts'

/** Marks a forwarded request, which is never forwarded again, to prevent loops. */
const FORWARDED_HEADER = 'x-forward'
/** A random ticket that replaces the password. It is valid for one request to one registry. */
export const TICKET = 'ottla-ticket'
/** The user's principal in base64url, for quotas. It is trusted only together with a valid ticket. */
const PRINCIPAL_HEADER = 'ottla-principal'
const TIMEOUT_MS = 60_000
const FORWARDED_HEADERS: readonly string[] = ['accept', 'content-type']

export interface Peers {
  readonly election: Election
  /** null if the registries have no authentication. */
  readonly tickets: PeerAuthenticator | null
  /** Set if this registry has HTTPS. `ca` has signed the certificates of its peers. */
  readonly tls: { readonly ca?: string | Buffer | undefined } | undefined
}

export interface ForwardedUser {
  readonly principal: string
  readonly enforcing: EnforcementPermission
}

/** Sends a request to the primary registry, and returns its response. */
export async function forwardToPrimary(
  { tickets, tls }: Peers,
  primary: Primary,
  request: Request,
  body: Buffer,
  { principal, enforcing }: ForwardedUser,
): Promise<{ readonly status: number; readonly text: string }> {
  const { method, headers } = request
  if (headers.has(FORWARDED_HEADER)) {
    throw new RegistryError(50003, `the request was forwarded to this registry, but the primary is ${primary.url}`)
  }
  const target = new URL(primary.url!)
  if (tls !== undefined && target.protocol !== 'https:') {
    throw new RegistryError(
      50003,
      `this registry uses HTTPS, but the primary ${primary.url} does not. Configure a certificate on the primary`,
    )
  }
  const own: Record<string, string> = {
    [FORWARDED_HEADER]: 'true',
    [PRINCIPAL_HEADER]: Buffer.from(principal).toString('base64url'),
  }
  if (tickets !== null) own[TICKET] = await tickets.issueTicket(scopeOf(primary.memberId, request), enforcing)
  const http = new HttpClient({ timeoutMs: TIMEOUT_MS, isPeer: true, tls: tls && { ca: tls.ca } })
  const passed = Object.fromEntries([...headers].filter(([name]) => FORWARDED_HEADERS.includes(name)))
  try {
    const { status, text } = await http.send({
      url: target.origin,
      path: pathOf(request),
      method,
      headers: { ...passed, ...own },
      body,
    })
    return { status, text }
  } catch (error) {
    throw new RegistryError(50003, `the primary registry ${primary.url} is not responding: ${(error as Error).message}`)
  } finally {
    http.close()
  }
}

/**
 * Redeems a peer's ticket, and returns the user that the peer has authorized. Returns null for a direct client request.
 * Rejects with RegistryError for an invalid ticket.
 */
export async function redeemTicket({ election, tickets }: Peers, request: Request): Promise<ForwardedUser | null> {
  const ticket = request.headers.get(TICKET)
  if (ticket === null || tickets === null) return null
  const claim = await tickets.redeemTicket(scopeOf(election.memberId, request), ticket)
  const principal = Buffer.from(request.headers.get(PRINCIPAL_HEADER) ?? '', 'base64url').toString()
  if (claim !== null) return { principal, enforcing: claim as EnforcementPermission }
  throw new RegistryError(
    40101,
    'rejected a forwarded request: it is not from a registry of this cluster, or the primary has changed',
  )
}

function pathOf({ url }: Request): string {
  const { pathname, search } = new URL(url)
  return pathname + search
}

function scopeOf(memberId: string, request: Request): string[] {
  return ['request', memberId, request.method, pathOf(request)]
}
