/** Format strings for records, as in rpk: `%t`, `%k`, `%v{hex}`, `%d{strftime[%F %T]}`. */

import type { ConsumerRecord } from '@ottla/client'
import { formatKeyWindow } from '@ottla/client/windowed-key'
import { CliError } from '@ottla/host/process'
import type { WindowedRecord } from './key-windows.ts'

export const FORMAT_HELP = `
Formats:
  %t topic   %p partition   %o offset   %e leader epoch   %d timestamp in ms   %d{iso}   %d{strftime[%F %T]}
  %k key     %v value       %h{%k=%v } headers            %H number of headers
  %K %V %T   length of key, value, topic                  %K{big32} as 4 bytes, also big16, big64, little32 ...
  %w window, with --key-window                            %w{start} %w{end} in ms; only sessions have an end
  %k{hex}    also {base64}; after any bytes               %% \\n \\t \\r \\\\ \\x00`

export type RecordFormat = (records: readonly WindowedRecord[]) => Buffer

type Segment<T> = (subject: T) => Buffer | string

/** Throws CliError for a format that is not valid. */
export function compileRecordFormat(
  format: string,
  { hasWindows = false }: { readonly hasWindows?: boolean } = {},
): RecordFormat {
  const segments = parse<WindowedRecord>(format, hasWindows ? { ...VERBS, w: windowFormatter } : VERBS)
  return (records) => render(segments, records)
}

function render<T>(segments: readonly Segment<T>[], subjects: readonly T[]): Buffer {
  const parts: Buffer[] = []
  for (const subject of subjects) {
    for (const segment of segments) {
      const part = segment(subject)
      parts.push(typeof part === 'string' ? Buffer.from(part) : part)
    }
  }
  return Buffer.concat(parts)
}

type Verbs<T> = Readonly<Record<string, (modifier: string) => Segment<T>>>

const VERBS: Verbs<ConsumerRecord> = {
  t:
    () =>
    ({ topic }) =>
      topic,
  T: (modifier) => numberFormatter(modifier, ({ topic }) => Buffer.byteLength(topic)),
  k: (modifier) => bytesFormatter(modifier, ({ key }) => key),
  K: (modifier) => numberFormatter(modifier, ({ key }) => key?.length ?? 0),
  v: (modifier) => bytesFormatter(modifier, ({ value }) => value),
  V: (modifier) => numberFormatter(modifier, ({ value }) => value?.length ?? 0),
  p: (modifier) => numberFormatter(modifier, ({ partition }) => partition),
  o: (modifier) => numberFormatter(modifier, ({ offset }) => offset),
  e: (modifier) => numberFormatter(modifier, ({ leaderEpoch }) => leaderEpoch),
  H: (modifier) => numberFormatter(modifier, (record) => headersOf(record).length),
  h: (modifier) => {
    const segments = parse(modifier === '' ? '%k=%v ' : modifier, HEADER_VERBS)
    return (record) => render(segments, headersOf(record))
  },
  d: (modifier) => {
    const pattern = /^strftime\[(.*)\]$/s.exec(modifier)?.[1]
    if (pattern !== undefined) return ({ timestamp }) => strftime(pattern, new Date(timestamp))
    if (modifier === 'iso') return ({ timestamp }) => new Date(timestamp).toISOString()
    return numberFormatter(modifier, ({ timestamp }) => timestamp)
  },
}

interface Header {
  readonly key: string
  readonly value: Buffer | null
}

const HEADER_VERBS: Verbs<Header> = {
  k:
    () =>
    ({ key }) =>
      key,
  K: (modifier) => numberFormatter(modifier, ({ key }) => Buffer.byteLength(key)),
  v: (modifier) => bytesFormatter(modifier, ({ value }) => value),
  V: (modifier) => numberFormatter(modifier, ({ value }) => value?.length ?? 0),
}

/** Returns one entry for each header. A record can have several headers with the same key. */
export function headersOf({ headers }: Pick<ConsumerRecord, 'headers'>): Header[] {
  return Object.entries(headers).flatMap(([key, value]) => {
    const values = Array.isArray(value) ? (value as readonly (Buffer | null)[]) : [value as Buffer | null]
    return values.map((value) => ({ key, value }))
  })
}

