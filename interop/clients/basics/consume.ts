// kcat writes, and the client reads without a group.
import type { Consumer } from '@ottla/client'
import { expectPartial } from '../admin/stage.ts'
import { kcat, type Server, type ServerCheck } from './server.ts'

async function values(consumer: Consumer, count: number): Promise<string[]> {
  const seen: string[] = []
  for await (const { value } of consumer) {
    if (seen.push(String(value)) === count) break
  }
  return seen
}

async function everyCodec(server: Server): Promise<void> {
  await server.kafka.admin().topics.create({ name: 'codecs', partitions: 1 })
  const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
  const lines = codecs.map((codec) => Array.from({ length: 50 }, (_, i) => `${codec} ${i}`))
  for (const [i, codec] of codecs.entries()) {
    await kcat(server, ['-P', '-t', 'codecs', '-z', codec, '-X', 'linger.ms=100'], `${lines[i]!.join('\n')}\n`)
  }
  await using consumer = server.kafka.consumer({ topics: ['codecs'], autoOffsetReset: 'earliest' })
  expectPartial(await values(consumer, 250), lines.flat())
}

async function positions(server: Server): Promise<void> {
  const { kafka } = server
  await kafka.admin().topics.create({ name: 'timed', partitions: 1, configs: { 'retention.ms': '-1' } })
  const producer = kafka.producer()
  await producer.sendBatch(
    'timed',
    Array.from({ length: 10 }, (_, i) => ({ value: `${i}`, timestamp: 1_000_000 + i })),
  )
  await producer.close()
  const partition = { topic: 'timed', partition: 0 }
  await using consumer = kafka.consumer()
  consumer.assign([{ ...partition, offset: 7 }])
  expectPartial(await values(consumer, 3), ['7', '8', '9'])
  consumer.seek(partition, 'earliest')
  expectPartial(await values(consumer, 2), ['0', '1'])
  consumer.seek(partition, { timestamp: 1_000_004 })
  expectPartial(await values(consumer, 2), ['4', '5'])
  consumer.pause()
  expectPartial(consumer.paused, [partition])
  consumer.resume()
  expectPartial(await values(consumer, 1), ['6'])
}

export const consumerChecks: readonly ServerCheck[] = [
  { name: 'records of every codec are read', run: everyCodec },
  { name: 'seek to offsets and times, pause and resume', run: positions },
]
