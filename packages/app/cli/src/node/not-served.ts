/** Prints one line when a client uses a feature that Ottla does not have yet. Repeated requests print nothing more. */

import { LruCache } from '@ottla/base'
import { escapeControls } from '@ottla/base/escape'
import type { BrokerEvents } from '@ottla/broker'

const MAX_REPORTED = 1000

/** `write` gets each text once, without a line end. */
export function createUnservedRequestLogger(
  write: (text: string) => void,
): NonNullable<BrokerEvents['requestNotServed']> {
  const reported = new LruCache<string, true>({ maxSize: MAX_REPORTED })
  return ({ id, software, version, host, feature, advice }) => {
    const name = id === '' ? 'a client' : `client ${JSON.stringify(id)}`
    const text = `${name}${software === 'unknown' ? '' : ` (${software} ${version})`} at ${host} requested ${feature}. ${advice}`
    if (reported.has(text)) return
    reported.set(text, true)
    write(escapeControls(text))
  }
}
