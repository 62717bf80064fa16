import { type AddressInfo, createServer } from 'node:net'
import { KafkaError, type Producer } from '@ottla/client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startConnect, WAIT } from '../../connect.test-support.ts'

const COUNT = 1500
const SOURCE = {
  'connector.class': 'MqttSource',
  'mqtt.topics': 't',
  'mqtt.qos': '1',
  'value.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter',
}

/** An MQTT broker with an old session: it sends its messages at once. `received` is all that follows CONNECT. */
async function startBroker(): Promise<{ uri: string; acks: () => number[]; closed: Promise<unknown> }> {
  const received: Buffer[] = []
  const server = createServer()
  const closed = new Promise((resolve) =>
    server.on('connection', (socket) => {
      socket.on('close', resolve).on('error', resolve)
      socket.once('data', () => {
        socket.on('data', (bytes: Buffer) => received.push(bytes)).write(Buffer.of(0x20, 2, 1, 0))
        for (let id = 1; id <= COUNT; id++) socket.write(Buffer.of(0x32, 6, 0, 1, 0x74, id >> 8, id, 0x78))
      })
    }),
  )
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const acks = (): number[] => {
    const [all, ids] = [Buffer.concat(received), [] as number[]]
    for (let at = 0; at + 3 < all.length; at += 2 + all[at + 1]!) {
      if (all[at] === 0x40) ids.push(all.readUInt16BE(at + 2))
    }
    return ids
  }
  return { uri: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`, acks, closed }
}

it('acknowledges each message once, in order', async () => {
  const [{ ask }, { uri, acks }] = await Promise.all([startConnect(), startBroker()])
  await ask('PUT', '/connectors/in/config', { ...SOURCE, 'mqtt.server.uri': uri })
  await vi.waitFor(() => expect(acks()).toEqual(Array.from({ length: COUNT }, (_, at) => at + 1)), WAIT)
})

it('acknowledges nothing that Kafka has not stored, even if errors are tolerated', async () => {
  const [{ ask, kafka }, { uri, acks, closed }] = await Promise.all([startConnect(), startBroker()])
  const producer = Object.getPrototypeOf(kafka.producer()) as Producer
  const sendBatch = Reflect.get(producer, 'sendBatch') as (...args: unknown[]) => Promise<never>
  const spy = vi.spyOn(producer, 'sendBatch').mockImplementation(function (this: Producer, ...args) {
    const isRefused = (args[0] as unknown) === 'mqtt'
    return isRefused
      ? Promise.reject(new KafkaError('NOT_ENOUGH_REPLICAS', 'no replicas'))
      : sendBatch.apply(this, args)
  })
  onTestFinished(() => spy.mockRestore())
  const refused = { 'errors.tolerance': 'all' }
  await ask('PUT', '/connectors/in/config', { ...SOURCE, 'mqtt.server.uri': uri, ...refused })
  await closed
  await vi.waitFor(
    async () => expect(JSON.stringify(await ask('GET', '/connectors/in/status'))).toContain('FAILED'),
    WAIT,
  )
  expect(acks()).toEqual([])
})

it('refuses QoS 2', async () => {
  const { ask } = await startConnect()
  const answer = await ask('PUT', '/connectors/in/config', { ...SOURCE, 'mqtt.server.uri': 'tcp://a', 'mqtt.qos': '2' })
  expect(JSON.stringify(answer)).toContain('Use QoS 1, which also receives QoS 2 messages.')
})
