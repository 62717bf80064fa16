import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { startKafka } from '@ottla/testing'
import { afterEach, expect, it } from 'vitest'
import { Ottla, removeScratch } from '../child.test-support.ts'
import { run } from '../commands.test-support.ts'

afterEach(removeScratch)

interface Message {
  readonly kind: string
  readonly text: string
  readonly isOver: boolean
}

it('ottla watch reports a broker failure and recovery, and retries the webhook', async () => {
  await using server = await startKafka({ brokers: 3 })
  const received: Message[] = []
  let requests = 0
  const chat = createServer((request, response) => {
    void text(request).then((body) => {
      response.statusCode = requests++ === 0 ? 500 : 200
      if (response.statusCode === 200) received.push(JSON.parse(body) as Message)
      response.end()
    })
  }).listen(0, '127.0.0.1')
  await once(chat, 'listening')
  const webhook = `http://127.0.0.1:${(chat.address() as AddressInfo).port}/secret`
  const args = ['-b', server.bootstrapServers, '--webhook', webhook, '--after', '0s', '--every', '100ms']
  const watching = new Ottla(['watch', ...args])
  await server.broker(3).kill()
  await watching.says('Problem: Broker 3 is down.')
  await server.broker(3).start()
  await watching.says('Resolved after')
  const ofBroker = (): boolean[] => received.filter(({ kind }) => kind === 'broker').map(({ isOver }) => isOver)
  await expect.poll(ofBroker, { timeout: 50_000 }).toEqual([false, true])
  watching.child.kill('SIGINT')
  const { code, err } = await watching.ended
  if (process.platform !== 'win32') expect(code).toBe(0)
  expect(err).toContain('webhook delivery failed')
  expect(err).not.toContain('secret')
  chat.close()
})

it('reports a failed connector, and a worker that is unhealthy or down', async () => {
  await using server = await startKafka()
  const connector = { state: 'FAILED', worker_id: 'here:8083', trace: 'Error: no such table' }
  const statuses = { shop: { status: { name: 'shop', connector, tasks: [], type: 'sink' } } }
  const worker = createServer(({ url }, response) => {
    response.statusCode = url === '/health' ? 503 : 200
    response.end(JSON.stringify(url === '/health' ? { message: 'it cannot join its group' } : statuses))
  }).listen(0, '127.0.0.1')
  await once(worker, 'listening')
  const url = `http://127.0.0.1:${(worker.address() as AddressInfo).port}`
  const args = ['-b', server.bootstrapServers, '--connect', url, '--after', '0s', '--every', '100ms']
  const watching = new Ottla(['watch', ...args])
  await watching.says('Problem: Connector shop has failed: no such table')
  await watching.says('Problem: Kafka Connect is unhealthy: it cannot join its group')
  worker.close()
  await expect.poll(() => watching.err).toContain('not checked: the connectors (no Kafka Connect worker')
  watching.child.kill('SIGINT')
  expect((await watching.ended).out).not.toContain('Resolved')
  const later = new Ottla(['watch', ...args])
  await later.says(`Problem: Kafka Connect is down: no Kafka Connect worker is responding at ${url}`)
  later.child.kill('SIGINT')
  await later.ended
})

// On Windows, `kill` terminates a process instead of delivering SIGINT.
it.skipIf(process.platform === 'win32')('exits on Ctrl-C without waiting for the next poll', async () => {
  await using server = await startKafka()
  const watching = new Ottla(['watch', '-b', server.bootstrapServers, '--every', '1h'])
  await expect.poll(() => watching.err, { timeout: 50_000 }).toContain('Ctrl-C ends')
  watching.child.kill('SIGINT')
  expect((await watching.ended).code).toBe(0)
})

it('rejects an invalid webhook URL', async () => {
  expect(await run('watch', '--webhook', 'slack')).toMatchObject({
    code: 2,
    err: 'ottla: "slack" is not a valid URL for --webhook. It must begin with https://\n',
  })
})
