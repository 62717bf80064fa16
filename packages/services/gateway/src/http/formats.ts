import { GatewayError } from '../errors.ts'
import { FORMATS, type Format, type View } from '../records/to-json.ts'
import type { Exchange } from './exchange.ts'

export const FORMAT_QUERY: Readonly<Record<string, string>> = {
  keyFormat: 'auto (default), string, json or binary.',
  valueFormat: 'auto (default), string, json or binary.',
}

export const RECORD_EXAMPLE: object = {
  topic: 'orders',
  partition: 0,
  offset: 7,
  timestamp: 1_700_000_000_000,
  key: 'alice',
  value: { total: 12 },
  headers: { source: 'shop' },
}

/** Throws GatewayError 400. */
export function formatsOf({ query }: Exchange): Pick<View, 'key' | 'value'> {
  const formatOf = (name: string): Format => {
    const format = FORMATS.find((one) => one === (query.get(name) ?? 'auto'))
    if (format === undefined) throw new GatewayError(400, `\`${name}\` must be one of ${FORMATS.join(', ')}`)
    return format
  }
  return { key: formatOf('keyFormat'), value: formatOf('valueFormat') }
}

/** The keys of the query, as JSON. */
export function keysOf({ query }: Exchange): string[] {
  return query.getAll('key').map((key) => JSON.stringify(key))
}
