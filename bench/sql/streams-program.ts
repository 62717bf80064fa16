/**
 * The queries of `orders.ts` as one would write them with `ottla/streams`. Runs until the process is killed.
 *
 *     REGISTRY=URL node streams-program.ts BOOTSTRAP STATE_DIR QUERY FORMAT OUTPUT_TOPIC
 */
import { json, Kafka, type Serde } from '@ottla/client'
import { avro } from '@ottla/schema/serdes'
import { KafkaStreams, StreamsBuilder } from '@ottla/streams'
import { EVENT } from '../streams/event.ts'
import { CUSTOMER, type Order } from './orders.ts'

process.send?.(process.cpuUsage())
const [bootstrap, stateDir, query, format, output] = process.argv.slice(2) as [string, string, string, string, string]

function serdeOf<T>(schema: object): Serde<T> {
  return (format === 'json' ? json() : avro(schema)) as Serde<T>
}

function resultSerde<T>(types: Readonly<Record<string, string>>): Serde<T> {
  const fields = Object.entries(types).map(([name, type]) => ({ name, type }))
  return serdeOf({ type: 'record', name: 'Result', fields })
}

const builder = new StreamsBuilder()
let orders = builder.stream<string, Order>(`orders-${format}`, { value: serdeOf(EVENT) }).skipTombstones()
if (query === 'count') {
  const counts = orders.groupByKey().count().toStream()
  counts.mapValues((n) => ({ n })).to(output, { value: resultSerde({ n: 'long' }) })
} else {
  const customers = builder.table<string, { name: string }>(`customers-${format}`, { value: serdeOf(CUSTOMER) })
  if (query === 'filter') orders = orders.filter((_key, { items }) => items === 0)
  if (query !== 'join') orders = orders.selectKey((_key, { customer }) => customer)
  const joiner = ({ id, amount }: Order, customer: { name: string } | null) => ({ id, amount, name: customer?.name })
  const joined = query === 'filter' ? orders.leftJoin(customers, joiner) : orders.join(customers, joiner)
  joined.to(output, { value: resultSerde({ id: 'long', amount: 'double', name: 'string' }) })
}

await using kafka = new Kafka({ brokers: [bootstrap], registry: process.env['REGISTRY']! })
await using streams = new KafkaStreams(builder.build(), {
  kafka,
  applicationId: output,
  stateDir,
  processingGuarantee: 'exactly_once_v2',
  statestoreCacheMaxBytes: 0,
})
await streams.run()
