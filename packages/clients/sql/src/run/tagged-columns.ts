/**
 * A persistent query must not copy tagged fields, nor depend on them. It may read a topic that has some if the mask
 * leaves every column that it uses as it is. The columns that the mask does change are null for it.
 */
import { MASKED } from '@ottla/schema'
import { hasRawKey, type Source } from '../catalog/source.ts'
import type { Select, Value } from '../language/syntax.ts'
import { logicalPlanOf } from '../plan/logical.ts'
import { isObject, type JsonObject } from '../plan/row.ts'
import { usedColumns } from '../plan/rules/prune-columns.ts'
import { Scope } from '../plan/scope.ts'
import type { SqlType } from '../types/type.ts'
import type { RecordReader } from './records.ts'

/** By source index, the value columns that the query uses. null for an undeclared topic, which may have any. */
export function valueColumnsOf(select: Select, sources: readonly Source[]): (readonly string[] | null)[] {
  return usedColumns(logicalPlanOf(select, false), new Scope(select, sources)).map((names, index) => {
    const source = sources[index]!
    return hasRawKey(source) ? null : [...names, ...(source.timestamp === null ? [] : [source.timestamp.column])]
  })
}

/** Receives the columns of a masked value. Returns null if the query cannot do without the masked ones. */
export function withoutMasked(columns: JsonObject, used: readonly string[]): JsonObject | null {
  const masked = Object.keys(columns).filter((name) => hasMask(columns[name]!))
  if (masked.some((name) => used.includes(name))) return null
  return { ...columns, ...Object.fromEntries(masked.map((name) => [name, null])) }
}

/** A structure that is read into a STRING column has the mask inside its text. */
function hasMask(value: Value): boolean {
  if (typeof value === 'string') return value.includes(MASKED)
  return (Array.isArray(value) || isObject(value)) && Object.values(value).some(hasMask)
}

/**
 * Rejects with SqlError if a new query would stop at a tagged column. This goes by names, whereas the query checks
 * each record. The rows that a join has stored are not checked again, so for any column that `previous` has not used,
 * the topic must have no tags at all.
 */
export async function refuseTaggedColumns(
  reader: RecordReader,
  select: Select,
  sources: readonly Source[],
  previous?: { readonly select: Select; readonly sources: readonly Source[] },
): Promise<void> {
  const usedBefore = previous && select.joins.length > 0 ? valueColumnsOf(previous.select, previous.sources) : null
  for (const [index, used] of valueColumnsOf(select, sources).entries()) {
    const { topic, columns } = sources[index]!
    const fields = used && (await reader.taggedFields(topic))
    if (fields === null) continue
    const tagged = new Set(fields.map((fullName) => fullName.split('.').at(-1)!.toUpperCase()))
    const names = columns
      .filter(({ name }) => used!.includes(name))
      .flatMap(({ name, type }) => [name, ...fieldNamesOf(type)])
    const readsStoredRows = usedBefore !== null && used!.some((name) => usedBefore[index]?.includes(name) !== true)
    const isUnaffected = tagged.size > 0 && !readsStoredRows && !names.some((name) => tagged.has(name.toUpperCase()))
    if (!isUnaffected) await reader.isMasked(topic, null, {}, 'value')
  }
}

function fieldNamesOf(type: SqlType): string[] {
  if ('item' in type) return fieldNamesOf(type.item)
  return type.kind === 'STRUCT' ? type.fields.flatMap((field) => [field.name, ...fieldNamesOf(field.type)]) : []
}
