import type { Caller } from '@ottla/service-kit'
import type { Environment } from '@ottla/sql'
import type { SqlServer } from './server.ts'

/** A request of a caller who has logged in. */
export interface Call {
  readonly server: SqlServer
  readonly caller: Caller
  /** It has the clients of the caller, and the settings of the request. */
  readonly environment: Environment
  /** Aborts if the client is gone, if its credentials are no longer valid, or if the server stops. */
  readonly signal: AbortSignal
  /** For the audit log. */
  readonly onChange: (statementType: string, commandId: string) => void
}
