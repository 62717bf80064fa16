import { SqlError } from '../errors.ts'
import { arrayOf, decimal, NUMBER, type SqlType, structOf } from '../types/type.ts'
import type { Cursor } from './cursor.ts'
import { declaredName } from './syntax.ts'
import { PRIMITIVE_TYPE_NAMES } from './words.ts'

const PRIMITIVE_TYPES: ReadonlyMap<string, SqlType> = new Map(
  Object.entries(PRIMITIVE_TYPE_NAMES).flatMap(([kind, names]) =>
    names.split(' ').map((name) => [name, { kind } as SqlType] as const),
  ),
)

const EXAMPLE = 'int, bigint, double, decimal(10, 2), string, timestamp, array<int>, map<string, int>, struct<id int>'
const MAX_PRECISION = 1000

export function parseSqlType(cursor: Cursor): SqlType {
  return cursor.nested(() => {
    if (cursor.accept('array', '<')) return expectClosing(cursor, arrayOf(parseSqlType(cursor)))
    if (cursor.accept('map', '<')) {
      const key = parseSqlType(cursor)
      cursor.expect(',', EXAMPLE)
      return expectClosing(cursor, { kind: 'MAP', key, item: parseSqlType(cursor) })
    }
    if (cursor.accept('struct', '<')) {
      const fields = cursor.list(() => ({
        name: declaredName(cursor.identifier('the name of a field', EXAMPLE)),
        type: parseSqlType(cursor),
      }))
      return expectClosing(cursor, structOf(fields))
    }
    if (['decimal', 'numeric', 'number'].some((word) => cursor.accept(word))) return parseDecimalType(cursor)
    const type = cursor.next.type === 'word' ? PRIMITIVE_TYPES.get(cursor.next.text.toLowerCase()) : undefined
    if (type === undefined) return cursor.fail('a type', EXAMPLE)
    cursor.take()
    if (type.kind === 'STRING') cursor.accept('(', 'string', ')')
    return type
  })
}

function expectClosing(cursor: Cursor, type: SqlType): SqlType {
  cursor.expect('>', EXAMPLE)
  return type
}

function parseDecimalType(cursor: Cursor): SqlType {
  const { at } = cursor.next
  if (!cursor.accept('(')) return NUMBER
  const precision = cursor.number('the number of digits', 'decimal(10, 2)')
  const scale = cursor.accept(',') ? cursor.number('the digits after the point', 'decimal(10, 2)') : 0
  cursor.expect(')', 'decimal(10, 2)')
  if ([precision, scale].every(Number.isInteger) && precision >= Math.max(1, scale) && precision <= MAX_PRECISION) {
    return decimal(precision, scale)
  }
  throw new SqlError(
    `DECIMAL precision must be between 1 and ${MAX_PRECISION}, and the scale must not exceed the precision`,
    at,
  )
}
