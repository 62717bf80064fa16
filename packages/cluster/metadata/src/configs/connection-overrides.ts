import { canonicalIpAddress } from '@ottla/base'
import { ConfigError } from './definition.ts'

const OVERRIDES_CONFIG = 'max.connections.per.ip.overrides'

/**
 * Parses `max.connections.per.ip.overrides`, for example `10.0.0.7:100,localhost:20`, to limits by
 * `canonicalIpAddress`. `localhost` means both loopback addresses. Other host names are invalid, because Ottla does not
 * look them up. An invalid entry is passed to `onInvalid` and skipped, or else throws ConfigError.
 */
export function parseConnectionOverrides(text: string, onInvalid?: (error: ConfigError) => void): Map<string, number> {
  const reject = (reason: string): void => {
    const error = ConfigError.invalid(OVERRIDES_CONFIG, text, reason)
    if (onInvalid === undefined) throw error
    onInvalid(error)
  }
  const limits = new Map<string, number>()
  for (const pair of text.split(',').filter((part) => part.trim() !== '')) {
    const [, host = '', limit = ''] = /^\s*(.*?)\s*:\s*\+?(\d+)\s*$/.exec(pair) ?? []
    for (const address of (host === 'localhost' ? ['127.0.0.1', '::1'] : [host]).map(canonicalIpAddress)) {
      if (limit === '') reject(`expected address:limit, not "${pair.trim()}"`)
      else if (address === null) reject(`"${host}" is not an IP address, and Ottla does not resolve host names`)
      else limits.set(address, Number(limit))
    }
  }
  return limits
}
