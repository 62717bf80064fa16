import type { KStream, StreamsBuilder } from '@ottla/streams'
import { SqlError } from '../errors.ts'
import { asText } from '../functions/text.ts'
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
      return (key === null ? null : asText(key)) as string
    }
  }
  const myKey = keyOf(mine)
  const theirKey = keyOf(theirs)
  const name = `join-${at}`
  const nothing: Rows = Array.from({ length: at }, () => null)
  const table = read(builder, source)
    // A record without a value deletes its key.
    .map((_key, row): [string, Row] => [theirKey([...nothing, row]), (row.value === null ? null : row) as Row], {
      name: `${name}-key`,
    })
    .toTable({ name: `${name}-table`, store: `${name}-table` })
  const keyed = rows.selectKey((_key, row) => myKey(row), { name: `${name}-with` })
  return join.isLeft
    ? keyed.leftJoin(table, (row, other): Rows => [...row, other], { name })
    : keyed.join(table, (row, other): Rows => [...row, other], { name })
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
