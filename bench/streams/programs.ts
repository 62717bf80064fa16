/**
 * The programs that `bench/streams.ts` measures. `Programs.java` has the same ones. Prints a line for each: the records
 * a second after the first quarter, or the seconds for `restore`.
 *
 *     REGISTRY=URL node programs.ts BOOTSTRAP STATE_DIR RUN NAME=RECORDS...
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { json, Kafka, type Serde, string } from '@ottla/client'
import { avro } from '@ottla/schema/serdes'
import { JoinWindows, KafkaStreams, type KStream, StreamsBuilder, TimeWindows } from '@ottla/streams'
import { EVENT } from './event.ts'

const [bootstrap, stateDir, run, ...wanted] = process.argv.slice(2) as [string, string, string, ...string[]]

function build(name: string, seen: () => void): StreamsBuilder {
  const builder = new StreamsBuilder({ value: string() })
  const [kind, format] = name.split('-')
  const add = <V>(suffix: string, value: Serde<V>, joiner: (one: V, other: V) => V): void => {
    const input = (topic: string): KStream<string, V | null> =>
      builder.stream<string, V>(topic + suffix, { value }).peek(seen)
    const left = input('left')
    if (kind === 'count') {
      left.groupByKey().count().toStream().to('out')
    } else if (kind === 'join') {
      left.join(input('right'), joiner, new JoinWindows({ beforeMs: 10_000 })).to('out', { value })
    } else {
      left
        .groupByKey()
        .windowedBy(new TimeWindows({ sizeMs: 60_000 }))
        .count()
        .toStream()
        .to('out')
    }
  }
  if (name === 'restore') {
    builder.table('empty', { store: 'state' })
  } else if (name === 'filter') {
    builder
      .stream<string, string>('many')
      .peek(seen)
      .filter((_key, value) => value![0]! < '5')
      .to('out')
  } else if (format === 'json') {
    add('-json', json<{ note: string }>(), (one, { note }) => ({ ...one, note }))
  } else if (format === 'avro') {
    add('-avro', avro(EVENT), (one, { note }) => ({ ...one, note }))
  } else {
    add('', string(), (one, other) => one + other)
  }
  return builder
}

async function restoreSeconds(streams: KafkaStreams, records: number): Promise<number> {
  while (streams.metrics().restoredRecords === 0) await sleep(2)
  const began = performance.now()
  // The store has values only when its task runs.
  while (streams.store('state').get('0') === null) await sleep(2)
  return streams.metrics().restoredRecords === records ? (performance.now() - began) / 1000 : Number.NaN
}

async function measure(name: string, records: number): Promise<number> {
  const { promise: rate, resolve } = Promise.withResolvers<number>()
  const quarter = Math.floor(records / 4)
  let count = 0
  let began = 0
  const builder = build(name, () => {
    if (++count === quarter) began = performance.now()
    if (count === records) resolve((records - quarter) / ((performance.now() - began) / 1000))
  })
  await using kafka = new Kafka({ brokers: [bootstrap], registry: process.env['REGISTRY']! })
  const applicationId = name === 'restore' ? name : `${name}-${run}`
  // Java has only stream time.
  const options = { kafka, applicationId, stateDir, watermarks: false, processingGuarantee: 'at_least_once' } as const
  await using streams = new KafkaStreams(builder.build(), options)
  const failed = streams.run().then(() => Number.NaN)
  return await Promise.race([name === 'restore' ? restoreSeconds(streams, records) : rate, failed])
}

for (const one of wanted) {
  const [name, records] = one.split('=')
  console.log(await measure(name!, Number(records)))
}
