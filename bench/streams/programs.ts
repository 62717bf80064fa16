/**
 * The programs that `bench/streams.ts` measures. `Programs.java` has the same ones. Prints a line for each: the records
 * a second after the first quarter, or the seconds for `restore`.
 *
 *     node programs.ts BOOTSTRAP STATE_DIR RUN NAME=RECORDS...
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, string } from '@ottla/client'
import { JoinWindows, KafkaStreams, type KStream, StreamsBuilder, TimeWindows } from '@ottla/streams'

const [bootstrap, stateDir, run, ...wanted] = process.argv.slice(2) as [string, string, string, ...string[]]

function build(name: string, seen: () => void): StreamsBuilder {
  const builder = new StreamsBuilder({ value: string() })
  const input = (topic: string): KStream<string, string> => builder.stream<string, string>(topic).peek(seen)
  if (name === 'restore') builder.table('empty', { store: 'state' })
  else if (name === 'filter') {
    input('many')
      .filter((_key, value) => value[0]! < '5')
      .to('out')
  } else if (name === 'join') {
    input('left')
      .join(input('right'), (one, other) => one + other, new JoinWindows({ beforeMs: 10_000 }))
      .to('out')
  } else {
    const grouped = input('left').groupByKey()
    if (name === 'count') grouped.count().toStream().to('out')
    else
      grouped
        .windowedBy(new TimeWindows({ sizeMs: 60_000 }))
        .count()
        .toStream()
        .to('out')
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
  await using kafka = new Kafka({ brokers: [bootstrap] })
  const applicationId = name === 'restore' ? name : `${name}-${run}`
  await using streams = new KafkaStreams(builder.build(), { kafka, applicationId, stateDir })
  const failed = streams.run().then(() => Number.NaN)
  return await Promise.race([name === 'restore' ? restoreSeconds(streams, records) : rate, failed])
}

for (const one of wanted) {
  const [name, records] = one.split('=')
  console.log(await measure(name!, Number(records)))
}
