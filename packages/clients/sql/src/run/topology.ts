/** The topology of a persistent query. */

import { after, recover } from '@ottla/base'
import { bytes, partitionOfKey, type RecordHeaders, type Serde, topic } from '@ottla/client'
import { headerName } from '@ottla/schema'
import {
  type KStream,
  MAX_TIMESTAMP_AHEAD_MS,
  type Processor,
  type StreamsBuilder,
  type Topology,
} from '@ottla/streams'
import type { PersistentQuery } from '../catalog/catalog.ts'
import { refuseControlTopic } from '../catalog/commands.ts'
import { storedPlanOf } from '../catalog/migration.ts'
import { hasRawKey, type Source, valueColumns } from '../catalog/source.ts'
import { BadRecord, withSourceLocation } from '../errors.ts'
import { copyContextsOf, readRow, rowTime } from '../formats/reader.ts'
import { checkFields, createWriter, type EncodedRecord, type Writer, windowSuffixBytes } from '../formats/writer.ts'
import type { Select } from '../language/syntax.ts'
import { type LossHandler, lossHandler } from '../losses.ts'
import { RESULTS_STORE } from '../plan/context.ts'
import { planQuery, type QueryPlan } from '../plan/query.ts'
import type { Result, Row } from '../plan/row.ts'
import { findByName } from '../types/type.ts'
import { withQuota } from './cpu-quota.ts'
import { type Environment } from './environment.ts'
import { firstVersionTimes, hasEventTime, usesEventTime } from './event-time.ts'
import { copyReader } from './masking.ts'
import { RecordSteps } from './record-steps.ts'
import { createRetentionCheck } from './retention.ts'
import { TimeSlice } from './time-slice.ts'

export interface QueryTopology extends Pick<QueryPlan, 'stored' | 'explain'> {
  readonly topology: Topology
  readonly steps: RecordSteps
  readonly timeSlice: TimeSlice
  readonly hasWindows: boolean
  readonly select: Select
}

/** For the `id` of a row. */
const keyBytesSerde: Serde<string> = {
  serialize: (id) => Buffer.from(id, 'latin1'),
  deserialize: (key) => key.toString('latin1'),
}

/** Rows copy whatever they keep of a record's bytes. */
const borrowedBytes: Serde<Buffer> = { ...bytes(), deserialize: (value) => value }

/**
 * Builds a query's topology deterministically. Tables are materialized in the `results` store. Unmasking was authorized
 * when the query was created.
 */
export async function buildTopology(query: PersistentQuery, environment: Environment): Promise<QueryTopology> {
  const { statement, sources, sink, unmask, usesCiphertext } = query
  await refuseControlTopic(sink.topic, environment)
  const { select, identifiesKeysByName, ...options } = await withQuota(environment.cpu, () => storedPlanOf(query))
  const reader = await copyReader(select, [], { ...environment, unmask, usesCiphertext }, false, identifiesKeysByName)
  const { onProblem, cpu } = environment
  const onLoss = lossHandler(query, onProblem)
  const readContexts = await withQuota(cpu, () => copyContextsOf(select, sources, reader, onLoss))
  const steps = new RecordSteps(cpu)
  const timeSlice = new TimeSlice(environment.kafka.engine.world.clock, cpu)
  const topics = new Map<string, KStream<string, Buffer | null>>()
  const read = (builder: StreamsBuilder, sourceIndex: number): KStream<string, Row> => {
    const source = sources[sourceIndex]!
    const timeOf = inputTimer(source, query, select, environment, onLoss)
    // A topic is read once, even if a query joins it with itself.
    if (!topics.has(source.topic)) {
      topics.set(source.topic, builder.stream(topic(source.topic, { key: keyBytesSerde, value: borrowedBytes })))
    }
    const decode: Processor<string, Buffer | null, string, Row> =
      (context) =>
      ({ key, value, timestamp, origin: { partition, offset, record: input }, headers }) => {
        const record = { topic: source.topic, partition, offset, key: input!.key, value, timestamp, headers }
        return timeSlice.inOrder(readRow(record, readContexts[sourceIndex]!), (row) => {
          steps.reset()
          if (row === null) return
          const time = timeOf(row)
          const identified = options.layout.identifiesRowsByBytes ? { ...row, id: key } : row
          if (time !== null) context.forward({ key, value: identified, timestamp: time })
        })
      }
    return topics.get(source.topic)!.processValues(decode, {
      name: readStep(sourceIndex, source.topic),
      hasEventTime: (row) => hasEventTime(source, row as Row),
    })
  }
  const now = (): number => environment.kafka.engine.world.clock.now()
  const {
    builder,
    results,
    stored,
    explain,
    partitioner: storePartitioner,
  } = await withQuota(cpu, () =>
    withSourceLocation(statement, () =>
      planQuery(select, {
        ...options,
        read,
        now,
        onProblem,
        tolerances: query,
        onSteps: cpu && steps.add,
        firstVersionTime: query.joinsCurrentRows === true ? undefined : firstVersionTimes(environment.kafka, sources),
        lifetime: 'persistent',
      }),
    ),
  )
  const checkRetention = await createRetentionCheck(query, select, environment, onLoss)
  writeTo(sink, results.process(sinkEncoder(query, environment, onLoss, checkRetention), { name: 'write' }))
  const topology = builder.build()
  for (const [index, { kind, topic: name }] of sources.entries()) {
    if (kind === 'table') topology.tableSteps.add(readStep(index, name))
  }
  if (storePartitioner) {
    topology.storePartitioners.set(RESULTS_STORE, (key, count) => storePartitioner(key.toString(), count))
  }
  return { topology, stored, explain, steps, timeSlice, hasWindows: select.window !== null, select }
}

