// Starts the four examples of streams as their READMEs say. Each must write results to the topic of its page, and
// end after ctrl-c.

import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { afterAll, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { rootDir } from '../harness/cache.ts'
import { sleep, startChild } from '../harness/process.ts'

const LIMIT_MS = 240_000

const server = await startKafka({ topics: [{ name: 'card-payments', partitions: 3 }] })
const kafka = new Kafka({ brokers: server.brokers })
// The random payments of the example need half a minute until a card is suspicious.
await kafka.producer().sendBatch(
  'card-payments',
  ['France', 'Japan'].map((country) => ({ key: 'stolen', value: JSON.stringify({ country, amount: 1 }) })),
)

afterAll(async () => {
  await kafka.close()
  await server.stop()
})

test.concurrent.for(['sales', 'fraud', 'sensors', 'recommendations'])('%s', async (name, { expect }) => {
  const port = await freePort()
  const main = join(rootDir, 'examples', name, 'main.ts')
  const child = startChild(process.execPath, [main, '--brokers', server.bootstrapServers, '--port', String(port)])
  const hasResults = async (): Promise<boolean> => {
    const script = await fetch(`http://127.0.0.1:${port}/page.js`).then(
      (response) => response.text(),
      () => '',
    )
    const topic = /^var topic\d* = "([^"]+)"/m.exec(script)?.[1]
    return topic !== undefined && (await kafka.admin().offsets.list(topic, 'end')).some(({ offset }) => offset > 0)
  }
  for (const end = Date.now() + LIMIT_MS; !(await hasResults()); await sleep(200)) {
    if (child.ended() || Date.now() > end) {
      child.process.kill('SIGKILL')
      throw new Error(`the topic of the page has no results: ${child.output()}`)
    }
  }
  child.process.kill('SIGINT')
  const status = await child.exited
  expect(status, child.output()).toBe(0)
})
