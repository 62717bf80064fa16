/** An application with two threads. Its store has the id of the thread that has processed each key. */
import { threadId } from 'node:worker_threads'
import { Kafka } from '@ottla/client'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

/** Only the first thread passes a client. */
export default function create(kafka?: Kafka): KafkaStreams {
  const builder = new StreamsBuilder()
  builder
    .stream<string, string>('words')
    .mapValues((word) => {
      if (word === 'fatal' && kafka === undefined) throw new Error('a fatal word')
      return threadId
    })
    .toTable({ store: 'threads' })
  return new KafkaStreams(builder.build(), {
    kafka: kafka ?? new Kafka({ brokers: [process.env['TEST_BROKER']!] }),
    applicationId: 'app',
    processingGuarantee: 'exactly_once_v2',
    deserializationExceptionHandler: 'continue',
    stateDir: process.env['TEST_STATE']!,
    numStreamThreads: 2,
    threadModule: import.meta.url,
  })
}
