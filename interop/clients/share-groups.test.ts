// Apache Kafka's share consumers, with Apache Kafka 4.4.0 and then with Ottla: the Java client takes some records and
// rejects a few, which go to the dead letter queue. The server is killed, and the console consumer gets exactly the
// rest.
import { Kafka } from '@ottla/client'
import { afterAll, expect, test } from 'vitest'
import { Estate } from '../harness/drivers/estate.ts'
import { until } from '../harness/process.ts'
import { freshKafka } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import type { Target } from '../harness/targets/target.ts'
import { FEATURES, Tools } from '../harness/tools.ts'

const SHARE_CONSUMER = 'org.apache.kafka.tools.consumer.ConsoleShareConsumer'
const GROUP = 'workers'
const TOPIC = 'jobs'
const RECORDS = 30
const TAKEN = 10
/** The Java client rejects each fifth record. */
const REJECTED = [4, 9]
const QUEUE = 'dlq.workers'

const tools = new Tools()

async function sharesRecords(start: () => Promise<Target>): Promise<void> {
  const target = await start()
  const kafka = new Kafka({ brokers: [target.bootstrap], logger: 'error' })
  const estate = new Estate(target.bootstrap)
  try {
    const { configs, topics } = kafka.admin()
    await topics.create({ name: TOPIC, partitions: 1 })
    // New clusters of Apache Kafka 4.4 already have this level. Then the command fails, and nothing is missing.
    await tools.run(FEATURES, ['--bootstrap-server', target.bootstrap, 'upgrade', '--feature', 'share.version=2'])
    await topics.create({ name: QUEUE, partitions: 1, configs: { 'errors.deadletterqueue.group.enable': 'true' } })
    const settings = {
      'share.auto.offset.reset': 'earliest',
      'errors.deadletterqueue.topic.name': QUEUE,
      'errors.deadletterqueue.copy.record.enable': 'true',
    }
    await configs.change({ type: 'group', name: GROUP }, { set: settings })
    const producer = kafka.producer()
    for (let n = 0; n < RECORDS; n++) await producer.send(TOPIC, { value: `${n}` })
    await producer.close()

    const taken = await estate.share({ group: GROUP, topic: TOPIC, count: TAKEN })
    expect(taken, 'the Java client gets the first records').toEqual(numbers(0, TAKEN))
    expect(await deadLetters(kafka), 'the dead letter queue gets the rejected records').toEqual(REJECTED)
    await target.crash()
    const rest = RECORDS - TAKEN
    const args = ['--bootstrap-server', target.bootstrap, '--topic', TOPIC, '--group', GROUP]
    const { code, stdout, stderr } = await tools.run(SHARE_CONSUMER, [
      ...args,
      '--max-messages',
      String(rest),
      '--timeout-ms',
      '30000',
    ])
    if (code !== 0) throw new Error(`the console consumer failed: ${stderr}`)
    const read = stdout.trim().split('\n').map(Number)
    expect(read, 'the console consumer gets the others').toEqual(numbers(TAKEN, rest))
  } finally {
    await estate.kill()
    await kafka.close()
    await target.kill()
  }
}

/** Returns the values in the queue. Their headers must say where they came from. */
async function deadLetters(kafka: Kafka): Promise<number[]> {
  const values: number[] = []
  const consumer = kafka.consumer({ topics: [QUEUE], autoOffsetReset: 'earliest' })
  const done = consumer.run({
    eachRecord: ({ value, headers }) => {
      const texts = Object.entries(headers).map(
        ([name, text]) => `${name.replace('__dlq.errors.', '')}=${String(text)}`,
      )
      const wanted = `topic=${TOPIC} partition=0 offset=${String(value)} group=${GROUP} delivery.count=1 message=Offset rejected by client.`
      if (texts.join(' ') !== wanted) throw new Error(`the headers are ${texts.join(' ')}`)
      values.push(Number(String(value)))
    },
  })
  await Promise.race([
    done,
    until('the dead letters are there', 30_000, () => values.length >= REJECTED.length || undefined),
  ])
  await consumer.close()
  await done
  return values
}

function numbers(from: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => from + i)
}

afterAll(async () => await tools.close())

test('Apache Kafka', () => sharesRecords(freshKafka))
test('Ottla', () => sharesRecords(freshDev))
