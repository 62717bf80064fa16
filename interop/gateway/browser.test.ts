// Chromium follows a topic through a load balancer, with its own EventSource and with `ottla/web` in a worker. The
// gateway behind it is killed in mid-stream.

import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { build } from 'esbuild'
import { Gateway } from 'ottla/web'
import { expect, onTestFinished, test } from 'vitest'
import { showPage } from '../../examples/live-page/page.ts'
import { currentBundle } from '../../tools/command.mjs'
import { launchBrowser, type Page } from '../console/browser.ts'
import { type Child, killChild, startChild, stopChild, until } from '../harness/process.ts'

const RECORDS = 3000
const SECURED = {
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="secret";',
}
const LOGIN = { username: 'shop', password: 'secret' }
const WORKER = `
  import { Gateway } from 'ottla/web'
  onmessage = async ({ data }) => {
    const events = new Gateway(data).topic('orders').events({ onOpen: () => postMessage(null) })
    for await (const { value } of events) postMessage(value)
  }`
const WAIT = { timeout: 60_000 }

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function startGateway(args: readonly string[]): Promise<{ readonly child: Child; readonly port: number }> {
  const command = [join(await currentBundle(), 'command.js'), 'gateway', '--port', '0', ...args]
  const child = startChild(process.execPath, command, { OTTLA_GATEWAY_SECRET: 'x'.repeat(32) })
  onTestFinished(async () => {
    await stopChild(child)
  })
  const port = await until(
    'the gateway',
    60_000,
    () => /http:.*:(\d+)/.exec(child.output())?.[1],
    () => child.output(),
  )
  return { child, port: Number(port) }
}

async function open(url: string): Promise<Page> {
  const browser = await launchBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.newPage({})
  await page.goto(url)
  return page
}

test('a page gets each record once, in order, although its gateways are killed', async () => {
  const cluster = await startKafka({ brokers: 3, topics: [{ name: 'orders', partitions: 3 }], config: SECURED })
  onTestFinished(() => cluster.stop())
  const stdin = { contents: WORKER, resolveDir: import.meta.dirname }
  const { outputFiles } = await build({ stdin, bundle: true, write: false })
  const site = await listen(
    createHttpServer(({ url }, response) => {
      response.setHeader('content-type', url === '/worker.js' ? 'text/javascript' : 'text/html')
      response.end(url === '/worker.js' ? outputFiles[0]!.text : '<title>Shop</title>')
    }),
  )
  const sasl = [
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=PLAIN',
    'sasl.username=shop',
    'sasl.password=secret',
  ]
  const args = ['-b', cluster.bootstrapServers, '--allow-origin', site, ...sasl.flatMap((one) => ['-X', one])]
  const gateways = [await startGateway(args), await startGateway(args), await startGateway(args)]
  const url = await listen(
    createServer((client) => {
      const server = connect(gateways[0]!.port, '127.0.0.1')
      client.pipe(server).pipe(client)
      for (const one of [client, server]) one.on('error', () => [client.destroy(), server.destroy()])
    }),
  )
  const { token } = await new Gateway({ url, ...LOGIN }).createToken({ read: ['orders'] })
  const page = await open(site)
  await page.evaluate(`
    var seen = { native: [], web: [] }, opened = 0
    const source = new EventSource('${url}/topics/orders/events?token=${token}')
    source.onopen = () => opened++
    source.onmessage = ({ data }) => seen.native.push(JSON.parse(data).value)
    const worker = new Worker('/worker.js')
    worker.onmessage = ({ data }) => (data === null ? opened++ : seen.web.push(data))
    worker.postMessage(${JSON.stringify({ url, token })})`)
  await expect.poll(() => page.evaluate('opened'), WAIT).toBe(2)

  await using kafka = new Kafka({ brokers: cluster.brokers, sasl: { mechanism: 'plain', ...LOGIN }, logger: 'error' })
  const producer = kafka.producer()
  const send = async (from: number, to: number): Promise<void> => {
    for (let n = from; n < to; n++) await producer.send('orders', { partition: n % 3, value: `${n}` })
  }
  const fewest = (): Promise<number> => page.evaluate('Math.min(seen.native.length, seen.web.length)')
  // The first one dies before any event, so only the id at the start of the stream leads to these records.
  await killChild(gateways.shift()!.child)
  await send(0, 100)
  await expect.poll(fewest, WAIT).toBe(100)
  await send(100, RECORDS / 3)
  await Promise.all([send(RECORDS / 3, RECORDS), killChild(gateways.shift()!.child)])
  await expect.poll(fewest, WAIT).toBeGreaterThanOrEqual(RECORDS)
  const byPartition = (values: readonly number[]): unknown => Object.groupBy(values, (n) => n % 3)
  for (const values of Object.values(await page.evaluate<Record<string, number[]>>('seen'))) {
    expect(byPartition(values)).toEqual(byPartition(Array.from({ length: RECORDS }, (_, n) => n)))
  }

  await page.goto(site.replace('127.0.0.1', 'localhost'))
  const read = `fetch('${url}/topics/orders/partitions/0/records?token=${token}').then(() => 'read', () => 'refused')`
  expect(await page.evaluate(read)).toBe('refused')
})

test('the page of the examples follows a topic through the gateway of `ottla dev`', async () => {
  const [site, command] = ['https://shop.example', join(await currentBundle(), 'command.js')]
  const ports = ['--kafka-port', '0', '--http-port', '0']
  const dev = startChild(process.execPath, [command, 'dev', '--memory', '--json', ...ports, '--allow-origin', site])
  onTestFinished(async () => {
    await stopChild(dev)
  })
  const line = await until(
    'ottla dev',
    60_000,
    () => /^.*"gateway":.*$/m.exec(dev.output())?.[0],
    () => dev.output(),
  )
  const { gateway: url } = JSON.parse(line) as { gateway: string }
  const sales = new Gateway({ url }).topic('sales')
  await sales.send({ key: 'Asia', value: { total: 5, orders: 1 } })
  const rowFile = new URL('../../examples/sales/row.ts', import.meta.url)
  const server = await showPage({ title: 'Sales', topic: 'sales', rowFile }, url, 0)
  onTestFinished(() => void server.close())
  if (!server.listening) await once(server, 'listening')
  const page = await open(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  await page.getByText('€ 5 from 1 orders').waitFor()
  await sales.send({ key: 'Asia', value: { total: 12, orders: 2 } })
  await page.getByText('€ 12 from 2 orders').waitFor()
  const allowed = await fetch(`${url}/topics`, { headers: { origin: site } })
  expect(allowed.headers.get('access-control-allow-origin')).toBe(site)
  // The parent process must pass a token on to the gateway.
  const { token } = await new Gateway({ url }).createToken({ read: ['sales'] })
  await expect(new Gateway({ url, token }).topic('sales').send({ value: 1 })).rejects.toMatchObject({ status: 403 })
})
