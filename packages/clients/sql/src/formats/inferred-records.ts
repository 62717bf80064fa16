/**
 * Holds the records of undeclared topics to their inferred columns. Nothing is converted, because no user has chosen
 * these types, and only what a query reads must fit.
 */
import { MASKED } from '@ottla/schema'
import type { Source } from '../catalog/source.ts'
import { type Column, isTextTopic } from '../catalog/source.ts'
import { BadRecord } from '../errors.ts'
import { describeValue } from '../functions/comparisons.ts'
import { isNumber } from '../functions/numbers.ts'
import { parseTime, Time } from '../functions/time.ts'
import { type Expression, expressionsOf, isStar, type Select, type Value } from '../language/syntax.ts'
import { isObject, type Row } from '../plan/row.ts'
import { isPseudoColumn, Scope } from '../plan/scope.ts'
import { isNotFinite, losesDigits } from '../types/coerce.ts'
import { type SqlType, typeText } from '../types/type.ts'
import { JsonFields } from './json-fields.ts'

/** Throws BadRecord. */
export type RowCheck = (row: Row) => void

/** By source index. null for a source whose format converts each record to its columns. */
export function rowChecksOf(select: Select, sources: readonly Source[]): (RowCheck | null)[] {
  const scope = new Scope(select, sources)
  const references = expressionsOf(select).flatMap((expression) => {
    const isField = expression.type === 'call' && expression.name === '->'
    const column: Expression = isField ? expression.args[0]! : expression
    const found = column.type === 'column' && !/^window_(?:start|end)$/i.test(column.text) ? scope.find(column) : null
    return found === null ? [] : { ...found, isField: isField || found.inner.length > 0 }
  })
  return scope.sources.map((source, index) => {
    if (source.value.format !== 'AUTO') return null
    const own = references.filter(({ at }) => at === index)
    const values = own.filter(({ name }) => name.toUpperCase() === '_VALUE')
    const readsFields =
      values.some(({ isField }) => isField) || own.some(({ name }) => !isPseudoColumn(name.toUpperCase()))
    // `_value` is the way to look at a malformed record.
    const needsObject = readsFields || (source.columns.length > 0 && !isTextTopic(source) && values.length === 0)
    const used = source.columns.filter((column) => own.some(({ name }) => name === column.name))
    const needsKey = index === 0 && source.kind === 'table'
    return ({ id, value }) => {
      if (needsKey && id === null) throw new BadRecord('a table row has a null key')
      if (isObject(value)) {
        for (const column of used) checkColumn(column, Object.hasOwn(value, column.name) ? value[column.name]! : null)
      } else if (needsObject && value !== null && value !== MASKED) {
        throw new BadRecord(describeNonObject('value', value))
      }
    }
  })
}

/** With more names, comparing each field with all of them costs more than parsing the whole value. */
const MAX_SELECTED_FIELDS = 16

/** Reads only what the query uses of an undeclared topic. null if it may need whole values, as a join stores them. */
export function usedFieldsOf(select: Select, sources: readonly Source[]): JsonFields | null {
  const [source, joined] = sources
  const hasStar = select.items.some((item) => isStar(item) && item.struct === null)
  if (source!.value.format !== 'AUTO' || joined !== undefined || hasStar) return null
  const scope = new Scope(select, sources)
  const names = new Set(source!.timestamp === null ? [] : [source!.timestamp.column])
  for (const expression of expressionsOf(select)) {
    const name = expression.type === 'column' ? scope.find(expression)?.name : undefined
    if (name?.toUpperCase() === '_VALUE') return null
    if (name !== undefined) names.add(name)
  }
  return names.size > MAX_SELECTED_FIELDS ? null : new JsonFields([...names])
}

export function describeNonObject(part: 'key' | 'value', value: Value): string {
  return `the ${part} is not a JSON object${Buffer.isBuffer(value) ? ', because it is not UTF-8 text' : ''}`
}

function checkColumn({ name, type }: Column, value: Value): void {
  if (fits(value, type)) return
  throw new BadRecord(
    `${name} is ${describeValue(value)}, which does not fit its inferred type ${typeText(type)}. Declare the topic with "create stream", or write _value.${name} to read any type`,
  )
}

/** The results of queries are JSON, which has times, bytes and NaN only as text. */
function fits(value: Value, type: SqlType): boolean {
  if (value === null || value === MASKED) return true
  switch (type.kind) {
    case 'ANY':
      return true
    case 'BOOLEAN':
      return typeof value === 'boolean'
    case 'STRING':
      return typeof value === 'string'
    case 'DOUBLE':
      return isNumber(value) || isNotFinite(value)
    case 'INTEGER':
    case 'BIGINT':
    case 'DECIMAL':
      return isNumber(value) && !losesDigits(value, type)
    case 'BYTES':
      return Buffer.isBuffer(value) || (isObject(value) && typeof value['base64'] === 'string')
    case 'DATE':
    case 'TIME':
    case 'TIMESTAMP': {
      const time = typeof value === 'string' ? parseTime(value) : value
      return time instanceof Time && time.kind === type.kind.toLowerCase()
    }
    case 'ARRAY':
      return Array.isArray(value) && value.every((item: Value) => fits(item, type.item))
    case 'MAP':
      return isObject(value) && Object.values(value).every((item) => fits(item, type.item))
    case 'STRUCT':
      return (
        isObject(value) &&
        type.fields.every(({ name, type }) => !Object.hasOwn(value, name) || fits(value[name]!, type))
      )
  }
}
