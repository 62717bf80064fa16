/** The headers that an application adds to the records of its internal topics. */
import type { RecordHeaders } from '@ottla/client'

/** `Origin.partitionTime`, in a repartition topic. */
export const PARTITION_TIME_HEADER = 'ottla.partition.time'
/** `Origin.isRedriven`, in a repartition topic. Its value is 1. */
export const REDRIVEN_HEADER = 'ottla.redriven'
/** The timestamp of a change, in a changelog whose records carry wall-clock time. */
export const EVENT_TIME_HEADER = 'ottla.event.time'

export function readTimeHeader(headers: RecordHeaders, name: string): number | undefined {
  const value = headers[name]
  return Buffer.isBuffer(value) ? Number(value.toString()) : undefined
}

/** An undefined `time` removes the header, which any producer could have set. */
export function withTimeHeader(headers: RecordHeaders, name: string, time: number | undefined): RecordHeaders {
  if (time !== undefined) return { ...headers, [name]: Buffer.from(String(time)) }
  return name in headers ? Object.fromEntries(Object.entries(headers).filter(([other]) => other !== name)) : headers
}
