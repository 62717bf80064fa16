import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { SinkConnector, SinkTask } from '../../connector.ts'
import { mqttSink } from './sink.ts'

/** The position of the protocol version in a short CONNECT packet. */
const VERSION_OFFSET = 8

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

function open(uri: string): Promise<SinkTask> {
  const stopped = new AbortController()
  const config = readConfig(mqttSink.config, { 'mqtt.server.uri': uri })
  const context = { config, name: 'out', signal: stopped.signal, reportRetry: () => {} }
  const task = Promise.resolve((mqttSink as SinkConnector).open(context as never))
  onTestFinished(async () => {
    stopped.abort()
    await (await task).close?.()
  })
  return task
}

it('connects to the path of a WebSocket address', async () => {
  const server = createHttpServer()
  void open(`ws://${await listen(server)}/mqtt?token=a`)
  const [request, socket] = (await once(server, 'upgrade')) as [{ url: string }, { destroy(): void }]
  socket.destroy()
  expect(request.url).toBe('/mqtt?token=a')
})

it.each([
  ['a return code', Buffer.of(0x20, 2, 0, 1)],
  ['closing the connection', Buffer.of()],
])('falls back to MQTT 3.1.1 if the broker refuses version 5 by %s', async (_, refusal) => {
  const versions: number[] = []
  const server = createServer((socket) => {
    socket
      .on('error', () => {})
      .once('data', (packet: Buffer) => {
        versions.push(packet[VERSION_OFFSET]!)
        if (packet[VERSION_OFFSET] === 5) socket.end(refusal)
        else socket.write(Buffer.of(0x20, 2, 0, 0))
      })
  })
  await open(`tcp://${await listen(server)}`)
  expect(versions).toEqual([5, 4])
})
