/** Compares results. The notation of a number (1 or 1.0) and the order of fields do not count. */
import { type Format, type Source, type SqlType, typeText } from '@ottla/sql'
import type { CaseRecord, Verdict } from './cases.ts'
import { isObject, type Json, JsonNumber, type JsonObject, numberOf, textOf } from './json.ts'
import { type Layout, layoutOf } from './records.ts'

const NUMBER = /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i

/** Doubles have a tolerance. All other numbers must agree in every significant digit. */
function isSameNumber(expected: string, actual: string, type: SqlType | undefined): boolean {
  if (!NUMBER.test(expected) || !NUMBER.test(actual)) return false
  if (type?.kind === 'DOUBLE') {
    return Math.abs(Number(expected) - Number(actual)) <= Math.max(1e-6, Math.abs(Number(expected)) * 1e-12)
  }
  const digits = (text: string): string => text.replaceAll(/e.*|\D/gi, '').replaceAll(/^0+|0+$/g, '')
  return Number(expected) === Number(actual) && digits(expected) === digits(actual)
}

function isSameValue(expected: Json, actual: Json, type: SqlType | undefined, format: Format): boolean {
  if (expected === null || actual === null) return expected === actual || (type?.kind === 'BYTES' && actual === '')
  if (actual instanceof JsonNumber) {
    // The suite writes some decimals as strings.
    const isNumeric = expected instanceof JsonNumber || type?.kind === 'DECIMAL'
    return isNumeric && isSameNumber(textOf(expected), actual.text, type)
  }
  if (Array.isArray(expected)) {
    if (!Array.isArray(actual) || expected.length !== actual.length) return false
    return expected.every((item, at) => isSameValue(item, actual[at]!, memberType(type, ''), format))
  }
  if (!isObject(expected)) return expected === actual
  const isEntryList = Array.isArray(actual) && type?.kind === 'MAP' && format !== 'JSON'
  const object = isEntryList
    ? Object.fromEntries((actual as JsonObject[]).map(({ key, value }) => [textOf(key), value]))
    : actual
  return isObject(object) && isSameObject(expected, object, type, format)
}

function isSameObject(expected: JsonObject, actual: JsonObject, type: SqlType | undefined, format: Format): boolean {
  const names = Object.keys(expected).map((name) => (name in actual ? name : name.toUpperCase()))
  // As in ksqlDB's runner, the name of a null field does not count. Protobuf omits such fields.
  if (Object.keys(actual).some((name) => actual[name] !== null && !names.includes(name))) return false
  if (!format.startsWith('PROTOBUF') && names.length !== Object.keys(actual).length) return false
  const values = Object.values(expected)
  return names.every((name, at) => isSameValue(values[at]!, actual[name] ?? null, memberType(type, name), format))
}

function memberType(type: SqlType | undefined, name: string): SqlType | undefined {
  if (type?.kind === 'STRUCT') return type.fields.find((field) => field.name.toUpperCase() === name.toUpperCase())?.type
  return type !== undefined && 'item' in type ? type.item : undefined
}

function cellsOf(line: Json, delimiter = ','): string[] {
  const unquotedDelimiter = new RegExp(`[${delimiter.replace(/[\\^\]]/, '\\$&')}](?=(?:[^"]*"[^"]*")*[^"]*$)`)
  return textOf(line)
    .split(unquotedDelimiter)
    .map((cell) => cell.replace(/^"(.*)"$/s, '$1'))
}

function isSamePart(expected: Json, actual: Json, { format, type, columns, delimiter }: Layout): boolean {
  if (format !== 'DELIMITED' || expected === null || actual === null) return isSameValue(expected, actual, type, format)
  const [expectedCells, actualCells] = [cellsOf(expected, delimiter), cellsOf(actual, delimiter)]
  const isSameCell = (cell: string, at: number): boolean => {
    const column = columns[at]?.type
    const hasFraction = column?.kind === 'DOUBLE' || column?.kind === 'DECIMAL'
    return cell === actualCells[at] || (hasFraction && isSameNumber(cell, actualCells[at]!, column))
  }
  return expectedCells.length === actualCells.length && expectedCells.every(isSameCell)
}

function isSameKey(expected: CaseRecord, actual: CaseRecord, source: Source): boolean {
  const bounds = ({ window }: CaseRecord): string => `${textOf(window?.start)} ${textOf(window?.end)}`
  return (
    bounds(expected) === bounds(actual) && isSamePart(expected.key ?? null, actual.key ?? null, layoutOf(source, 'key'))
  )
}

function isSameRow(expected: CaseRecord, actual: CaseRecord, source: Source): boolean {
  return isSameKey(expected, actual, source) && isSamePart(expected.value, actual.value, layoutOf(source, 'value'))
}

function hasSameMetadata({ timestamp, headers = [] }: CaseRecord, actual: CaseRecord): boolean {
  return (
    (timestamp === undefined || numberOf(timestamp) === actual.timestamp) && textOf(headers) === textOf(actual.headers)
  )
}

type Records = readonly CaseRecord[]

function finalRows(records: Records, source: Source): CaseRecord[] {
  if (source.kind === 'stream') return [...records]
  return records.filter(
    (record, at) => record.value !== null && !records.slice(at + 1).some((later) => isSameKey(record, later, source)),
  )
}

/** True if the results differ only in order, or in the tombstones and repeated rows on the way to the same table. */
function converges(expected: Records, actual: Records, source: Source): boolean {
  const unmatched = finalRows(actual, source)
  for (const row of finalRows(expected, source)) {
    const at = unmatched.findIndex((candidate) => isSameRow(row, candidate, source))
    if (at < 0) return false
    unmatched.splice(at, 1)
  }
  return (
    unmatched.length === 0 &&
    expected.every((row) => row.value === null || actual.some((other) => isSameRow(row, other, source))) &&
    actual.every((row) => row.value === null || expected.some((other) => isSameRow(other, row, source)))
  )
}

/** null if the records of a topic are as expected. */
export function compareRecords(expected: Records, actual: Records, source: Source): Verdict | null {
  const describe = (at: number): string =>
    `record ${at}: expected ${textOf(expected[at] ?? 'none')}, got ${textOf(actual[at] ?? 'none')}`
  for (let at = 0; at < Math.max(expected.length, actual.length); at++) {
    if (at < expected.length && at < actual.length && isSameRow(expected[at]!, actual[at]!, source)) continue
    return { outcome: converges(expected, actual, source) ? 'minor' : 'different', detail: describe(at) }
  }
  const at = expected.findIndex((record, index) => !hasSameMetadata(record, actual[index]!))
  return at < 0 ? null : { outcome: 'minor', detail: describe(at) }
}

/** null if the source has the expected columns, in any order. */
export function compareColumns(expected: string, { columns }: Source): Verdict | null {
  const actual = columns
    .map(({ name, type, role }) => `${name} ${typeText(type)}${role === 'key' ? ' KEY' : ''}`)
    .join(', ')
  const normalize = (schema: string): string =>
    schema
      .toUpperCase()
      .replaceAll(/\bVARCHAR\b/g, 'STRING')
      .replaceAll(/\bINT\b/g, 'INTEGER')
      .replaceAll(/PRIMARY |\bHEADERS\b|HEADER\('.*?'\)|[`\s]/g, '')
      .split(',')
      .sort()
      .join()
  return normalize(expected) === normalize(actual)
    ? null
    : { outcome: 'minor', detail: `expected ${expected}, got ${actual}` }
}
