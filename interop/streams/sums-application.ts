// The program that `kills.test.ts` kills. It adds up numbers by key and by window, in two threads.
//
//   node sums-application.ts BOOTSTRAP STATE_DIR classic|streams
import { isMainThread } from 'node:worker_threads'
import { Kafka } from '@ottla/client'
import { KafkaStreams, long, StreamsBuilder, TimeWindows } from '@ottla/streams'

const [bootstrap, stateDir, protocol] = process.argv.slice(2) as [string, string, 'classic' | 'streams']

export default function adder(): KafkaStreams {
  const builder = new StreamsBuilder({ value: long() })
  const add = (sum: number, value: number): number => sum + value
  // The new key needs a repartition topic, so records also move between the threads and processes.
  const groups = builder.stream<string, number>('numbers').groupBy((key) => key.slice(-3), { name: 'groups' })
  groups.reduce(add, { store: 'sums', caching: false }).toStream().to('sums')
  groups
    .windowedBy(new TimeWindows({ sizeMs: 100_000, graceMs: 3_600_000 }))
    .reduce(add, { store: 'window-sums' })
    .toStream(({ key, window }) => `${key}@${window.start}`)
    .to('sums')
  return new KafkaStreams(builder.build(), {
    kafka: new Kafka({ brokers: [bootstrap] }),
    applicationId: 'adder',
    processingGuarantee: 'exactly_once_v2',
    stateDir,
    groupProtocol: protocol,
    numStreamThreads: 2,
    threadModule: import.meta.url,
    reportIntervalMs: 500,
    ...(protocol === 'classic' && { sessionTimeoutMs: 6000 }),
  })
}

if (isMainThread) await adder().run()
