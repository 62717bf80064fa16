import { ConfigError } from './definition.ts'

const OVERRIDES_CONFIG = 'max.connections.per.ip.overrides'

/**
 * Parses `max.connections.per.ip.overrides`, for example `10.0.0.7:100,localhost:20`, to limits by IP address.
 * `localhost` means both loopback addresses. Throws ConfigError for other host names, because Ottla does not look them
 * up.
 */
export function parseConnectionOverrides(text: string): Map<string, number> {
  const limits = new Map<string, number>()
  for (const pair of text.split(',').filter((part) => part.trim() !== '')) {
    const [, host = '', limit = ''] = /^\s*(.*?)\s*:\s*\+?(\d+)\s*$/.exec(pair) ?? []
    if (limit === '') throw ConfigError.invalid(OVERRIDES_CONFIG, text, `expected address:limit, not "${pair.trim()}"`)
    if (host === 'localhost') {
      for (const ip of ['127.0.0.1', '::1']) limits.set(ip, Number(limit))
    } else if (/^\d+(\.\d+){3}$/.test(host) || /^[\da-f]*:[\da-f:.]*$/i.test(host)) {
      limits.set(host.toLowerCase(), Number(limit))
    } else {
      throw ConfigError.invalid(
        OVERRIDES_CONFIG,
        text,
        `"${host}" is not an IP address, and Ottla does not resolve host names`,
      )
    }
  }
  return limits
}
