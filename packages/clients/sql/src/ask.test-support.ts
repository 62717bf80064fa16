import type { RegistryClient } from '@ottla/schema'
import { declareSource } from './catalog/declare.ts'
import { type Column, keyColumns, type Source, undeclaredSource } from './catalog/source.ts'
import { withSourceLocation } from './errors.ts'
import { parse, parseScript } from './language/statements.ts'
import type { Create, Value } from './language/syntax.ts'
import type { Tolerances } from './losses.ts'
import { planQuery } from './plan/query.ts'
import type { JsonObject, Row } from './plan/row.ts'
import { ColumnSample } from './run/inputs.ts'
import { LocalTopology, localRows } from './run/local-topology.ts'
import { ResultTable } from './run/result-table.ts'
import { coerceFields } from './types/coerce.ts'

const START = Date.parse('2026-02-14T08:00:00Z')

const NO_TOPICS = {
  isCompacted: async () => false,
  describedSchemas: async () => null,
  embeddedTypes: async () => null,
  connectorSchema: async () => null,
}

interface Asked {
  readonly columns: readonly Column[]
  readonly changes: JsonObject[]
  /** For a table: those at the end. */
  readonly rows: JsonObject[]
  readonly problems: string[]
}

type Named = readonly [name: string, row: Row]

async function run(
  query: string,
  sourceOf: (name: string) => Source,
  records: (names: string[]) => Named[],
  tolerances: Tolerances = {},
) {
  const problems: string[] = []
  const statement = parse(query)
  if (statement.type !== 'select') throw new Error('only `select` runs without a broker')
  const { select } = statement
  const names = [select.from, ...select.joins.map(({ source }) => source)].map(({ name }) => name.text)
  const options = {
    sources: names.map(sourceOf),
    read: localRows,
    now: () => START + 600_000,
    tolerances,
    lifetime: 'continuous',
  } as const
  const plan = withSourceLocation(query, () =>
    planQuery(select, { ...options, onProblem: (problem) => void problems.push(problem) }),
  )
  const changes: JsonObject[] = []
  const table = new ResultTable(plan.select)
  plan.results.forEach((key, result) => {
    const row = plan.kind === 'table' ? table.change(key, result) : result.row
    if (row !== null) changes.push(row)
  })
  const topology = new LocalTopology(plan.builder.build())
  for (const [name, row] of records([...new Set(names)])) {
    for (const [at, one] of [...names.entries()].toReversed()) {
      if (one === name) await topology.process(at, row)
    }
  }
  return { columns: plan.columns, changes, rows: plan.kind === 'table' ? table.rows() : changes, problems }
}

/**
 * Runs a query over undeclared topics without a broker, and returns all its rows, or the table at the end. The key of
 * each record is its number, and they come a minute apart.
 */
export async function ask(query: string, topics: Readonly<Record<string, readonly Value[]>>): Promise<JsonObject[]> {
  const rowsOf = (name: string): Named[] =>
    topics[name]!.map((value, offset) => [
      name,
      { id: `${offset}`, key: [`${offset}`], value, time: START + offset * 60_000, partition: 0, offset },
    ])
  const sourceOf = (name: string): Source => {
    const sample = new ColumnSample()
    for (const value of topics[name]!) sample.add(value)
    return undeclaredSource(name, sample.columns)
  }
  return (await run(query, sourceOf, (names) => names.toReversed().flatMap(rowsOf))).rows
}

/** A record of a declared source. The first one has the time 0, and each next one a minute more. */
export type Given = readonly [source: string, columns: JsonObject, isTombstone?: true]

export function declareSources(declarations: string): Promise<Source[]> {
  return Promise.all(
    parseScript(declarations).map((one) =>
      declareSource(one as Create, one.text, null as unknown as RegistryClient, NO_TOPICS),
    ),
  )
}

/** Runs a query over the sources of `declarations`, with the records in this order. It reports failures. */
export async function askDeclared(declarations: string, query: string, records: readonly Given[]): Promise<Asked> {
  const all = await declareSources(declarations)
  const sourceOf = (name: string): Source => all.find((one) => one.name === name.toUpperCase())!
  const rows = records.map(([name, columns, isTombstone], offset): Named => {
    const value = coerceFields(columns, sourceOf(name).columns)
    const key = keyColumns(sourceOf(name)).map((column) => value[column.name]!)
    return [
      name,
      { id: JSON.stringify(key), key, value: isTombstone ? null : value, time: offset * 60_000, partition: 0, offset },
    ]
  })
  return await run(query, sourceOf, () => rows, { nullsFailedExpressions: true, skipsBadRecords: true })
}
