/** Takes a record's key and timestamp from the fields of its JSON value. */
import { jsonParserFor, parseJson, parseJsonNumbers, stringifyJson } from '@ottla/base'
import { DatePattern } from '@ottla/base/dates'
import { withUsageErrors } from '../input/key-values.ts'
import { parseInstant } from '../input/offset-position.ts'
import { inputError, type Row } from './row.ts'

export interface FieldOptions {
  readonly keyField?: string
  readonly timestampField?: string
  readonly timestampFormat?: string
}

/** The spellings of a number that `String` might not restore. The lookbehind keeps a long run of digits linear. */
const UNUSUAL_NUMBERS = /-?(?<!\d)\d+[.e][\d.e+-]*|-0\b/gi

/** The power of ten that converts each unit to milliseconds. */
const EPOCH_UNITS: ReadonlyMap<string, number> = new Map([
  ['s', 3],
  ['ms', 0],
  ['us', -3],
  ['ns', -6],
])

/** Returns null if no field is named. The returned function throws CliError if a field is missing or is not a time. */
export function fieldReader({
  keyField,
  timestampField,
  timestampFormat,
}: FieldOptions): ((row: Row) => { readonly key: string | null; readonly timestamp?: number }) | null {
  if (keyField === undefined && timestampField === undefined) return null
  const parseTimestamp = timestampParser(timestampFormat)
  const timestampOf = (text: string | null): number => {
    const timestamp = text === null ? null : parseTimestamp(text)
    if (timestamp !== null && timestamp >= 0 && Number.isSafeInteger(timestamp)) return timestamp
    const problem =
      timestamp === null
        ? "is not a recognized time. Describe it with --timestamp-format, for example 'MMM d yyyy' or ms"
        : "is outside the range of Kafka's timestamps, which begin in 1970"
    throw inputError(`${JSON.stringify(text?.slice(0, 80) ?? null)} in "${timestampField}" ${problem}`)
  }
  return ({ text, parsed = withUsageErrors(() => jsonParserFor(false)(text)) }) => {
    const key = keyField === undefined ? null : keyText(text, parsed, keyField)
    if (timestampField === undefined) return { key }
    return { key, timestamp: timestampOf(exactText(text, fieldAt(parsed, timestampField), timestampField)) }
  }
}

function timestampParser(format: string | undefined): (text: string) => number | null {
  if (format === undefined) return parseInstant
  const exponent = EPOCH_UNITS.get(format)
  if (exponent !== undefined) {
    return (text) => (/^-?\d+(\.\d+)?$/.test(text) ? Math.floor(Number(`${text}e${exponent}`)) : null)
  }
  const pattern = withUsageErrors(() => new DatePattern(format, 'DateTimeFormatter'))
  return (text) => pattern.parse(text)?.epochMs ?? null
}

/** A number keeps its spelling, because compaction would merge codes such as 1.1 and 1.10. */
function keyText(json: string, root: unknown, path: string): string | null {
  const key = fieldAt(root, path)
  if (typeof key !== 'number') return exactText(json, key, path)
  // Parsing with the source text is slow, and plain integers have only one spelling.
  const isPlain = Number.isSafeInteger(key) && json.match(UNUSUAL_NUMBERS)?.every((n) => Number(n) !== key) !== false
  if (isPlain) return String(key)
  const asWritten = withUsageErrors(() => parseJsonNumbers(json, (_, source) => source))
  return textOf(fieldAt(asWritten, path))
}

/** `rounded` is the field as `JSON.parse` has read it, which rounds long numbers. */
function exactText(json: string, rounded: unknown, path: string): string | null {
  if (typeof rounded === 'string' || Number.isSafeInteger(rounded)) return textOf(rounded)
  const root = withUsageErrors(() => parseJson(json))
  return textOf(fieldAt(root, path))
}

/** `path` is a field name, or else a dot-separated path. */
function fieldAt(root: unknown, path: string): unknown {
  let value = root
  for (const name of Object.hasOwn(fieldsOf(root), path) ? [path] : path.split('.')) {
    const fields = fieldsOf(value)
    if (!Object.hasOwn(fields, name)) {
      throw inputError(
        `field "${path}" is missing. Available fields: ${Object.keys(fields).join(', ').slice(0, 300) || 'none'}`,
      )
    }
    value = fields[name]
  }
  return value
}

function textOf(value: unknown): string | null {
  return value === null || typeof value === 'string' ? value : stringifyJson(value)
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
}
