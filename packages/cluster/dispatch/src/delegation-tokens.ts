import { ANONYMOUS } from './authentication.ts'
import type { Requester } from './authorization.ts'
import type { ConnectionContext } from './connection-context.ts'

/**
 * True if the client authenticated by other means than a delegation token, so that a stolen token cannot be renewed
 * forever. A forwarded request has no connection, and was checked by the forwarding node.
 */
export function mayManageTokens({
  principal,
  connection,
}: Requester & { readonly connection?: ConnectionContext }): boolean {
  return principal !== ANONYMOUS && connection?.sasl?.isTokenAuthenticated !== true
}
