/** The memory of a gateway with many listeners, and its rate of produce requests. Linux only. */
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { type Child, sleep, startChild, stopChild, until } from '../interop/harness/process.ts'
import { spread, writeSection } from './report.ts'
import { ottlaCommand, startServer } from './servers.ts'
import { memoryMegabytes } from './usage.ts'

const LISTENERS = 10_000
const OPENED_AT_ONCE = 100
const EVENTS = 20
const SENDERS = 64
const [WARM_UP_MS, MEASURE_MS] = [4000, 5000]
const BODY = JSON.stringify({ records: [{ key: 'a', value: { text: 'x'.repeat(100) } }] })
const POST = `POST /topics/written HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/vnd.kafka.json.v2+json\r\nContent-Length: ${BODY.length}\r\n\r\n${BODY}`
const BARE_SERVER = `
  const server = require('node:http').createServer((request, response) => request.resume().on('end', () => response.end('{}')))
  server.listen(0, '127.0.0.1', () => console.log('http://127.0.0.1:' + server.address().port))`

/** Writes the section about the gateway into the page `out`. */
export async function gateway(work: string, pairs: number, out: string): Promise<void> {
  const dir = join(work, 'gateway')
  const broker = await startServer('ottla', dir, false)
  const runs: { megabytes: number; own: number; bare: number }[] = []
  try {
    await using kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
    await kafka.admin().topics.create(['followed', 'written'])
    const command = [process.execPath, ...ottlaCommand(), 'gateway', '-b', broker.bootstrap, '--port', '0']
    for (let pair = 0; pair < pairs; pair++) {
      runs.push({
        megabytes: await withServer(command, (port, child) => listeners(port, child, kafka)),
        own: await withServer(command, rate),
        bare: await withServer([process.execPath, '-e', BARE_SERVER], rate),
      })
    }
  } finally {
    await broker.stop()
    rmSync(dir, { recursive: true, force: true })
  }
  writeSection(out, '## Gateway', [
    `Written by \`npm run bench:features\`; do not edit. \`ottla gateway\` without a login, in ${pairs} runs. The broker and the load are on the same machine.`,
    '',
    `- Memory in MB with 10,000 listeners that have each received ${EVENTS} events (goal: at most 300): ${spread(runs.map((one) => one.megabytes))}`,
    `- Produce requests a second, with one record each, on ${SENDERS} connections: ${spread(runs.map((one) => one.own))}`,
    `- The same rate as a percentage of a bare Node server (goal: 60): ${spread(runs.map((one) => (100 * one.own) / one.bare))}`,
  ])
}

async function withServer<T>(
  [program, ...args]: string[],
  use: (port: number, child: Child) => Promise<T>,
): Promise<T> {
  const child = startChild(program!, args)
  try {
    const port = await until(
      'the server',
      60_000,
      () => /http:.*:(\d+)/.exec(child.output())?.[1],
      () => child.output(),
    )
    return await use(Number(port), child)
  } finally {
    await stopChild(child)
  }
}

async function listeners(port: number, child: Child, kafka: Kafka): Promise<number> {
  const sockets: Socket[] = []
  let complete = 0
  const open = async (): Promise<void> => {
    const socket = connect(port, '127.0.0.1').setEncoding('latin1')
    sockets.push(socket)
    socket.write('GET /topics/followed/events HTTP/1.1\r\nHost: localhost\r\n\r\n')
    const [head] = (await once(socket, 'data')) as [string]
    if (!head.startsWith('HTTP/1.1 200')) throw new Error(head)
    socket.on('data', (text: string) => (complete += text.includes('"key":"last"') ? 1 : 0))
  }
  try {
    while (sockets.length < LISTENERS) await Promise.all(Array.from({ length: OPENED_AT_ONCE }, open))
    await using producer = kafka.producer()
    for (let left = EVENTS; left > 0; left--) {
      await producer.send('followed', { key: left === 1 ? 'last' : 'a', value: BODY })
      await sleep(250)
    }
    await until('all events', 60_000, () => complete === LISTENERS || undefined)
    return memoryMegabytes(child.process.pid!)
  } finally {
    for (const socket of sockets) socket.destroy()
  }
}

/** Each connection sends its next request when it has the response. A response fits into one packet. */
async function rate(port: number): Promise<number> {
  let [answered, refusal] = [0, '']
  const sockets = Array.from({ length: SENDERS }, () => {
    const socket = connect(port, '127.0.0.1').setEncoding('latin1')
    socket.write(POST)
    return socket.on('data', (text: string) => {
      if (text.startsWith('HTTP/1.1 200')) answered++
      else refusal = text
      socket.write(POST)
    })
  })
  await sleep(WARM_UP_MS)
  const [before, beganMs] = [answered, performance.now()]
  await sleep(MEASURE_MS)
  const perSecond = (1000 * (answered - before)) / (performance.now() - beganMs)
  for (const socket of sockets) socket.destroy()
  if (refusal !== '') throw new Error(refusal)
  return perSecond
}
