import type { Catalog } from '../catalog/catalog.ts'
import { writable } from '../catalog/commands.ts'
import { keyColumns } from '../catalog/source.ts'
import { SqlError, withPlace } from '../errors.ts'
import { rowTime } from '../formats/reader.ts'
import { writerFor } from '../formats/writer.ts'
import type { Statement, Value } from '../language/syntax.ts'
import { compiled, type Meaning } from '../plan/evaluate.ts'
import { coerced } from '../types/coerce.ts'
import { BIGINT, named } from '../types/type.ts'
import type { Environment } from './environment.ts'

const ROWTIME = { name: 'ROWTIME', type: BIGINT }

/** Writes the record of `insert into ... values`. Rejects with SqlError, KafkaError or SchemaError. */
export async function insertValues(
  { name, columns, values, text }: Extract<Statement, { type: 'insert values' }>,
  catalog: Catalog,
  { kafka, registry }: Environment,
): Promise<void> {
  const sink = writable(name, catalog)
  if (sink.window !== null) throw new SqlError(`${sink.name} has windows, so only a query can write to it`)
  const own = sink.columns.filter(({ role }) => role !== 'header')
  const meaning: Meaning<null> = {
    now: () => kafka.engine.world.clock.now(),
    isTyped: true,
    column: (column) => {
      throw new SqlError(`"values" cannot have columns. If it is a string, write it in single quotes`, column.at)
    },
  }
  const row = withPlace(text, () => {
    const targets = columns.map((column) => {
      const found = named([...own, ROWTIME], column.text)
      if (found !== undefined) return found
      throw new SqlError(
        `unknown column \`${column.text}\`. ${sink.name} has: ${own.map((one) => one.name).join(', ')}`,
        column.at,
      )
    })
    if (targets.length === 0) targets.push(...own)
    if (targets.length !== values.length || new Set(targets).size < targets.length)
      throw new SqlError(
        `"values" needs one value for each of ${[...new Set(targets)].map((one) => one.name).join(', ')}`,
      )
    return Object.fromEntries(
      targets.map(({ name, type }, at): [string, Value] => [
        name,
        coerced(compiled(values[at]!, meaning).evaluate(null), type, name),
      ]),
    )
  })
  const { ROWTIME: time = null, ...fields } = row
  const key = keyColumns(sink).map((column) => fields[column.name] ?? null)
  if (sink.kind === 'table' && key.includes(null)) throw new SqlError('a row of a table needs its primary key')
  const record = await (await writerFor(sink, registry))({ row: fields, key })
  await kafka
    .producer()
    .send(sink.topic, { ...record, ...(time !== null && { timestamp: rowTime(time, 'ROWTIME', null) }) })
}
