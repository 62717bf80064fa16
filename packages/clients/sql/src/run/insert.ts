import { pushAll } from '@ottla/base/arrays'
import type { Catalog } from '../catalog/catalog.ts'
import { requireWritable } from '../catalog/commands.ts'
import { keyColumns, type Source } from '../catalog/source.ts'
import { SqlError, withSourceLocation } from '../errors.ts'
import { rowTime } from '../formats/reader.ts'
import { createWriter, type Writer } from '../formats/writer.ts'
import { chargeFor, withStepLimit } from '../functions/work.ts'
import { declaredName, type Statement, type Value } from '../language/syntax.ts'
import { type LossHandler, lossHandler } from '../losses.ts'
import { compileExpression, type Resolver } from '../plan/evaluate.ts'
import type { JsonObject } from '../plan/row.ts'
import { coerce, reportingRounding, type Unwrap } from '../types/coerce.ts'
import { BIGINT, type Field, findByName } from '../types/type.ts'
import { withQuota } from './cpu-quota.ts'
import type { Environment } from './environment.ts'

const ROWTIME = { name: 'ROWTIME', type: BIGINT }

type SinkRecord = Awaited<ReturnType<Writer>> & { readonly topic: string; readonly timestamp?: number }

/** Writes the record of `insert into ... values`. Rejects with SqlError, KafkaError or SchemaError. */
export async function insertValues(
  { name, columns, values, text }: Extract<Statement, { type: 'insert values' }>,
  catalog: Catalog,
  environment: Environment,
): Promise<void> {
  const { kafka, registry, producer, cpu } = environment
  const onLoss = lossHandler(environment, environment.onProblem)
  const sink = await resolveSink(name, catalog, { kafka })
  const writableColumns = sink.columns.filter(({ role }) => role !== 'header')
  const resolver: Resolver<null> = {
    now: () => kafka.engine.world.clock.now(),
    spell: declaredName,
    column: (column) => {
      throw new SqlError('VALUES cannot reference columns. Enclose strings in single quotes', column.at)
    },
  }
  const evaluate = (): JsonObject => {
    const targets = columns.map((column) => resolveColumn(sink, column.text, column.at))
    if (targets.length === 0) pushAll(targets, writableColumns)
    if (targets.length !== values.length || new Set(targets).size < targets.length) {
      throw new SqlError(
        `VALUES requires one value for each of ${[...new Set(targets)].map((column) => column.name).join(', ')}`,
      )
    }
    return Object.fromEntries(
      targets.map(({ name, type }, index): [string, Value] => [
        name,
        coerce(chargeFor(compileExpression(values[index]!, resolver).evaluate(null)), type, name, exactly(onLoss)),
      ]),
    )
  }
  const row = await withQuota(cpu, () => withSourceLocation(text, () => withStepLimit(evaluate)))
  const { topic, ...record } = await recordOf(row, sink, await createWriter(sink, registry, true, onLoss))
  await using temporaryProducer = producer === undefined ? kafka.producer() : null
  await (producer ?? temporaryProducer!).send(topic, record)
}

/**
 * Creates an encoder from JSON rows to records of `target`. Names follow SQL's quoting rules. This function and the
 * encoder reject with SqlError or SchemaError.
 */
export async function rowEncoder(
  target: string,
  catalog: Catalog,
  environment: Environment,
): Promise<(row: JsonObject) => Promise<SinkRecord>> {
  const { kafka, registry } = environment
  const onLoss = lossHandler(environment, environment.onProblem)
  const sink = await resolveSink(targetName(target), catalog, { kafka })
  const write = await createWriter(sink, registry, true, onLoss)
  return async (row) => {
    const fields = Object.entries(row).map(([field, value]): [string, Value] => {
      const { name, type } = resolveColumn(sink, unquoted(field))
      return [name, coerce(value, type, name, exactly(onLoss))]
    })
    return await recordOf(Object.fromEntries(fields), sink, write)
  }
}

function exactly(onLoss: LossHandler): Unwrap {
  return reportingRounding((problem) => onLoss('roundsValues', problem, `rounded a value: ${problem}`))
}

export function targetName(target: string): { readonly text: string; readonly isQuoted: boolean } {
  const text = unquoted(target)
  return { text, isQuoted: text !== target }
}

function unquoted(name: string): string {
  return /^(?:`.+`|".+")$/.test(name) ? name.slice(1, -1) : name
}

async function resolveSink(
  name: Parameters<typeof requireWritable>[0],
  catalog: Catalog,
  environment: Pick<Environment, 'kafka'>,
): Promise<Source> {
  const sink = await requireWritable(name, catalog, environment)
  if (sink.window !== null) throw new SqlError(`${sink.name} is windowed, so only a query can write to it`)
  return sink
}

function resolveColumn(sink: Source, name: string, position: number | null = null): Field {
  const writableColumns = sink.columns.filter(({ role }) => role !== 'header')
  const found = findByName([...writableColumns, ROWTIME], name)
  if (found !== undefined) return found
  throw new SqlError(
    `unknown column \`${name}\`. ${sink.name} has: ${writableColumns.map((column) => column.name).join(', ')}`,
    position,
  )
}

async function recordOf(
  { ROWTIME: time = null, ...row }: JsonObject,
  sink: Source,
  write: Writer,
): Promise<SinkRecord> {
  const key = keyColumns(sink).map((column) => row[column.name] ?? null)
  if (sink.kind === 'table' && key.includes(null)) {
    throw new SqlError('an insert into a table must include its primary key')
  }
  const timestamp = time !== null && { timestamp: rowTime(time, 'ROWTIME', null) }
  return { topic: sink.topic, ...(await write({ row, key })), ...timestamp }
}
