import { ANONYMOUS } from './authentication.ts'
import type { Requester } from './authorization.ts'
import type { ConnectionContext } from './connection-context.ts'

/**
 * True if the client may ask for delegation tokens: it has proved who it is, and not with a token. Otherwise a stolen
 * token could live forever. A request that another node has passed on has no connection, because that node has checked
 * this.
 */
export function mayManageTokens({
  principal,
  connection,
}: Requester & { readonly connection?: ConnectionContext }): boolean {
  return principal !== ANONYMOUS && connection?.sasl?.isByToken !== true
}