function parse<T>(format: string, verbs: Verbs<T>): Segment<T>[] {
  const segments: Segment<T>[] = []
  let at = 0
  let text = ''
  while (at < format.length) {
    const character = format[at]!
    const next = format[at + 1] ?? ''
    if (character === '\\') {
      const hex = /^x([0-9a-fA-F]{2})/.exec(format.slice(at + 1))
      text += hex === null ? (ESCAPES[next] ?? next) : String.fromCharCode(Number.parseInt(hex[1]!, 16))
      at += hex === null ? 2 : 4
    } else if (character !== '%' || next === '%') {
      text += character
      at += character === '%' ? 2 : 1
    } else {
      const verb = verbs[next]
      if (verb === undefined) {
        throw new CliError(
          `unknown format placeholder %${next}. Use one of %${Object.keys(verbs).join(' %')}, or %% for a percent sign`,
          {
            exitCode: 2,
          },
        )
      }
      const modifier = modifierAt(format, at + 2)
      if (text !== '') segments.push(constantSegment(text))
      text = ''
      segments.push(verb(modifier ?? ''))
      at += 2 + (modifier === null ? 0 : modifier.length + 2)
    }
  }
  if (text !== '') segments.push(constantSegment(text))
  return segments
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '0': '\0' }

function constantSegment(text: string): () => Buffer {
  const bytes = Buffer.from(text)
  return () => bytes
}

/**
 * Returns the text between the braces that begin at `start`, or null if there are none. It may contain further braces.
 */
function modifierAt(format: string, start: number): string | null {
  if (format[start] !== '{') return null
  let depth = 0
  for (let at = start; at < format.length; at++) {
    if (format[at] === '{') depth++
    else if (format[at] === '}' && --depth === 0) return format.slice(start + 1, at)
  }
  throw new CliError(`format "${format}" has no closing brace`, { exitCode: 2 })
}

function bytesFormatter<T>(modifier: string, get: (subject: T) => Buffer | null): Segment<T> {
  if (modifier === '') return (subject) => get(subject) ?? ''
  if (modifier !== 'hex' && modifier !== 'base64') throw invalidModifier(modifier, 'hex, base64')
  return (subject) => get(subject)?.toString(modifier) ?? ''
}

function windowFormatter(modifier: string): (record: WindowedRecord) => string {
  if (modifier === '') return ({ window }) => (window === undefined ? '' : formatKeyWindow(window))
  if (modifier !== 'start' && modifier !== 'end') throw invalidModifier(modifier, 'start, end')
  return ({ window }) => String(window?.[modifier] ?? '')
}

function numberFormatter<T>(modifier: string, get: (subject: T) => number): Segment<T> {
  if (modifier === '' || modifier === 'ascii') return (subject) => String(get(subject))
  const binary = /^(big|little)(8|16|32|64)$/.exec(modifier)
  if (binary === null) throw invalidModifier(modifier, 'ascii, big8, big16, big32, big64, little16, little32, little64')
  const size = Number(binary[2]) / 8
  return (subject) => {
    const buffer = Buffer.alloc(8)
    buffer.writeBigInt64BE(BigInt(get(subject)))
    const end = buffer.subarray(8 - size)
    return binary[1] === 'big' ? end : end.reverse()
  }
}

function invalidModifier(modifier: string, known: string): CliError {
  return new CliError(`the modifier {${modifier}} is not valid for this placeholder. Use one of ${known}`, {
    exitCode: 2,
  })
}

/** Formats a date in UTC, like strftime with its common letters. */
function strftime(pattern: string, date: Date): string {
  const iso = date.toISOString()
  const letters: Readonly<Record<string, string>> = {
    Y: iso.slice(0, 4),
    m: iso.slice(5, 7),
    d: iso.slice(8, 10),
    H: iso.slice(11, 13),
    M: iso.slice(14, 16),
    S: iso.slice(17, 19),
    F: iso.slice(0, 10),
    T: iso.slice(11, 19),
    L: iso.slice(20, 23),
    s: String(Math.floor(date.getTime() / 1000)),
    z: '+0000',
    Z: 'UTC',
    '%': '%',
  }
  return pattern.replaceAll(/%(.)/g, (whole, letter: string) => letters[letter] ?? whole)
}
