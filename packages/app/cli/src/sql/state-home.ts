import { homedir } from 'node:os'
import { join } from 'node:path'

/** Ottla's directory for state that outlives a command, following the XDG Base Directory Specification. */
export function stateHome(): string {
  return join(process.env['XDG_STATE_HOME'] ?? join(homedir(), '.local', 'state'), 'ottla')
}
