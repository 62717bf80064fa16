/** Finds the sources of a query. The columns of an undeclared topic come from its last records. */
import { after, recover } from '@ottla/base'
import { type ConsumerRecord, readRanges } from '@ottla/client'
import { RECORD_OVERHEAD_BYTES, sizeOfRecords } from '@ottla/platform'
import type { Catalog } from '../catalog/catalog.ts'
import { ambiguousName, type Column, hasRawKey, type Source, undeclaredSource } from '../catalog/source.ts'
import { topicInspector } from '../catalog/topic-inspector.ts'
import { BadRecord, NotInSampleError, withSourceLocation } from '../errors.ts'
import { isStar, type Select, type Value } from '../language/syntax.ts'
import { hasGroups } from '../plan/logical.ts'
import { isObject } from '../plan/row.ts'
import { refineType, TypeInference } from '../types/infer.ts'
import { ANY, type SqlType } from '../types/type.ts'
import { withQuota } from './cpu-quota.ts'
import type { Environment } from './environment.ts'
import { type Bounds, fetchBounds } from './history.ts'
import type { RecordReader } from './records.ts'
import { TimeSlice } from './time-slice.ts'

/** The number of records per partition from which columns are inferred. */
const SAMPLE_SIZE = 50
/** The records per topic in each wider sample. The last one limits the cost of a misspelled name. */
const WIDER_SAMPLE_SIZES = [20_000, 1_000_000]
const MAX_WIDER_SAMPLE_BYTES = 128 * 1024 * 1024

/** Index 0 is the `from` source. */
export interface Inputs {
  readonly sources: Source[]
  readonly bounds: Bounds[]
  readonly reader: RecordReader
  /** By source index, for the sources whose columns are inferred. */
  readonly samples: Map<number, ColumnSample>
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
  const inputs: Inputs = {
    sources: [],
    bounds: [],
    samples: new Map(),
    reader: await readerFor(known.map(({ topic }) => topic)),
  }
  for (const [index, source] of known.entries()) {
    const bounds = await fetchBounds(environment.kafka, source.topic)
    const sample = new ColumnSample()
    if (hasRawKey(source)) {
      await extendSample(sample, environment, bounds, inputs.reader, { depth: SAMPLE_SIZE, maxBytes: Infinity })
    } else {
      // This only fails early if the tags cannot be determined.
      await inputs.reader.taggedFields(source.topic)
    }
    if (source.columns.length === 0) inputs.samples.set(index, sample)
    const kind = names[index]!.isTable ? 'table' : source.kind
    inputs.sources.push({ ...source, kind, columns: source.columns.length > 0 ? source.columns : sample.columns })
    inputs.bounds.push(bounds)
  }
  return inputs
}

/** An undeclared topic is read as a stream, which is rarely meant if it is compacted. */
export async function warnIfAggregatesHistory(select: Select, source: Source, environment: Environment): Promise<void> {
  const { kind, topic, statement } = source
  if (kind !== 'stream' || statement !== '' || !hasGroups(select)) return
  if (!(await topicInspector(environment).isCompacted(topic))) return
  environment.onProblem(
    `topic ${topic} is compacted, and this query also counts the earlier versions of its rows. For the current rows, write: from table ${topic}`,
  )
}

/** Calls `plan`, and samples older records while it misses a column. Updates `inputs.sources` in place. */
export async function planWithRareColumns<T extends object>(
  { select, text }: { readonly select: Select; readonly text: string },
  { sources, bounds, reader, samples }: Inputs,
  environment: Environment,
  plan: () => T,
): Promise<T> {
  const sizes = [...WIDER_SAMPLE_SIZES]
  const widen = async (size: number): Promise<void> => {
    for (const [index, sample] of samples) {
      const depth = depthFor(size, bounds[index]!)
      await extendSample(sample, environment, bounds[index]!, reader, { depth, maxBytes: MAX_WIDER_SAMPLE_BYTES })
      sources[index] = { ...sources[index]!, columns: sample.columns }
    }
  }
  const tryPlan = (): T | null => {
    try {
      return plan()
    } catch (error) {
      if (error instanceof NotInSampleError && sizes.length > 0) return null
      throw error
    }
  }
  // A CSV header must list the columns of `*` before the first row.
  const readsEverything = select.emit === null && select.limit === null && select.start === null
  if (readsEverything && select.items.some(isStar)) await widen(sizes.shift()!)
  for (;;) {
    const planned = await withQuota(environment.cpu, () => withSourceLocation(text, tryPlan))
    if (planned !== null) {
      // A running query keeps its inputs, and a sample can be large.
      samples.clear()
      return planned
    }
    await widen(sizes.shift()!)
  }
}

/** The offsets per partition that add up to `size`. Short partitions leave their share to the others. */
function depthFor(size: number, { starts, ends }: Bounds): number {
  const lengths = ends.map(({ offset }, index) => offset - starts[index]!.offset).sort((a, b) => a - b)
  let remaining = size
  for (const [index, length] of lengths.entries()) {
    const share = Math.ceil(remaining / (lengths.length - index))
    if (length > share) return share
    remaining -= length
  }
  return size
}

async function extendSample(
  sample: ColumnSample,
  { kafka, cpu, responseBudget = null }: Environment,
  { starts, ends }: Bounds,
  reader: RecordReader,
  { depth, maxBytes }: { readonly depth: number; readonly maxBytes: number },
): Promise<void> {
  const ranges = ends
    .map(({ topic, partition, offset }, index) => ({
      topic,
      partition,
      from: Math.max(starts[index]!.offset, offset - depth),
      to: offset - sample.depth,
    }))
    .filter(({ from, to }) => from < to)
  if (ranges.length === 0) return
  sample.depth = depth
  let bytes = 0
  const timeSlice = new TimeSlice(kafka.engine.world.clock, cpu)
  // A decoded value can be far larger than its record, so none is held during a pause.
  const add = (value: Value): void => (cpu === undefined ? sample.add(value) : cpu.measure(() => sample.add(value)))
  const addRecords = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
    for (const { topic, value, headers } of records) {
      if (value === null) continue
      await recover(() => after(reader.value(topic, value, headers), add), ignoreBadRecord)
      sample.schemas.add(await reader.schemaType(value, headers))
      if (timeSlice.isOver) await timeSlice.pause()
    }
    bytes += sizeOfRecords(records) - records.length * RECORD_OVERHEAD_BYTES
    return bytes > maxBytes ? (records.at(-1) ?? null) : null
  }
  await readRanges(kafka, ranges, addRecords, { responseBudget })
}

/** The query decides what to do with such a record, if it reads it at all. */
function ignoreBadRecord(error: unknown): void {
  if (!(error instanceof BadRecord)) throw error
}

/** Infers columns from sampled values. */
export class ColumnSample {
  /** The types of the values' writer schemas. */
  readonly schemas: Set<SqlType> = new Set()
  /** How many offsets at the end of each partition have been sampled. */
  depth = 0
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
