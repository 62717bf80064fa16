import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { Ottla } from '../child.test-support.ts'

// On Windows, `kill` terminates a process instead of delivering SIGINT.
it.skipIf(process.platform === 'win32')('leaves its group, also if Ctrl-C sends two signals', async () => {
  await using server = await startKafka({ topics: ['orders'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.producer().send('orders', { value: 'tea' })
  const reading = new Ottla(['consume', 'orders', '-g', 'shop', '-b', server.bootstrapServers])
  await reading.says('tea')
  // npx passes the signal on to a process that already has it from the terminal.
  reading.child.kill('SIGINT')
  await new Promise((resolve) => setTimeout(resolve, 2))
  reading.child.kill('SIGINT')
  expect(await reading.ended).toMatchObject({ code: 0 })
  expect(await kafka.admin().groups.describe('shop')).toMatchObject([{ members: [] }])
})
