/** The options that many admin calls share. Each call adds its own. */
import { type OptionRules, option } from '@ottla/base'
import type { AdminCallOptions } from './partial.ts'
import type { ChangeOptions } from './topics.ts'

export const CALL_OPTIONS: OptionRules<AdminCallOptions & { readonly lane?: string }> = {
  totalTimeoutMs: option.knownAs(option.number, 'timeout', 'timeoutMs'),
  signal: option.signal,
  // The console chooses a connection for its background requests. See `CallOptions`.
  lane: option.internal,
}

export const CHANGE_OPTIONS: OptionRules<ChangeOptions> = {
  ...CALL_OPTIONS,
  validateOnly: option.knownAs(option.boolean, 'dryRun'),
}
