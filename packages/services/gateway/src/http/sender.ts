import type { IncomingMessage } from 'node:http'
import { parseAuthorization } from '@ottla/http/auth'
import type { QuotaOwner } from '@ottla/http/light'
import type { Caller, ImpersonationOptions } from '@ottla/service-kit'
import { GatewayError } from '../errors.ts'
import { type Grant, TOKEN_PREFIX, type Tokens } from '../tokens.ts'
import { queryOf } from './parameters.ts'

export class Sender implements QuotaOwner {
  readonly caller: Caller
  /** null if the request has no gateway token. */
  readonly grant: Grant | null
  readonly principal: string
  readonly tokenId: string | undefined

  constructor(caller: Caller, grant: Grant | null) {
    this.caller = caller
    this.grant = grant
    this.principal = caller.principal
    this.tokenId = grant?.id
  }

  [Symbol.dispose](): void {
    this.caller.release()
  }
}

/** Extends the shared authentication with the gateway's own tokens. */
export async function identifySender(
  request: IncomingMessage,
  tokens: Tokens,
  { authenticator, clients, clock }: ImpersonationOptions,
): Promise<Sender> {
  // Links, frames and images send no `Origin`. But a GET can advance a consumer, and browsers remember passwords.
  const { origin, 'sec-fetch-site': site, authorization } = request.headers
  if (origin === undefined && (site === 'cross-site' || site === 'same-site')) {
    throw new GatewayError(403, 'Cross-origin request rejected')
  }
  const header = parseAuthorization(authorization)
  const isInHeader = header !== null && 'bearer' in header && header.bearer.startsWith(TOKEN_PREFIX)
  const token = queryOf(request).get('token') ?? (isInHeader ? header.bearer : null)
  if (token === null) return new Sender(await authenticator.identify(request), null)
  const grant = await tokens.open(token, clock.now())
  // Sealed credentials are not a guess, so they need not queue behind the wrong passwords of an attacker.
  const pooled = clients.acquireExisting(grant.credentials)
  return new Sender(pooled ?? (await authenticator.logIn(grant.credentials, authenticator.addressOf(request))), grant)
}
