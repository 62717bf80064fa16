// Compares rows. This file must not use Ottla's own type mapping, which is under test.
import type { Kind } from './column-types.ts'

/**
 * Values as text, in column order. Bytes are hexadecimal, arrays are JSON, and temporal values are in ISO 8601 and UTC.
 * null is SQL NULL.
 */
export type Row = readonly (string | null)[]

export interface ComparedColumn {
  readonly name: string
  readonly type: { readonly kind: Kind }
}

const withoutTrailingZeros = (text: string): string => (/\.\d+$/.test(text) ? text.replace(/\.?0*$/, '') : text)

/** Removes differences of notation, and nothing else. */
function canonical(kind: Kind, text: string): string {
  switch (kind) {
    case 'decimal':
    case 'time':
      return withoutTrailingZeros(text)
    case 'timestamp':
    case 'timestamptz':
      return withoutTrailingZeros(text.replace('T', ' ').replace(/(Z|\+00(:00)?)$/, ''))
    case 'float':
      return String(Math.fround(Number(text)))
    case 'double':
      return String(Number(text))
    case 'boolean':
      return { t: 'true', 1: 'true', f: 'false', 0: 'false' }[text] ?? text
    case 'json':
    case 'array':
      // Parsing would round large numbers, so only the whitespace between tokens is removed.
      return text.replaceAll(/("(?:[^"\\]|\\.)*")|\s+/g, '$1')
    case 'integer':
    case 'text':
    case 'bytes':
    case 'date':
      return text
  }
}

/** Describes how the rows differ, ignoring their order. Returns null if they are equal. `key` names unique columns. */
export function compareRows(
  columns: readonly ComparedColumn[],
  key: readonly string[],
  expected: readonly Row[],
  actual: readonly Row[],
): string | null {
  const byKey = (rows: readonly Row[]): Map<string, Row[]> =>
    Map.groupBy(
      rows.map((row) => row.map((text, index) => (text === null ? null : canonical(columns[index]!.type.kind, text)))),
      (row) => JSON.stringify(row.filter((_, index) => key.includes(columns[index]!.name))),
    )
  const [expectedRows, actualRows] = [byKey(expected), byKey(actual)]
  if (expectedRows.size !== expected.length) throw new Error(`(${key.join(', ')}) is not a key of the expected rows`)
  // One example of each problem.
  const problems = new Map<string, string>()
  for (const [id, rows] of actualRows) {
    if (!expectedRows.has(id)) problems.set('extra row', id)
    if (rows.length > 1) problems.set('duplicate row', id)
  }
  for (const [id, [row]] of expectedRows) {
    const copy = actualRows.get(id)?.[0]
    if (copy === undefined) {
      problems.set('missing row', id)
      continue
    }
    for (const [index, { name, type }] of columns.entries()) {
      if (row![index] === copy[index]) continue
      problems.set(`${name} (${type.kind})`, `of ${id}: ${abbreviate(row![index])} became ${abbreviate(copy[index])}`)
    }
  }
  if (problems.size === 0) return null
  return [`${actual.length} rows for ${expected.length}`, ...Array.from(problems, (problem) => problem.join(' '))].join(
    '; ',
  )
}

function abbreviate(text: string | null | undefined): string {
  return typeof text === 'string' ? JSON.stringify(text.length > 50 ? `${text.slice(0, 50)}…` : text) : String(text)
}
