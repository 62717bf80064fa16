/**
 * An application that a test can kill. It adds up numbers by key. It begins when its input ends. At the first record,
 * it prints how much of the changelog it has read.
 */
import { json, Kafka, string, topic } from '@ottla/client'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

const [broker, stateDir, groupProtocol] = process.argv.slice(2)
const serdes = { key: string(), value: json<number>() }
const builder = new StreamsBuilder()
let isFirst = true
builder
  .stream(topic('numbers', serdes))
  .peek(() => {
    if (isFirst) console.log(streams.metrics().restoredRecords)
    isFirst = false
  })
  .groupByKey()
  .reduce((sum, value) => sum + value, { store: 'sums' })
  .toStream()
  .to(topic('totals', serdes))
const streams = new KafkaStreams(builder.build(), {
  kafka: new Kafka({ brokers: [broker!] }),
  applicationId: 'adder',
  processingGuarantee: 'exactly_once_v2',
  stateDir: stateDir!,
  groupProtocol: groupProtocol as 'classic' | 'streams',
  // The test looks at each sum.
  statestoreCacheMaxBytes: 0,
})
process.stdin.resume().once('end', () => void streams.run())
