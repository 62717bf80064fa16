/** The columns of a result: their names, their types, and which of them are the key. */

import { setField } from '@ottla/base'
import { type Column, hasRawKey, keyColumns } from '../catalog/source.ts'
import { SqlError } from '../errors.ts'
import { Time } from '../functions/time.ts'
import { chargeFor } from '../functions/work.ts'
import { type Expression, isStar, type Select, type SelectItem, type Star, type Value } from '../language/syntax.ts'
import { closed } from '../types/type.ts'
import { type Context, expressionIdentity, fitResult, isRowKey, type KeyPart, nullOnError, ROW_KEY } from './context.ts'
import { compileExpression, type Resolver } from './evaluate.ts'
import { type CompiledExpression, compileFieldAccess } from './fields.ts'
import { isObject, type JsonObject, type Rows } from './row.ts'
import { columnIdentity } from './scope.ts'
import { type TimeKind, timeKindOf, timeKindOfName } from './time-columns.ts'

interface SelectedColumn<Input> extends CompiledExpression<Input> {
  readonly name: string
  readonly identity: string | null
  readonly at: number
  readonly text: string
  readonly time?: TimeKind | null
}

/** The expansion of `*`. */
export interface Expansion<Input> {
  readonly columns: readonly SelectedColumn<Input>[]
  /** Over undeclared topics, each row has the fields of its own record, and `columns` only those of the sample. */
  readonly fields?: (input: Input) => JsonObject
}

export interface Projection<Input> {
  readonly columns: readonly Column[]
  /** By column name. Kept apart from `columns`, which the catalog stores. */
  readonly timeKinds: ReadonlyMap<string, TimeKind | null>
  /** For each part of the key: the name of its column, or null if the query does not select it. */
  readonly keyNames: readonly (string | null)[]
  /** Builds a result row. Temporal values become strings, unless a format will encode them. */
  readonly row: (input: Input, key: readonly Value[]) => JsonObject
}

interface ProjectionOptions<Input> {
  readonly resolver: Resolver<Input>
  readonly keys: readonly KeyPart[]
  readonly expand: (star: Star) => Expansion<Input>
}

export function planProjection<Input>(
  items: Select['items'],
  context: Context,
  { resolver, keys, expand }: ProjectionOptions<Input>,
): Projection<Input> {
  const nameOf = columnNamer(context)
  const hasSyntheticKey = keys.some(({ identities }) => identities.includes(ROW_KEY))
  const parts = items.map((item): Expansion<Input> => {
    if (isStar(item)) return item.struct === null ? expand(item) : fieldsOf(item.struct, resolver)
    const { expression } = item
    const typed = compileExpression(expression, resolver)
    return {
      columns: [
        {
          ...typed,
          name: nameOf(item),
          identity: hasSyntheticKey && isRowKey(expression) ? ROW_KEY : expressionIdentity(expression, context.scope),
          at: expression.at,
          text: expression.text,
          time: timeKindOf(expression),
        },
      ],
    }
  })
  checkNames(parts.flatMap(({ columns, fields }) => (fields === undefined ? columns : [])))
  const all = [...new Map(parts.flatMap(({ columns }) => columns).map((column) => [column.name, column])).values()]
  const keyNames = keys.map(
    ({ identities }) =>
      identities.flatMap((keyIdentity) => all.filter((column) => column.identity === keyIdentity))[0]?.name ?? null,
  )
  const setColumn = context.isPersistent === true ? setField : setDisplayedColumn
  type ColumnWriter = (row: Record<string, Value>, input: Input, key: readonly Value[]) => void
  const writers = parts.flatMap(({ columns, fields }): ColumnWriter | ColumnWriter[] => {
    if (fields !== undefined) {
      return (row, input) => {
        for (const [name, value] of Object.entries(chargeFor(fields(input)))) setColumn(row, name, value)
      }
    }
    return columns.map((column): ColumnWriter => {
      const evaluate = evaluatorOf(column, keyNames, context)
      return (row, input, key) => setColumn(row, column.name, evaluate(input, key))
    })
  })
  return {
    columns: all.map(({ name, type }) => ({
      name,
      type: closed(type),
      role: keyNames.includes(name) ? 'key' : 'value',
    })),
    timeKinds: new Map(all.map(({ name, time }) => [name, time ?? timeKindOfName(name)])),
    keyNames,
    row: (input, key) => {
      const row = {}
      for (const write of writers) write(row, input, key)
      return row
    },
  }
}

function evaluatorOf<Input>(
  { name, type, text, evaluate }: SelectedColumn<Input>,
  keyNames: Projection<Input>['keyNames'],
  context: Context,
): (input: Input, key: readonly Value[]) => Value {
  const at = keyNames.indexOf(name)
  // A raw key does not replace the columns that it was computed from.
  if (at >= 0 && !context.scope.hasRawKey) return (_input, key) => chargeFor(key[at] ?? null)
  return nullOnError(
    context,
    { type, evaluate: (input: Input) => fitResult(evaluate(input), type, text, context) },
    text,
  )
}

function setDisplayedColumn(row: Record<string, Value>, name: string, value: Value): void {
  setField(row, name, value instanceof Time ? String(value) : value)
}

