/** Finds the sources of a query. The columns of an undeclared topic come from its last records. */
import type { Kafka } from '@ottla/client'
import { readRanges } from '@ottla/client/internal'
import type { Catalog } from '../catalog/catalog.ts'
import { ambiguousName, type Column, isTyped, type Source, undeclaredSource } from '../catalog/source.ts'
import type { Select, Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import { inferType, refineType } from '../types/infer.ts'
import { ANY, type SqlType } from '../types/type.ts'
import type { Environment } from './environment.ts'
import { type Bounds, boundsOf } from './history.ts'
import type { RecordReader } from './records.ts'

/** The number of records per partition from which columns are inferred. */
const SAMPLE_SIZE = 50

/** Index 0 is the `from` source. */
export interface Inputs {
  readonly sources: Source[]
  readonly bounds: Bounds[]
  readonly reader: RecordReader
}

export async function resolveInputs(
  { from, joins }: Pick<Select, 'from' | 'joins'>,
  catalog: Catalog,
  { kafka }: Environment,
  readerFor: (topics: readonly string[]) => Promise<RecordReader>,
): Promise<Inputs> {
  const names = [from, ...joins.map(({ source }) => source)]
  const known = names.map(({ name }) => catalog.source(name) ?? undeclaredSource(name.text, []))
  for (const [at, { name }] of names.entries())
    if (known[at]!.conflicts?.includes(name.text) === true) throw ambiguousName(name.text, known[at]!)
  const inputs: Inputs = { sources: [], bounds: [], reader: await readerFor(known.map(({ topic }) => topic)) }
  for (const [at, source] of known.entries()) {
    const bounds = await boundsOf(kafka, source.topic)
    // For a declared source, this only checks early for classified fields.
    const columns = await sampleColumns(kafka, source, bounds, inputs.reader)
    const kind = names[at]!.isTable ? 'table' : source.kind
    inputs.sources.push({ ...source, kind, columns: source.columns.length > 0 ? source.columns : columns })
    inputs.bounds.push(bounds)
  }
  return inputs
}

async function sampleColumns(
  kafka: Kafka,
  source: Source,
  { starts, ends }: Bounds,
  reader: RecordReader,
): Promise<Column[]> {
  if (isTyped(source)) {
    await reader.isMasked(source.topic, null, {}, 'value')
    return []
  }
  const ranges = ends.map(({ topic, partition, offset }, at) => ({
    topic,
    partition,
    from: Math.max(starts[at]!.offset, offset - SAMPLE_SIZE),
    to: offset,
  }))
  const values: Value[] = []
  const schemas = new Set<SqlType>()
  await readRanges(kafka, ranges, async (records) => {
    for (const { topic, value, headers } of records) {
      if (value === null) continue
      values.push(await reader.value(topic, value, headers))
      schemas.add(await reader.schemaType(value, headers))
    }
    return null
  })
  return columnsOf(values, [...schemas])
}

/** Infers columns from sampled values. `schemas` holds the types of their writer schemas. */
export function columnsOf(values: readonly Value[], schemas: readonly SqlType[] = []): Column[] {
  const type = refineType(inferType(values.filter(isObject)), schemas)
  if (type.kind === 'STRUCT') return type.fields.map((field) => ({ ...field, role: 'value' }))
  return values.some((value) => value !== null) ? [{ name: '_value', type: ANY, role: 'value' }] : []
}
