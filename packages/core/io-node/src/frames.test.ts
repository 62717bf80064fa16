import { once } from 'node:events'
import { connect } from 'node:net'
import { BufferPool, MetricRegistry, type Network, silentLogger } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import {
  type ConnectionHandler,
  DEFAULT_CONNECTION_LIMITS,
  ReadBuffer,
  type RequestFrame,
  ServerListener,
} from '@ottla/net'
import { afterEach, describe, expect, it } from 'vitest'
import { NodeClock } from './clock.ts'
import { NodeNetwork } from './network.ts'
import { NodeTransport } from './transport.ts'

/** Not a Kafka API. A client of another test may still be reconnecting to the port that this listener was assigned. */
const API_KEY = 30_000
const API_VERSIONS_REQUEST = Buffer.from('0000000a0012000000000001ffff', 'hex')

/** Responds to each request, sometimes after a delay. Records the requests whose body does not match their id. */
class CheckingHandler implements ConnectionHandler<null> {
  readonly corrupted: string[] = []
  readonly direct = new Set<boolean>()
  readonly #clock: NodeClock
  readonly #random: SimRandom

  constructor(clock: NodeClock, random: SimRandom) {
    this.#clock = clock
    this.#random = random
  }

  open(): null {
    return null
  }

  policy(apiKey: number) {
    if (apiKey !== API_KEY) return null
    return { maxBytes: 10_000_000, pipelined: true, borrow: true, trusted: this.#random.chance(0.5) }
  }

  handle(request: RequestFrame<null>): void {
    this.direct.add((request.connection.transport as NodeTransport).direct)
    this.#check(request)
    // On a busy machine, a slow handler mutes its connection in the same way.
    if (this.#random.chance(0.2)) request.connection.mute(1 + this.#random.below(3))
    if (this.#random.chance(0.5)) {
      this.#respond(request)
      return
    }
    request.own()
    request.allowNext()
    this.#clock.schedule(this.#random.below(5), () => {
      this.#check(request)
      this.#respond(request)
    })
  }

  closed(): void {}

  #check({ bytes, correlationId }: RequestFrame<null>): void {
    const body = bytes.subarray(8)
    const expected = Buffer.alloc(body.length, correlationId & 0xff)
    if (body.equals(expected)) return
    const position = body.findIndex((byte, index) => byte !== expected[index])
    const actual = body.toString('hex', position, position + 32)
    this.corrupted.push(`request ${correlationId}, byte ${position} of ${body.length}: ${actual}`)
  }

  #respond(request: RequestFrame<null>): void {
    const response = Buffer.alloc(8)
    response.writeInt32BE(4, 0)
    response.writeInt32BE(request.correlationId, 4)
    request.respond([response])
  }
}

/** Sends `count` requests in pieces of random size. Resolves to the ids of the responses. */
async function talk(
  network: Network,
  port: number,
  first: number,
  count: number,
  random: SimRandom,
): Promise<number[]> {
  const transport = await network.connect({ host: '127.0.0.1', port })
  const frames: Buffer[] = []
  for (let id = first; id < first + count; id++) {
    const body = random.below(random.pick([10, 1000, 100_000, 500_000]))
    const frame = Buffer.alloc(12 + body, id & 0xff)
    frame.writeInt32BE(8 + body, 0)
    frame.writeInt16BE(API_KEY, 4)
    frame.writeInt32BE(id, 8)
    frames.push(frame)
  }
  const stream = Buffer.concat(frames)
  const received: Buffer[] = []
  const target = Buffer.alloc(1000)
  return await new Promise((resolve) => {
    const ids = (): number[] => {
      const bytes = Buffer.concat(received)
      return Array.from({ length: Math.floor(bytes.length / 8) }, (_, i) => bytes.readInt32BE(8 * i + 4))
    }
    transport.start({
      readTarget: () => target,
      onRead: (length) => {
        received.push(Buffer.from(target.subarray(0, length)))
        if (ids().length === count) transport.end()
      },
      onDrain: () => {},
      onClose: () => resolve(ids()),
    })
    let position = 0
    const send = (): void => {
      const length = 1 + random.below(random.pick([10, 5000, 300_000]))
      transport.write([stream.subarray(position, position + length)])
      position += length
      if (position < stream.length) setImmediate(send)
    }
    send()
  })
}

describe('frames over TCP', () => {
  afterEach(() => {
    NodeTransport.preferDirect = true
  })

  for (const direct of [true, false]) {
    it(`many connections share one read buffer and do not mix, read ${direct ? 'directly' : 'as a stream'}`, async () => {
      NodeTransport.preferDirect = direct
      const clock = new NodeClock()
      const network = new NodeNetwork()
      const pool = new BufferPool()
      const handler = new CheckingHandler(clock, new SimRandom(1))
      const listener = await ServerListener.listen({
        name: 'PLAINTEXT',
        network,
        address: { host: '127.0.0.1', port: 0 },
        clock,
        logger: silentLogger,
        metrics: new MetricRegistry(),
        handler,
        limits: DEFAULT_CONNECTION_LIMITS,
        pool,
        readBuffer: new ReadBuffer(),
        maxConnections: 100,
        maxConnectionsPerIp: 100,
      })
      const stranger = connect(listener.address.port, '127.0.0.1').end(API_VERSIONS_REQUEST)
      await once(stranger.resume(), 'close')
      const talks = Array.from({ length: 8 }, (_, i) =>
        talk(network, listener.address.port, 1000 * i, 40, new SimRandom(100 + i)),
      )
      const responses = await Promise.all(talks)
      for (const [i, ids] of responses.entries()) {
        expect(ids).toEqual(Array.from({ length: 40 }, (_, j) => 1000 * i + j))
      }
      await listener.drain(10_000)
      expect(handler.corrupted).toEqual([])
      expect(handler.direct).toEqual(new Set([direct]))
      expect(pool.lentBytes).toBe(0)
      expect(listener.connections.size).toBe(0)
    })
  }
})
