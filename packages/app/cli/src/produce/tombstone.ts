import { type ConsumerRecord, type Kafka, readRanges } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { headerName } from '@ottla/schema/frame'

/** Deletes the key of a stored record by copying its bytes and partition, whichever producer wrote it. */
export async function sendTombstone(kafka: Kafka, topic: string, partition: number, offset: number): Promise<void> {
  const found: ConsumerRecord[] = []
  const ranges = (await kafka.admin().offsets.ranges(topic))
    .filter((range) => range.partition === partition && range.from <= offset && offset < range.to)
    .map((range) => ({ ...range, from: offset, to: offset + 1 }))
  await readRanges(kafka, ranges, async ([record]) => (found[0] = record!))
  const [record] = found
  if (record === undefined) throw new CliError(`${topic} has no record at ${partition}:${offset}`)
  if (record.key === null) throw new CliError(`the record ${partition}:${offset} of ${topic} has no key`)
  // Consumers need this header to decode the key.
  const headers = Object.fromEntries(Object.entries(record.headers).filter(([name]) => name === headerName('key')))
  await kafka.producer().send(topic, { key: record.key, value: null, partition, headers })
}
