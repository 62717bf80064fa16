import type { Caller } from '@ottla/service-kit'
import type { Environment } from '@ottla/sql'
import type { SqlServer } from './server.ts'

/** The context of an authenticated request. */
export interface Call {
  readonly server: SqlServer
  readonly caller: Caller
  /** The owner of what this request creates. See `resolveAuthor`. */
  readonly author: string
  /** The caller's clients and the request's settings. */
  readonly environment: Environment
  /** Aborts when the client disconnects, its credentials become invalid, or the server stops. */
  readonly signal: AbortSignal
  /** Records a catalog change in the audit log. */
  readonly onChange: (statementType: string, commandId: string) => void
}