/** Names the select items in order. As in ksqlDB, a generated name avoids the columns of the sources. */
function columnNamer(context: Context): (item: SelectItem) => string {
  const { spell, hasRawKey } = context.scope
  const taken = new Set(context.scope.sources.flatMap(({ columns }) => columns.map(({ name }) => name)))
  const nextSuffix = new Map<string | null, number>()
  const generate = (field: string | null): string => {
    for (let suffix = nextSuffix.get(field) ?? 0; ; suffix++) {
      const name = field !== null && suffix === 0 ? field : `${field ?? 'KSQL_COL'}_${suffix}`
      if (taken.has(name)) continue
      nextSuffix.set(field, suffix + 1)
      return name
    }
  }
  return ({ name, expression }) => {
    if (name !== null) return spell(name)
    const implicit = implicitName(expression, context)
    if (hasRawKey) return implicit ?? expression.text.replaceAll(/\s+/g, ' ')
    return expression.type === 'column' ? implicit! : generate(implicit)
  }
}

/** The name of a column or a field. Other expressions have none. */
export function implicitName(expression: Expression, { scope }: Context): string | null {
  if (expression.type === 'call' && expression.name === '->') return scope.spell(expression.names![0]!)
  if (expression.type !== 'column') return null
  if (expressionIdentity(expression, scope).startsWith('column ')) return scope.nameOf(expression)
  return !scope.hasRawKey || isRowKey(expression) ? expression.text.toUpperCase() : expression.text
}

function checkNames(columns: readonly SelectedColumn<never>[]): void {
  const names = new Set<string>()
  for (const { name, text, at } of columns) {
    if (names.has(name)) {
      throw new SqlError(`duplicate column name ${name}. Add an alias: ${text} as other`, at)
    }
    names.add(name)
  }
}

function fieldsOf<Input>(struct: Expression, resolver: Resolver<Input>): Expansion<Input> {
  const { at, text } = struct
  const outer = compileExpression(struct, resolver)
  if (outer.type.kind !== 'STRUCT') throw new SqlError(`\`${text}\` is not a struct, so it has no fields`, at)
  return {
    columns: outer.type.fields.map(({ name }) => ({
      ...compileFieldAccess(outer, { text: name, at }, text),
      name,
      identity: null,
      at,
      text: `${text}->${name}`,
    })),
  }
}

/** `*` in a query without groups. As in ksqlDB, the key comes first, and in a join each name begins with its source. */
export function allColumns(
  { source, at }: Star,
  { scope }: Context,
  keys: readonly KeyPart[],
  isOnlyItem: boolean,
): Expansion<Rows> {
  const selectedSource = source === null ? null : scope.sourceNamed(source)
  if (selectedSource === -1) throw new SqlError(`source ${source} is not in the FROM clause`, at)
  const sourceIndexes = selectedSource === null ? scope.sources.map((_, sourceIndex) => sourceIndex) : [selectedSource]
  const rivals = isOnlyItem && selectedSource !== null ? [] : scope.sources
  const names = rivals.map(({ columns }) => new Set(columns.map(({ name }) => name)))
  const isShared = (sourceIndex: number, name: string): boolean =>
    names.some((own, other) => other < sourceIndex && own.has(name))
  const columns = sourceIndexes.flatMap((sourceIndex) => {
    const { alias, window, columns, key } = scope.sources[sourceIndex]!
    const columnNames = columns
      .toSorted((left, right) => Number(right.role === 'key') - Number(left.role === 'key'))
      .map(({ name }) => name)
    if (window !== null && !hasRawKey({ key })) {
      columnNames.splice(columns.filter(({ role }) => role === 'key').length, 0, 'WINDOWSTART', 'WINDOWEND')
    }
    return (columnNames.length === 0 ? ['_value'] : columnNames).map((name) => {
      const isPrefixed = scope.hasRawKey ? isShared(sourceIndex, name) : scope.sources.length > 1
      const prefix = isPrefixed ? `${alias}${scope.hasRawKey ? '.' : '_'}` : ''
      return {
        ...scope.columnOf(sourceIndex, name),
        name: prefix + name,
        identity: columnIdentity(sourceIndex, name),
        at,
        text: name,
        time: timeKindOfName(name),
      }
    })
  })
  if (scope.hasRawKey) return { columns, fields: (rows) => allFields(rows, sourceIndexes, scope.sources, isShared) }
  if (selectedSource !== null) return { columns }
  const first = keys.map(
    (key) =>
      columns.find((column) => column.identity === key.identities[0]) ?? {
        ...key,
        identity: key.identities[0]!,
        at,
        text: key.name,
      },
  )
  if (scope.sources.length > 1) {
    return { columns: first[0]?.name === ROW_KEY ? [...new Set([...first, ...columns])] : columns }
  }
  // After `partition by`, the former key columns follow the value columns.
  const keyCount = keyColumns(scope.sources[0]!).length
  return { columns: [...new Set([...first, ...columns.slice(keyCount), ...columns])] }
}

/** A name that an earlier source also has gets a prefix, even if that source's row lacks the field. */
function allFields(
  rows: Rows,
  sourceIndexes: readonly number[],
  sources: Context['scope']['sources'],
  isShared: (sourceIndex: number, name: string) => boolean,
): JsonObject {
  const all = new Map<string, Value>()
  for (const at of sourceIndexes) {
    const row = rows[at]
    const fields = row ? (isObject(row.value) ? row.value : { _value: row.value }) : {}
    for (const [name, value] of Object.entries(fields)) {
      all.set(all.has(name) || isShared(at, name) ? `${sources[at]!.alias}.${name}` : name, value)
    }
  }
  return Object.fromEntries(all)
}
