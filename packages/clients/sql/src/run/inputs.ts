/** Finds the sources of a query. The columns of an undeclared topic come from its last records. */
import { after } from '@ottla/base'
import { type ConsumerRecord, readRanges } from '@ottla/client'
import type { Catalog } from '../catalog/catalog.ts'
import { ambiguousName, type Column, isTyped, type Source, undeclaredSource } from '../catalog/source.ts'
import type { Select, Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import { refineType, TypeInference } from '../types/infer.ts'
import { ANY, type SqlType } from '../types/type.ts'
import type { Environment } from './environment.ts'
import { type Bounds, fetchBounds } from './history.ts'
import type { RecordReader } from './records.ts'
import { TimeSlice } from './time-slice.ts'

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
  environment: Environment,
  readerFor: (topics: readonly string[]) => Promise<RecordReader>,
): Promise<Inputs> {
  const names = [from, ...joins.map(({ source }) => source)]
  const known = names.map(({ name }) => catalog.source(name) ?? undeclaredSource(name.text, []))
  for (const [index, { name }] of names.entries()) {
    if (known[index]!.conflicts?.includes(name.text) === true) throw ambiguousName(name.text, known[index]!)
  }
  const inputs: Inputs = { sources: [], bounds: [], reader: await readerFor(known.map(({ topic }) => topic)) }
  for (const [index, source] of known.entries()) {
    const bounds = await fetchBounds(environment.kafka, source.topic)
    // For a declared source, this only checks early for classified fields.
    const columns = await sampleColumns(environment, source, bounds, inputs.reader)
    const kind = names[index]!.isTable ? 'table' : source.kind
    inputs.sources.push({ ...source, kind, columns: source.columns.length > 0 ? source.columns : columns })
    inputs.bounds.push(bounds)
  }
  return inputs
}

async function sampleColumns(
  { kafka, cpu, responseBudget = null }: Environment,
  source: Source,
  { starts, ends }: Bounds,
  reader: RecordReader,
): Promise<Column[]> {
  if (isTyped(source)) {
    await reader.isMasked(source.topic, null, {}, 'value')
    return []
  }
  const ranges = ends.map(({ topic, partition, offset }, index) => ({
    topic,
    partition,
    from: Math.max(starts[index]!.offset, offset - SAMPLE_SIZE),
    to: offset,
  }))
  const sample = new ColumnSample()
  const timeSlice = new TimeSlice(kafka.engine.world.clock, cpu)
  // A decoded value can be far larger than its record, so none is held during a pause.
  const add = (value: Value): void => (cpu === undefined ? sample.add(value) : cpu.measure(() => sample.add(value)))
  const addRecords = async (records: readonly ConsumerRecord[]): Promise<null> => {
    for (const { topic, value, headers } of records) {
      if (value === null) continue
      await after(reader.value(topic, value, headers), add)
      sample.schemas.add(await reader.schemaType(value, headers))
      if (timeSlice.isOver) await timeSlice.pause()
    }
    return null
  }
  await readRanges(kafka, ranges, addRecords, { responseBudget })
  return sample.columns
}

/** Infers columns from sampled values. */
export class ColumnSample {
  /** The types of the values' writer schemas. */
  readonly schemas: Set<SqlType> = new Set()
  readonly #objects = new TypeInference()
  #hasValue = false

  add(value: Value): void {
    this.#hasValue ||= value !== null
    if (isObject(value)) this.#objects.add(value)
  }

  get columns(): Column[] {
    const type = refineType(this.#objects.type, [...this.schemas])
    if (type.kind === 'STRUCT') return type.fields.map((field) => ({ ...field, role: 'value' }))
    return this.#hasValue ? [{ name: '_value', type: ANY, role: 'value' }] : []
  }
}
