import { appendFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { listenerOf } from '@ottla/http'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { connectApp } from './http/app.ts'
import { Plugins } from './worker/plugins.ts'
import { Worker } from './worker/worker.ts'

const SETTINGS = {
  'offset.flush.interval.ms': '100',
  'offset.storage.partitions': '2',
  'status.storage.partitions': '1',
}

interface Connect {
  readonly kafka: Kafka
  /** Returns the status and the JSON of the response. */
  readonly ask: (method: string, path: string, body?: object) => Promise<[number, unknown]>
  readonly dir: string
  /** Stops the worker and starts a new one. */
  readonly restart: () => Promise<void>
}

async function startConnect(): Promise<Connect> {
  const broker = await startKafka()
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  const dir = await mkdtemp(join(tmpdir(), 'connect-'))
  const start = (): Promise<Worker> =>
    Worker.start({ kafka, props: SETTINGS, plugins: new Plugins(), address: 'here:8083' })
  let worker = await start()
  const server = createServer((request, response) => listenerOf(connectApp(worker))(request, response))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  onTestFinished(async () => {
    server.close()
    await worker.close()
    await kafka.close()
    await broker.stop()
    await rm(dir, { recursive: true })
  })
  return {
    kafka,
    dir,
    ask: async (method, path, body) => {
      const sent =
        body === undefined ? {} : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }
      const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, ...sent })
      const text = await response.text()
      return [response.status, text === '' ? null : (JSON.parse(text) as unknown)]
    },
    restart: async () => {
      await worker.close()
      worker = await start()
    },
  }
}

const WAIT = { timeout: 30_000, interval: 20 }

it('brings the lines of a file through a topic into another file, also after a restart', async () => {
  const { ask, dir, restart } = await startConnect()
  const [from, to] = [join(dir, 'from.txt'), join(dir, 'to.txt')]
  await writeFile(from, 'one\ntwo\n')
  const source = { 'connector.class': 'FileStreamSource', file: from, topic: 'lines' }
  expect(await ask('POST', '/connectors', { name: 'in', config: source })).toEqual([
    201,
    { name: 'in', config: { ...source, name: 'in' }, tasks: [], type: 'source' },
  ])
  const sink = { 'connector.class': 'FileStreamSink', file: to, topics: 'lines' }
  expect((await ask('PUT', '/connectors/out/config', sink))[0]).toBe(201)
  await vi.waitFor(async () => expect(await readFile(to, 'utf8')).toBe('one\ntwo\n'), WAIT)
  const running = { state: 'RUNNING', worker_id: 'here:8083', version: '1.0.0' }
  expect(await ask('GET', '/connectors/in/status')).toEqual([
    200,
    {
      name: 'in',
      connector: running,
      tasks: [{ id: 0, ...running }],
      type: 'source',
    },
  ])
  await restart()
  await appendFile(from, 'three\n')
  await vi.waitFor(async () => expect(await readFile(to, 'utf8')).toBe('one\ntwo\nthree\n'), WAIT)
  await vi.waitFor(async () => {
    const offsets = [{ partition: { filename: from }, offset: { position: 14 } }]
    expect(await ask('GET', '/connectors/in/offsets')).toEqual([200, { offsets }])
  }, WAIT)
})

it.runIf(process.platform === 'linux')('fails only the task if the disk of a file is full', async () => {
  const { ask, kafka } = await startConnect()
  await kafka.producer().send('lines', { value: 'x' })
  const converter = { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' }
  const sink = { 'connector.class': 'FileStreamSink', file: '/dev/full', topics: 'lines', ...converter }
  await ask('PUT', '/connectors/out/config', sink)
  const failed = { tasks: [{ state: 'FAILED', trace: expect.stringContaining('ENOSPC') as string }] }
  await vi.waitFor(async () => expect(await ask('GET', '/connectors/out/status')).toMatchObject([200, failed]), WAIT)
})
