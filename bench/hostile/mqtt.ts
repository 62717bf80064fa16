/** Packets for the gateway's port for MQTT. */
import type { SimRandom } from '@ottla/io-sim'
import { type Input, sizeUpTo, TOPICS } from './input.ts'
import { sendAll } from './sockets.ts'

const [CONNECT, PUBLISH, SUBSCRIBE, PING] = [0x10, 0x32, 0x82, 0xc0]
const USER_PROPERTY = 0x26
const MAX_BYTES = 250_000

const bytes = (...parts: readonly (Buffer | number)[]): Buffer =>
  Buffer.concat(parts.map((one) => (typeof one === 'number' ? Buffer.of(one) : one)))
const varint = (value: number): Buffer =>
  value < 128 ? bytes(value) : bytes((value & 0x7f) | 0x80, varint(value >> 7))
const sized = (body: Buffer): Buffer => bytes(varint(body.length), body)
const text = (value: string): Buffer => bytes(value.length >> 8, value.length & 0xff, Buffer.from(value))
const packet = (type: number, ...parts: readonly (Buffer | number)[]): Buffer => bytes(type, sized(bytes(...parts)))
/** As many copies as fit into `size`, and at least one. */
const repeated = (one: Buffer, size: number): Buffer =>
  Buffer.alloc(Math.max(1, Math.floor(size / one.length)) * one.length, one)

export function mqttPackets(random: SimRandom): Input {
  const topic = random.pick([...Object.keys(TOPICS), 'missing'])
  const [size, count] = [sizeUpTo(random, MAX_BYTES), sizeUpTo(random, 100)]
  const noise = random.bytes(size)
  const publish = (properties: Buffer, payload: Buffer = bytes(), name: string = topic): Buffer =>
    packet(PUBLISH, text(name), 0, 1, sized(properties), payload)
  const [what, packetsOf] = random.pick<readonly [string, () => Buffer]>([
    ['a payload', () => publish(bytes(), noise)],
    ['empty messages', () => repeated(publish(bytes()), size)],
    ['pings', () => repeated(packet(PING), size)],
    ['user properties', () => publish(repeated(bytes(USER_PROPERTY, text('a'), text('')), size))],
    ['random properties', () => publish(noise)],
    ['levels', () => publish(bytes(), bytes(), topic + '/'.repeat(Math.min(size, 65_000)))],
    ['filters', () => packet(SUBSCRIBE, 0, 1, 0, repeated(bytes(text('#'), 0), size))],
    ['half a packet', () => publish(bytes(), noise).subarray(0, -1)],
    ['random bytes', () => noise],
  ])
  return {
    way: 'gateway: MQTT',
    description: `${count} devices with ${size} bytes of ${what} for ${topic}`,
    send: async ({ mqtt }) => {
      const all = bytes(packet(CONNECT, text('MQTT'), 5, 2, 0, 0, 0, text('')), packetsOf())
      await Promise.all(Array.from({ length: count }, () => sendAll(mqtt, all)))
    },
  }
}
