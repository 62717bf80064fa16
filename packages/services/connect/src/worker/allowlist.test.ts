import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { serviceContext } from '@ottla/service-kit'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { Props } from '../config/read.ts'
import { Connectors } from '../http/connectors.ts'
import { Plugins } from './plugins.ts'
import { Worker } from './worker.ts'

const WAIT = { timeout: 20_000, interval: 20 }
const STRINGS = { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' }

async function start(props: Props): Promise<{
  connectors: Connectors
  /** Writes the connector into the topic, past the check of the REST API, and waits until it has failed. */
  expectFailure: (config: Props, reason: string) => Promise<void>
}> {
  const broker = await startKafka()
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  const worker = await Worker.start({
    ...serviceContext(kafka),
    props: { 'offset.storage.partitions': '1', 'status.storage.partitions': '1', ...props },
    plugins: new Plugins(),
    address: 'here:8083',
    hasAuthentication: true,
  })
  onTestFinished(async () => {
    await worker.close()
    await kafka.close()
    await broker.stop()
  })
  await kafka.producer().send('lines', { value: 'x' })
  const connectors = new Connectors(worker)
  let count = 0
  const expectFailure = async (config: Props, reason: string): Promise<void> => {
    const name = `c${count++}`
    await worker.configs.write({ type: 'connector', connector: name, config: { ...config, name } })
    await vi.waitFor(() => expect(JSON.stringify(connectors.status(name))).toMatch(RegExp(`FAILED.*${reason}`)), WAIT)
  }
  return { connectors, expectFailure }
}

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

it('S50: with authentication, connectors use only the allowed files', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'reach-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const [data, secret] = [join(dir, 'data'), join(dir, 'data-secret')]
  mkdirSync(data)
  writeFileSync(secret, 'password\n')
  // On Windows, only administrators can create symbolic links to files.
  const links = process.platform === 'win32' ? {} : { [`${data}/link`]: secret, [`${data}/dangling`]: `${dir}/missing` }
  for (const [link, target] of Object.entries<string>(links)) symlinkSync(target, link)
  const { connectors, expectFailure } = await start({ 'ottla.connector.allowed.paths': data })
  const source = { 'connector.class': 'FileStreamSource', topic: 'stolen' }
  const sink = { 'connector.class': 'FileStreamSink', topics: 'lines', ...STRINGS }
  for (const file of [secret, `${data}/../data-secret`, ...Object.keys(links)]) {
    for (const config of [source, sink]) {
      await expect(connectors.put('a', { ...config, file }, null, true)).rejects.toThrow('allowed.paths')
    }
  }
  await expectFailure({ ...source, file: secret }, 'allowed.paths')
  for (const url of [`sqlite:${dir}/a.db`, `sqlite:file:${dir}/a.db`, `postgresql://db/a?sslkey=${secret}`]) {
    const config = { 'connector.class': 'JdbcSink', topics: 'lines', 'connection.url': `jdbc:${url}` }
    await expectFailure(config, 'allowed.paths')
  }
  await connectors.put('good', { ...sink, file: join(data, 'out') }, null, true)
  await vi.waitFor(() => expect(readFileSync(join(data, 'out'), 'utf8')).toBe('x\n'), WAIT)
})

it('S50: with authentication, connectors reach only the allowed addresses', async () => {
  const seen: string[] = []
  const inner = await serve((_, response) => response.end(String(seen.push('inner'))))
  const allowed = await serve(({ url }, response) => {
    if (url === '/away') response.writeHead(307, { location: `http://${inner}/` }).end()
    else response.end(String(seen.push('allowed')))
  })
  const { connectors, expectFailure } = await start({ 'ottla.connector.allowed.addresses': `${allowed},*.example.com` })
  const sink = { 'connector.class': 'HttpSink', topics: 'lines', ...STRINGS }
  const avro = { 'value.converter': 'io.confluent.connect.avro.AvroConverter' }
  const users = { 'connector.class': 'DatagenConnector', quickstart: 'users', 'kafka.topic': 'users', ...avro }
  const configs = [
    ...[`http://${inner}`, `https://${inner}`].map((url) => ({ ...sink, 'http.url': url })),
    ...[inner, `${allowed}/away`].map((to) => ({
      'connector.class': 'HttpSource',
      topic: 'a',
      'http.url': `http://${to}`,
    })),
    ...[`postgresql://${inner}/a`, `mysql://${inner}/a`].map((url) => ({
      'connector.class': 'JdbcSink',
      topics: 'lines',
      'connection.url': `jdbc:${url}`,
    })),
    { ...users, 'value.converter.schema.registry.url': `http://${inner}` },
  ]
  await Promise.all(configs.map((config) => expectFailure(config, `may not reach ${inner}`)))
  await expectFailure({ ...sink, 'http.url': `http://${allowed}/away` }, 'does not follow redirects')
  await connectors.put('good', { ...sink, 'http.url': `http://${allowed}` }, null, true)
  await vi.waitFor(() => expect(seen).toEqual(['allowed']), WAIT)
})
