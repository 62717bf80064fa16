// A word count with Kafka Streams 4.4.0 and exactly_once_v2 reads a book, while the broker is killed three times. Each
// word must be counted exactly once. Runs with both group protocols, against Apache Kafka first, and then against
// Ottla.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { describe, test } from 'vitest'
import { bookFile } from '../harness/cache.ts'
import type { Driver } from '../harness/drivers/driver.ts'
import { clients } from '../harness/drivers/index.ts'
import { sleep } from '../harness/process.ts'
import { freshKafka } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import type { Target } from '../harness/targets/target.ts'
import { INPUT, OUTPUT, startWordCount } from './word-count.ts'

const INPUT_PARTITIONS = 4
const KILLS = 3
const LIMIT_MS = 400_000

const lines = readFileSync(bookFile, 'latin1')
  .split(/\r?\n/)
  .map((line) => line.replaceAll(/[^ -~]/g, ' '))
const expected = new Map<string, number>()
for (const word of lines
  .join(' ')
  .toLowerCase()
  .split(/[^a-z]+/)) {
  if (word !== '') expected.set(word, (expected.get(word) ?? 0) + 1)
}
const total = [...expected.values()].reduce((sum, count) => sum + count, 0)

async function countWords(target: Target, driver: Driver, protocol: string): Promise<void> {
  await driver.call('createTopic', { topic: INPUT, partitions: INPUT_PARTITIONS, configs: { 'retention.ms': '-1' } })
  await driver.call('createTopic', { topic: OUTPUT, partitions: 1, configs: { 'retention.ms': '-1' } })
  const records = lines.map((value, at) => ({ key: null, value, partition: at % INPUT_PARTITIONS }))
  await driver.call('produce', { topic: INPUT, records, idempotent: true })

  const application = startWordCount(target.bootstrap, protocol)
  const { program } = application
  try {
    const written = async (): Promise<number> => {
      if (program.ended()) throw new Error(`the program ended: ${program.output()}`)
      const end = await driver.call('offsetAt', { topic: OUTPUT, partition: 0, at: 'latest' }).catch(() => null)
      return end?.offset ?? -1
    }
    const end = Date.now() + LIMIT_MS
    for (let kills = 0; kills < KILLS;) {
      if (Date.now() > end) {
        throw new Error(`the output has ${await written()} records: ${program.output().slice(-3000)}`)
      }
      const offset = await written()
      if (offset > (total * (kills + 1)) / (KILLS + 2)) {
        await target.crash()
        kills++
        console.log(`${target.name}: killed after ${offset} of ${total} words`)
      } else {
        await sleep(50)
      }
    }
    const consume = { topic: OUTPUT, partition: 0, isolation: 'read_committed' } as const
    const limitMs = end - Date.now()
    const { records: counts } = await driver.call(
      'consume',
      { ...consume, from: { at: 'start' }, count: total, timeoutMs: limitMs },
      limitMs + 10_000,
    )
    const found = new Map<string, number>()
    for (const { key, value } of counts) {
      const before = found.get(key!) ?? 0
      assert.equal(Number(value), before + 1, `the count of "${key}" went from ${before} to ${value}`)
      found.set(key!, before + 1)
    }
    assert.deepEqual(found, expected)
    const from = { at: 'offset', offset: counts.at(-1)!.offset + 1 } as const
    const more = await driver.call('consume', { ...consume, from, count: 1, timeoutMs: 3_000 })
    assert.deepEqual(more.records, [], 'a word was counted twice')
  } finally {
    await application.stop()
  }
}

describe.each(['classic', 'streams'])('protocol %s', (protocol) => {
  test.for(['Apache Kafka', 'Ottla'])('%s counts each word once', async (server, { onTestFinished }) => {
    const target = await (server === 'Ottla' ? freshDev() : freshKafka())
    const driver = clients.find((client) => client.name === 'java-4.4.0')!.start(target.bootstrap)
    onTestFinished(async () => {
      await driver.kill()
      await target.kill()
    })
    await countWords(target, driver, protocol)
  })
})
