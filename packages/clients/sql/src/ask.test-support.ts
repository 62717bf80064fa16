import { withPlace } from './errors.ts'
import { parse } from './language/statements.ts'
import type { Value } from './language/syntax.ts'
import { isTable, planned } from './plan/query.ts'
import type { JsonObject } from './plan/row.ts'
import { Shape } from './plan/shape.ts'
import { LocalTopology, localRows } from './run/local-topology.ts'
import { ResultTable } from './run/result-table.ts'

const START = Date.parse('2026-02-14T08:00:00Z')

/**
 * Runs a query without a broker, and returns all its rows, or the table at the end. The key of each record is its
 * number, and they come a minute apart.
 */
export async function ask(query: string, topics: Readonly<Record<string, readonly Value[]>>): Promise<JsonObject[]> {
  const statement = parse(query)
  if (statement.type !== 'select') throw new Error('only `select` runs without a broker')
  const { select } = statement
  const names = [select.from, ...select.joins.map(({ source }) => source)]
  const sources = names.map((name) => ({ ...name, shape: Shape.of(topics[name.topic]!) }))
  const now = (): number => START + 600_000
  const plan = withPlace(query, () => planned(select, { sources, read: localRows, now }))
  const rows: JsonObject[] = []
  const table = new ResultTable(select)
  plan.results.forEach((key, result) => {
    const row = table.change(key, result)
    if (row !== null) rows.push(row)
  })
  const topology = new LocalTopology(plan.builder.build())
  for (const { topic, alias } of names.toReversed()) {
    for (const [offset, value] of topics[topic]!.entries()) {
      const row = { id: `${offset}`, key: `${offset}`, value, time: START + offset * 60_000, partition: 0, offset }
      await topology.process(alias, row)
    }
  }
  return isTable(select) ? table.rows() : rows
}
