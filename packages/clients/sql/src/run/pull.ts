/** A pull query by key, from the store of a table. */

import { type Column, keyColumns, type Source } from '../catalog/source.ts'
import { SqlError, withSourceLocation } from '../errors.ts'
import { SCHEMA_TYPES } from '../formats/schemas.ts'
import { MAX_STEPS } from '../functions/work.ts'
import { type Expression, mentionsColumn, type Statement, type Value } from '../language/syntax.ts'
import { planQuery, type ResultMetadata } from '../plan/query.ts'
import type { JsonObject } from '../plan/row.ts'
import { coerce, coerceFields } from '../types/coerce.ts'
import { findByName } from '../types/type.ts'
import { STEPS_PER_MS, withQuota } from './cpu-quota.ts'
import { type Environment } from './environment.ts'
import { LocalTopology, localRows } from './local-topology.ts'
import { queryReader } from './masking.ts'
import type { RunningQuery } from './persistent-query.ts'
import { ResultTable } from './result-table.ts'
import { TimeSlice } from './time-slice.ts'

const MAX_KEYS = 1000
/** Larger results use `Query`, which has a memory budget and can be cancelled. */
const MAX_RESULT_BYTES = 4 * 1024 * 1024
/** Pseudocolumns that the store lacks. */
const RECORD_PSEUDO_COLUMNS = 'ROWTIME ROWPARTITION ROWOFFSET _TIME _PARTITION _OFFSET _KEY _HEADERS _SIZE'.split(' ')

/**
 * Queries the table that `running` materializes. Resolves to null, so that the caller scans the topic with `Query`, if
 * `where` does not fix every key column with `=` or `in`, if the table has classified fields or rules, or if the
 * result is large. The caller checks read permission.
 */
export async function runPullQuery(
  { select, text }: Extract<Statement, { type: 'select' }>,
  running: RunningQuery,
  environment: Environment,
): Promise<(ResultMetadata & { readonly rows: JsonObject[] }) | null> {
  const { sink } = running.query
  if (
    !running.hasStore ||
    select.emit !== null ||
    select.joins.length > 0 ||
    mentionsColumn(select, RECORD_PSEUDO_COLUMNS)
  ) {
    return null
  }
  const now = (): number => environment.kafka.engine.world.clock.now()
  const options = {
    sources: [sink],
    read: localRows,
    now,
    onProblem: environment.onProblem,
    tolerances: environment,
    lifetime: 'ends',
  } as const
  let steps = 0
  const onSteps = (more: number): void => {
    steps += more
    environment.cpu?.charge(more / STEPS_PER_MS)
  }
  const plan = await withQuota(environment.cpu, () =>
    withSourceLocation(text, () => planQuery(select, { ...options, onSteps })),
  )
  const choices = keyColumns(sink).map((column) => allowedValues(column, sink.columns, select.where))
  if (choices.length === 0 || choices.includes(null) || sink.key.format === 'AUTO') return null
  const reader = await queryReader(select, [sink.topic], { ...environment, onMask: undefined })
  for (const part of ['key', 'value'] as const) {
    if (await reader.isMasked(sink.topic, null, {}, part)) return null
  }
  if (await hasRules(sink, environment)) return null
  if (choices.reduce((count, values) => count * values!.length, 1) > MAX_KEYS) {
    throw new SqlError(`a pull query can look up at most ${MAX_KEYS} keys`)
  }
  const keys = choices.reduce<Value[][]>(
    (all, values) => all.flatMap((key) => values!.map((value) => [...key, value])),
    [[]],
  )
  const table = new ResultTable(plan.select, true)
  plan.results.forEach((key, result) => void table.change(key, result))
  const topology = new LocalTopology(plan.builder.build())
  const timeSlice = new TimeSlice(environment.kafka.engine.world.clock, environment.cpu)
  for (const key of keys) {
    for (const row of await running.rows(key)) {
      await topology.process(0, { ...row, value: coerceFields(row.value as JsonObject, sink.columns) })
      if (table.bytes > MAX_RESULT_BYTES || steps > MAX_STEPS) return null
      if (timeSlice.isOver) await timeSlice.pause()
    }
  }
  return { kind: plan.kind, columns: plan.columns, timeKinds: plan.timeKinds, rows: table.rows() }
}

/** The store holds rows as they were before the sink's rules encrypted or redacted them. */
async function hasRules(sink: Source, { registry }: Environment): Promise<boolean> {
  for (const part of ['key', 'value'] as const) {
    if (SCHEMA_TYPES[sink[part].format] === undefined) continue
    if ((await registry.latestVersion(`${sink.topic}-${part}`))?.ruleSet) return true
  }
  return false
}

/** The only values that the condition allows for a column. null if it does not list them. */
function allowedValues(column: Column, all: readonly Column[], condition: Expression | null): Value[] | null {
  if (condition?.type !== 'call') return null
  const { name, args } = condition
  if (name === 'and' || name === 'or') {
    const [left, right] = args.map((arg) => allowedValues(column, all, arg)) as [Value[] | null, Value[] | null]
    return name === 'and' ? (left ?? right) : left && right && [...left, ...right]
  }
  const [first, ...others] = name === '=' && args[0]!.type === 'value' ? args.toReversed() : args
  const isColumn = first?.type === 'column' && first.path.length === 1 && findByName(all, first.path[0]) === column
  const values = others.flatMap((operand) =>
    operand.type === 'value' && operand.value !== null ? [operand.value] : [],
  )
  if ((name !== '=' && name !== 'in') || !isColumn || values.length < others.length) return null
  return values.map((value) => coerce(value, column.type, column.name))
}
