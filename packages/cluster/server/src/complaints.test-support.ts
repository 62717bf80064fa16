import type { Logger } from '@ottla/base'

/** Collects log lines with the levels warn and error. */
export function complaints(): { readonly lines: string[]; readonly logger: Logger } {
  const lines: string[] = []
  const logger: Logger = {
    log: (level, message) => {
      if (level === 'warn' || level === 'error') lines.push(message)
    },
    child: () => logger,
    enabled: () => true,
  }
  return { lines, logger }
}
