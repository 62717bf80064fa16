import { type Serde, string } from '@ottla/client'
import { type KStream, type KTable, keyValueStore, type Processor, type StreamsBuilder } from '@ottla/streams'
import { SqlError } from '../errors.ts'
import { typedJson } from '../functions/json.ts'
import { keyText } from '../functions/text.ts'
import type { Expression, Join } from '../language/syntax.ts'
import { type Evaluate, evaluator, type Meaning } from './evaluate.ts'
import type { Row, Rows } from './row.ts'
import type { Scope, Source } from './scope.ts'

interface JoinOptions {
  readonly scope: Scope
  readonly meaning: Meaning<Rows>
  readonly read: (builder: StreamsBuilder, source: Source) => KStream<string, Row>
}

/** Adds the newest row of the source number `at` to each of the rows. */
export function joined(
  builder: StreamsBuilder,
  rows: KStream<string, Rows>,
  join: Join,
  at: number,
  { scope, meaning, read }: JoinOptions,
): KStream<string, Rows> {
  const [mine, theirs] = sidesOf(join, at, scope)
  const source = scope.sources[at]!
  const keyOf = (side: Expression): ((rows: Rows) => string) => {
    const value: Evaluate<Rows> = evaluator(side, meaning)
    return (rows) => {
      const key = value(rows)
      // Records with the key null have no partner.
      return (key === null ? null : keyText(key)) as string
    }
  }
  const myKey = keyOf(mine)
  const theirKey = keyOf(theirs)
  const name = `join-${at}`
  const nothing: Rows = Array.from({ length: at }, () => null)
  const partners = join.source.isTable ? currentRows : newestRows
  const table = partners(read(builder, source), (row) => theirKey([...nothing, row]), name)
  const keyed = rows.selectKey((_key, row) => myKey(row), { name: `${name}-with` })
  return join.isLeft
    ? keyed.leftJoin(table, (row, other): Rows => [...row, other], { name })
    : keyed.join(table, (row, other): Rows => [...row, other], { name })
}

type KeyOf = (row: Row) => string

/** A record without a value has no columns. So it deletes a partner only if the join is on the key. */
function newestRows(rows: KStream<string, Row>, keyOf: KeyOf, name: string): KTable<string, Row> {
  return rows
    .map((_key, row): [string, Row] => [keyOf(row), (row.value === null ? null : row) as Row], { name: `${name}-key` })
    .toTable({ name: `${name}-table`, store: `${name}-table` })
}

/** A row that has joined the rows with a value of `on`, or null if it has left them. */
type Change = readonly [id: string, row: Row | null]

/**
 * For `join table`: a row is a partner only until another record with its key replaces or deletes it. The rows pass
 * only one repartition topic, as those of the other side. After a second one, they would arrive a commit too late.
 */
function currentRows(rows: KStream<string, Row>, keyOf: KeyOf, name: string): KTable<string, Row> {
  const store = keyValueStore(`${name}-keys`, { key: string(), value: string() })
  const changes: Processor<string, Row, string, Change> = (context) => {
    const keys = context.getStateStore(store)
    return ({ value: row }) => {
      // Nothing replaces a record without a key.
      const id = row.id ?? `→${row.partition}/${row.offset}`
      const [old, key] = [keys.get(id) ?? null, row.value === null ? null : keyOf(row)]
      if (old !== null && old !== key) context.forward({ key: old, value: [id, null] })
      if (key !== null) context.forward({ key, value: [id, row] })
      if (key === null) keys.delete(id)
      else if (row.id !== null && old !== key) keys.put(id, key)
    }
  }
  const changed = (_key: string, change: Change, all: readonly Change[]): Change[] => {
    // A row without a key never leaves, so the older ones cannot become the newest again.
    const others = change[1]?.id === null ? [] : all.filter(([id]) => id !== change[0])
    return change[1] === null ? others : [...others, change]
  }
  return rows
    .process(changes, { name: `${name}-changes`, stores: [store], key: string(), value: typedJson as Serde<Change> })
    .groupByKey({ name: `${name}-key` })
    .aggregate((): Change[] => [], changed, { store: `${name}-table` })
    .mapValues((all) => (all.at(-1)?.[1] ?? null) as Row, { name: `${name}-newest` })
}

/** Returns the side of `=` for the rows so far, and that for the new source. */
function sidesOf({ on, source }: Join, at: number, scope: Scope): [Expression, Expression] {
  if (on.type === 'call' && on.name === '=') {
    const [left, right] = on.args as [Expression, Expression]
    const [ofLeft, ofRight] = [scope.sourcesOf(left), scope.sourcesOf(right)]
    const isOnly = (side: ReadonlySet<number>): boolean => side.size === 1 && side.has(at)
    const isBefore = (side: ReadonlySet<number>): boolean => side.size > 0 && [...side].every((one) => one < at)
    if (isOnly(ofRight) && isBefore(ofLeft)) return [left, right]
    if (isOnly(ofLeft) && isBefore(ofRight)) return [right, left]
  }
  const example = `on ${scope.sources[0]!.alias}.id = ${source.alias}._key`
  throw new SqlError(
    `"on" compares a column of ${source.alias} with one of the topics before it, for example: ${example}. Other conditions belong in "where"`,
    on.at,
  )
}