function readStep(sourceIndex: number, topic: string): string {
  return `read-${sourceIndex}-${topic}`
}

function writeTo(sink: Source, records: KStream<Buffer, Buffer>): void {
  const window = windowSuffixBytes(sink)
  // Partition by the key without its window, so that all windows of a key stay together.
  const partitioner = (key: Buffer, _value: unknown, count: number): number =>
    partitionOfKey(key.subarray(0, -window), count)
  records.to(topic(sink.topic, { key: bytes(), value: bytes() }), window === 0 ? {} : { partitioner })
}

/** Returns a function that gives the timestamp with which a row enters the topology, or null if it is skipped. */
function inputTimer(
  source: Source,
  { sources, joinsCurrentRows }: PersistentQuery,
  select: Select,
  { kafka }: Environment,
  onLoss: LossHandler,
): (row: Row) => number | null {
  const needsEventTime = usesEventTime(select, sources) && !(source.kind === 'table' && joinsCurrentRows === true)
  return ({ time, partition, offset }) => {
    const storable = storableTime(time, kafka.engine.world.clock.now())
    if (storable === time || !needsEventTime) return storable
    const problem = `${source.topic}, partition ${partition}, offset ${offset}: its timestamp ${time} is in the future. Check the producer's clock and the unit`
    onLoss('skipsBadRecords', problem, `skipped a record of ${problem}`)
    return null
  }
}

/** A broker would reject a timestamp far in the future, and with it the transaction, on every retry. */
function storableTime(time: number, nowMs: number): number {
  return time > nowMs + MAX_TIMESTAMP_AHEAD_MS ? nowMs : time
}

function sinkEncoder(
  { sources, sink, ownsSink }: PersistentQuery,
  environment: Environment,
  onLoss: LossHandler,
  checkRetention: (timestamp: number) => void,
): Processor<string, Result, Buffer, Buffer> {
  let write: Writer = async (result, id) => {
    write = await createWriter(sink, environment.registry, environment.autoRegister, onLoss)
    return await write(result, id)
  }
  const columns = valueColumns(sink)
  const renames = !ownsSink && !hasRawKey(sink)
  const mayLoseFields = hasRawKey(sources[0]!) && sink.value.format !== 'AUTO'
  return (context) =>
    ({ key: id, value: original, timestamp, headers }) => {
      // Column names from an undeclared topic may differ in case from those of the sink.
      const entries = renames && original.row ? Object.entries(original.row) : null
      const result =
        entries === null
          ? original
          : {
              ...original,
              row: Object.fromEntries(entries.map(([name, value]) => [findByName(columns, name)?.name ?? name, value])),
            }
      const forward = ({ key, value }: EncodedRecord): void => {
        const { column = '', pattern = null } = (ownsSink && sink.timestamp) || {}
        const time =
          column === '' || result.row === null ? timestamp : rowTime(result.row[column] ?? null, column, pattern)
        checkRetention(time)
        const keepsKey = result.id !== undefined && hasRawKey(sink)
        context.forward({
          key: key!,
          value: value!,
          timestamp: storableTime(time, context.currentSystemTimeMs()),
          headers: withoutSchemaIds(headers, keepsKey),
        })
      }
      return recover(
        () => {
          if (mayLoseFields && result.row !== null) checkFields(result.row, sink.columns, 'the record')
          return after(write(result, id), forward)
        },
        (error) => {
          if (!(error instanceof BadRecord)) throw error
          const problem = `a row of ${sink.name}: ${error.message}`
          onLoss('skipsBadRecords', `cannot write ${problem}`, `skipped ${problem}`)
        },
      )
    }
}

/** The schema id headers of the input record do not apply to the result. */
function withoutSchemaIds(headers: RecordHeaders, keepsKey: boolean): RecordHeaders {
  if (!(headerName('key') in headers || headerName('value') in headers)) return headers
  const stale = keepsKey ? [headerName('value')] : [headerName('key'), headerName('value')]
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !stale.includes(name)))
}
