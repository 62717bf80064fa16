import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it, vi } from 'vitest'
import { FETCH, METADATA, PRODUCE, request, responseTo, TestServer } from './connection.test-support.ts'
import { ServerConnection } from './server-connection.ts'

describe('order', () => {
  it('a response waits for an earlier long poll', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = (each) => {
      if (each.apiKey === FETCH) server.clock.schedule(5000, () => each.respond([responseTo(each)]))
      else each.respond([responseTo(each)])
    }
    client.send(request(FETCH, 1), request(METADATA, 2))
    await server.clock.runFor(4999)
    expect(client.responseIds()).toEqual([])
    expect(server.handler.handled.map((each) => each.apiKey)).toEqual([FETCH])
    await server.clock.runFor(1)
    expect(client.responseIds()).toEqual([1, 2])
  })

  it('the second of two pipelined Produces waits until the first has been appended', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    const events: string[] = []
    server.handler.onRequest = (each) => {
      events.push(`handle ${each.correlationId}`)
      each.own()
      server.clock.schedule(10, () => {
        events.push(`append ${each.correlationId}`)
        each.allowNext()
        server.clock.schedule(100, () => each.respond([responseTo(each)]))
      })
    }
    client.send(request(PRODUCE, 1), request(PRODUCE, 2))
    await server.clock.runFor(50)
    expect(events).toEqual(['handle 1', 'append 1', 'handle 2', 'append 2'])
    expect(client.responseIds()).toEqual([])
    await server.clock.runFor(100)
    expect(client.responseIds()).toEqual([1, 2])
  })

  it('received requests are handled after a clean close, which a TLS socket reports even while it is paused', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = (each) => server.clock.schedule(10, () => each.respond([responseTo(each)]))
    using onRead = vi.spyOn(ServerConnection.prototype, 'onRead')
    client.send(Buffer.concat([request(PRODUCE, 1), request(PRODUCE, 2), request(PRODUCE, 3)]))
    await server.clock.runFor(1)
    const connection = onRead.mock.contexts[0] as ServerConnection<unknown>
    connection.mute(50)
    connection.onClose(null)
    await server.clock.runFor(100)
    expect([server.handler.handled.length, connection.closed]).toEqual([3, true])
  })

  it('responses are sent in the order of the requests, even if a later one is ready first', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = (each) => each.allowNext()
    client.send(request(PRODUCE, 1), request(PRODUCE, 2), request(PRODUCE, 3))
    await server.clock.settle()
    const [first, second, third] = server.handler.handled
    third!.respond([responseTo(third!)])
    second!.respond([responseTo(second!)])
    await server.clock.settle()
    expect(client.responseIds()).toEqual([])
    first!.respond([responseTo(first!)])
    await server.clock.settle()
    expect(client.responseIds()).toEqual([1, 2, 3])
  })

  it('a request of another API waits for all earlier Produce responses', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = (each) => {
      if (each.apiKey === PRODUCE) each.allowNext()
      else each.respond([responseTo(each)])
    }
    client.send(request(PRODUCE, 1), request(METADATA, 2))
    await server.clock.settle()
    expect(server.handler.handled).toHaveLength(1)
    const produce = server.handler.handled[0]!
    produce.respond([responseTo(produce)])
    await server.clock.settle()
    expect(client.responseIds()).toEqual([1, 2])
  })

  it('the number and size of in-flight Produce requests are limited', async () => {
    const byNumber = await TestServer.start({ maxPipelinedRequests: 3 })
    byNumber.handler.onRequest = (each) => each.allowNext()
    const client = await byNumber.connect()
    for (let i = 0; i < 10; i++) client.send(request(PRODUCE, i))
    await byNumber.clock.settle()
    expect(byNumber.handler.handled).toHaveLength(3)

    const byBytes = await TestServer.start({ maxPipelinedBytes: 1000 })
    byBytes.handler.onRequest = (each) => each.allowNext()
    const other = await byBytes.connect()
    for (let i = 0; i < 10; i++) other.send(request(PRODUCE, i, Buffer.alloc(400)))
    await byBytes.clock.settle()
    expect(byBytes.handler.handled).toHaveLength(3)
  })

  it('acks=0 gets no response, and the next request is handled', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = (each) => each.respond(each.apiKey === PRODUCE ? null : [responseTo(each)])
    client.send(request(PRODUCE, 1), request(PRODUCE, 2), request(METADATA, 3))
    await server.clock.settle()
    expect(client.responseIds()).toEqual([3])
  })

  it('correlation ids are returned unchanged', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    const ids = [0, -1, 2 ** 31 - 1, -(2 ** 31), 7, 7]
    client.send(...ids.map((id) => request(METADATA, id)))
    await server.clock.settle()
    expect(client.responseIds()).toEqual(ids)
  })
})

describe('memory of frames', () => {
  it('is correct for every way in which the network divides a stream', async () => {
    for (let seed = 0; seed < 60; seed++) {
      const server = await TestServer.start({ maxPipelinedRequests: 4 })
      const random = new SimRandom(seed)
      server.handler.trusted = random.chance(0.5)
      const client = await server.connect()
      const expected: number[] = []
      const seen: boolean[] = []
      server.handler.onRequest = (each) => {
        // Every byte of the body is the low byte of the id. This is checked now, and again at the response if the frame
        // is kept.
        const intact = (): boolean =>
          Buffer.alloc(each.bytes.length - 8, each.correlationId).equals(each.bytes.subarray(8))
        seen.push(intact())
        if (random.chance(0.3)) {
          each.respond([responseTo(each)])
          return
        }
        each.own()
        if (random.chance(0.7)) each.allowNext()
        server.clock.schedule(random.below(20), () => {
          seen.push(intact())
          each.respond([responseTo(each, random.below(3000))])
        })
      }
      const sizes = [0, 1, 100, 5000, 70_000, 300_000]
      const stream: Buffer[] = []
      for (let id = 0; id < 25; id++) {
        const apiKey = random.pick([PRODUCE, PRODUCE, FETCH])
        stream.push(request(apiKey, id, Buffer.alloc(random.below(random.pick(sizes) + 1), id)))
        expected.push(id)
      }
      const bytes = Buffer.concat(stream)
      for (let position = 0; position < bytes.length;) {
        const length = random.below(random.pick([3, 100, 20_000, 200_000])) + 1
        client.send(bytes.subarray(position, position + length))
        position += length
        if (random.chance(0.3)) await server.clock.runFor(random.below(5))
      }
      await server.clock.runFor(5000)
      expect(client.responseIds()).toEqual(expected)
      expect(seen.every(Boolean)).toBe(true)
      expect(server.pool.lentBytes).toBe(0)
    }
  })

  it('an idle connection uses none, and a retained part of a frame keeps the whole frame', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    let kept = server.handler.handled[0]
    server.handler.onRequest = (each) => {
      each.buffer?.retain()
      kept = each
      each.allowNext()
    }
    client.send(request(PRODUCE, 1, Buffer.alloc(100_000, 7)))
    await server.clock.settle()
    const buffer = kept!.buffer!
    kept!.respond([responseTo(kept!)])
    await server.clock.settle()
    expect(buffer.bytes.length).toBe(131_072)
    expect(server.pool.lentBytes).toBe(131_072)
    expect(kept!.bytes.subarray(8).every((byte) => byte === 7)).toBe(true)
    buffer.release()
    expect(server.pool.lentBytes).toBe(0)
    expect(server.pool.freeBytes).toBe(131_072)
  })

  it('a handler can keep a frame forever if it does not borrow it', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    client.send(request(METADATA, 1, Buffer.alloc(100, 1)), request(METADATA, 2, Buffer.alloc(200_000, 2)))
    client.send(request(PRODUCE, 3, Buffer.alloc(200_000, 9)))
    await server.clock.settle()
    const [small, large] = server.handler.handled
    expect(small!.bytes.subarray(8).every((byte) => byte === 1)).toBe(true)
    expect(large!.bytes.subarray(8).every((byte) => byte === 2)).toBe(true)
    expect(server.pool.lentBytes).toBe(0)
  })

  it('frames that are declared but never sent do not stop other clients', async () => {
    const server = await TestServer.start({}, { maxConnections: 200 })
    const begin = request(PRODUCE, 1, Buffer.alloc(2_000_000)).subarray(0, 18)
    for (let n = 0; n < 140; n++) (await server.connect(`slow-${n}`)).send(begin)
    const client = await server.connect()
    server.handler.onRequest = (each) => each.respond([responseTo(each)])
    for (const id of [1, 2, 3]) {
      await server.clock.runFor(100)
      client.send(request(PRODUCE, id))
    }
    await server.clock.runFor(100)
    expect(client.responseIds()).toHaveLength(3)
  })

  it('after slow requests from one read, timers run before the next ones', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    const monotonic = server.clock.monotonic.bind(server.clock)
    let busyMs = 0
    server.clock.monotonic = () => monotonic() + busyMs
    let handledAtTimer = 0
    server.handler.onRequest = (each) => {
      if (busyMs === 0) server.clock.schedule(0, () => (handledAtTimer = server.handler.handled.length))
      busyMs += 10
      each.respond([responseTo(each)])
    }
    client.send(Buffer.concat(Array.from({ length: 50 }, (_, id) => request(METADATA, id))))
    await server.clock.runFor(1000)
    expect([handledAtTimer, client.responseIds().length]).toEqual([2, 50])
  })

  it('if all frames together use too much memory, only incomplete frames are read', async () => {
    const server = await TestServer.start({ maxFrameBytesTotal: 1_000_000 })
    server.handler.onRequest = (each) => each.allowNext()
    const client = await server.connect('a')
    const other = await server.connect('b')
    const frames = (connection: number): Buffer[] =>
      Array.from({ length: 20 }, (_, i) => request(PRODUCE, 100 * connection + i, Buffer.alloc(200_000)))
    client.send(...frames(1))
    other.send(...frames(2))
    await server.clock.runFor(1000)
    expect(server.pool.lentBytes).toBeGreaterThan(1_000_000)
    expect(server.pool.lentBytes).toBeLessThan(2_000_000)
    server.handler.onRequest = (each) => each.respond([responseTo(each)])
    for (const waiting of server.handler.handled.slice()) waiting.respond([responseTo(waiting)])
    await server.clock.runFor(1000)
    expect([client.responseIds().length, other.responseIds().length]).toEqual([20, 20])
    expect(server.pool.lentBytes).toBe(0)
  })

  it('a request releases its memory even if it completes after its connection closed', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = (each) => each.own()
    client.send(request(PRODUCE, 1, Buffer.alloc(50_000)))
    await server.clock.settle()
    client.transport.destroy()
    await server.clock.settle()
    expect(server.handler.closedConnections).toHaveLength(1)
    expect(server.pool.lentBytes).toBe(65_536)
    let sent = 0
    const late = server.handler.handled[0]!
    late.respond([responseTo(late)], () => sent++)
    expect(server.pool.lentBytes).toBe(0)
    expect(sent).toBe(1)
  })
})

describe('bad input', () => {
  /**
   * Sends bytes. Returns the server, which has the reason for the end of the connection, and the maximum memory that
   * was used.
   */
  async function sent(bytes: Uint8Array): Promise<{ server: TestServer; closed: boolean }> {
    const server = await TestServer.start()
    const healthy = await server.connect('healthy')
    const client = await server.connect('hostile')
    client.send(bytes)
    await server.clock.settle()
    expect(server.pool.lentBytes + server.pool.freeBytes).toBe(0)
    healthy.send(request(METADATA, 1))
    await server.clock.settle()
    expect(healthy.responseIds()).toEqual([1])
    return { server, closed: client.closed }
  }

  function length(value: number): Buffer {
    const bytes = Buffer.alloc(4)
    bytes.writeInt32BE(value)
    return bytes
  }

  it('an impossible length closes the connection before anything is allocated', async () => {
    for (const value of [-1, -(2 ** 31), 0, 1, 7, 2 ** 31 - 1, 104_857_601]) {
      const { server, closed } = await sent(length(value))
      expect(closed).toBe(true)
      expect(server.closes()).toEqual(['protocol'])
      const limit = value > 104_857_600 ? ': socket.request.max.bytes is 104857600' : ''
      expect(server.lastDetail()).toBe(`invalid frame length of ${value} bytes${limit}`)
    }
  })

  it('the log reports an HTTP request', async () => {
    for (const text of ['GET / HTTP/1.1\r\n\r\n', 'POST /topics HTTP/1.1\r\n', 'PRI * HTTP/2.0\r\n']) {
      const { server, closed } = await sent(Buffer.from(text))
      expect(closed).toBe(true)
      expect(server.lastDetail()).toContain('HTTP')
    }
  })

  it('the log reports a TLS handshake on a plaintext listener', async () => {
    const { server, closed } = await sent(Buffer.from('16030100f8010000f40303', 'hex'))
    expect(closed).toBe(true)
    expect(server.lastDetail()).toContain('TLS')
  })

  it('an API that is not served closes the connection, not the process', async () => {
    const { server, closed } = await sent(request(4, 1))
    expect(closed).toBe(true)
    expect(server.lastDetail()).toContain('API key 4')
  })

  it('requests that precede invalid bytes receive responses before the connection closes', async () => {
    for (const bad of [request(4, 3), length(0), length(-1)]) {
      for (const delayMs of [0, 100]) {
        const server = await TestServer.start()
        const client = await server.connect()
        server.handler.onRequest = (each) => {
          if (delayMs === 0) each.respond([responseTo(each)])
          else server.clock.schedule(delayMs, () => each.respond([responseTo(each)]))
        }
        client.send(request(METADATA, 1), bad, request(METADATA, 5))
        await server.clock.runFor(delayMs / 2)
        expect(client.closed).toBe(delayMs === 0)
        await server.clock.runFor(delayMs)
        await server.clock.settle()
        expect(client.responseIds()).toEqual([1])
        expect(client.closed).toBe(true)
        expect(server.handler.handled.map(({ correlationId }) => correlationId)).toEqual([1])
        expect(server.closes()).toEqual(['protocol'])
        expect(server.pool.lentBytes).toBe(0)
      }
    }
  })

  it('requests that precede a rejected request still receive responses', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = (each) => {
      if (each.correlationId === 2) {
        each.connection.closeInOrder({ kind: 'refused', detail: 'acks=0 with an error' })
        each.respond(null)
        return
      }
      each.own()
      each.allowNext()
      server.clock.schedule(100, () => each.respond([responseTo(each)]))
    }
    client.send(request(PRODUCE, 1), request(PRODUCE, 2), request(PRODUCE, 3))
    await server.clock.runFor(50)
    expect(client.closed).toBe(false)
    await server.clock.runFor(100)
    await server.clock.settle()
    expect(client.responseIds()).toEqual([1])
    expect(client.closed).toBe(true)
    expect(server.lastDetail()).toBe('acks=0 with an error')
  })

  it('a frame that is too long for its API closes the connection after its first 8 bytes', async () => {
    const { server, closed } = await sent(Buffer.concat([length(2_000_000), Buffer.from([0, METADATA, 0, 0])]))
    expect(closed).toBe(true)
    expect(server.lastDetail()).toContain('which exceeds the limit of 1048576')
  })

  it('a frame that arrives too slowly is refused at its deadline, and uses memory only for its arrived bytes', async () => {
    const server = await TestServer.start()
    server.handler.trusted = false
    const client = await server.connect()
    client.send(length(100_000_000), Buffer.from([0, PRODUCE, 0, 0]))
    for (let i = 0; i < 5; i++) {
      await server.clock.runFor(5000)
      client.send(Buffer.alloc(1))
    }
    expect(client.closed).toBe(false)
    expect(server.pool.lentBytes).toBe(16_384)
    await server.clock.runFor(5000)
    expect(client.closed).toBe(true)
    expect(server.lastDetail()).toBe('timed out waiting for the rest of a request')
    expect(server.pool.lentBytes).toBe(0)
  })

  it('memory grows only with the arrived bytes, also for large frames of trusted clients', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    client.send(length(100_000_000), Buffer.from([0, PRODUCE, 0, 0]), Buffer.alloc(100_000))
    await server.clock.settle()
    expect(server.pool.lentBytes).toBe(131_072)
  })

  it('a connection without a request is closed', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    await server.clock.runFor(29_999)
    expect(client.closed).toBe(false)
    await server.clock.runFor(1)
    expect(client.closed).toBe(true)
    expect(server.lastDetail()).toBe('timed out waiting for the first request')
  })

  it('there is no warning if a client closes its connection in the middle of a length', async () => {
    const server = await TestServer.start()
    const ending = await server.connect()
    ending.send(Buffer.from([0, 0]))
    ending.transport.end()
    await server.clock.settle()
    const breaking = await server.connect()
    breaking.send(Buffer.from([0, 0]))
    await server.clock.settle()
    server.network.reset('client', 'broker')
    await server.clock.settle()
    expect(server.closes()).toEqual(['broken', 'broken'])
    expect(server.lines.every((line) => line.level === 'debug')).toBe(true)
    expect(server.listener.connections.size).toBe(0)
  })

  it('if a client never reads its responses, its requests wait, and then its connection is closed', async () => {
    const server = await TestServer.start()
    server.handler.onRequest = (each) => each.respond([responseTo(each, 100_000)])
    const client = await server.connect()
    client.transport.pause()
    for (let i = 0; i < 1000; i++) client.send(request(METADATA, i))
    await server.clock.runFor(1000)
    const handled = server.handler.handled.length
    expect(handled).toBeLessThan(20)
    await server.clock.runFor(58_000)
    expect(server.handler.handled).toHaveLength(handled)
    expect(server.listener.connections.size).toBe(1)
    await server.clock.runFor(120_000)
    expect(server.listener.connections.size).toBe(0)
    expect(server.lastDetail()).toBe('the client is not reading its responses')
    expect(server.pool.lentBytes).toBe(0)
  })

  it('a client that reads slowly gets all its responses', async () => {
    const server = await TestServer.start()
    server.handler.onRequest = (each) => each.respond([responseTo(each, 100_000)])
    const client = await server.connect()
    for (let i = 0; i < 60; i++) client.send(request(METADATA, i))
    for (let i = 0; i < 200; i++) {
      client.transport.pause()
      await server.clock.runFor(20_000)
      client.transport.resume()
      await server.clock.settle()
    }
    expect(client.responseIds()).toHaveLength(60)
  })

  it('a client that misbehaves in a loop does not fill the log', async () => {
    const server = await TestServer.start()
    for (let i = 0; i < 50; i++) {
      const client = await server.connect()
      client.send(length(-1))
      await server.clock.settle()
    }
    expect(server.lines).toHaveLength(20)
    await server.clock.runFor(60_000)
    const client = await server.connect()
    client.send(length(-1))
    await server.clock.settle()
    expect(server.lines).toHaveLength(21)
  })
})

describe('connection lifecycle', () => {
  it('is closed after its idle time, which every request renews', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    for (let i = 0; i < 5; i++) {
      client.send(request(METADATA, i))
      await server.clock.runFor(500_000)
    }
    expect(client.closed).toBe(false)
    await server.clock.runFor(100_000)
    expect(client.closed).toBe(true)
    expect(server.closes()).toEqual(['idle'])
  })

  it('is not idle while a request is in flight', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = () => {}
    client.send(request(FETCH, 1))
    await server.clock.runFor(3_000_000)
    expect(client.closed).toBe(false)
  })

  it('notifies the handler immediately when a client disconnects during a long poll', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = () => {}
    client.send(request(FETCH, 1))
    await server.clock.runFor(100)
    client.transport.destroy()
    await server.clock.settle()
    expect(server.handler.closedConnections).toHaveLength(1)
  })

  it('handles no request while it is muted', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    client.send(request(METADATA, 1))
    await server.clock.settle()
    server.handler.handled[0]!.connection.mute(3000)
    client.send(request(METADATA, 2))
    await server.clock.runFor(2999)
    expect(client.responseIds()).toEqual([1])
    await server.clock.runFor(1)
    expect(client.responseIds()).toEqual([1, 2])
  })

  it('sends the last response before it closes', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    server.handler.onRequest = (each) => {
      each.respond([responseTo(each, 500_000)])
      each.connection.closeAfterSending({ kind: 'refused', detail: 'test' })
    }
    client.send(request(METADATA, 1), request(METADATA, 2))
    await server.clock.runFor(10)
    expect(client.responseIds()).toEqual([1])
    expect(client.closed).toBe(true)
  })

  it('does not wait forever for a client that does not read its last response', async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    client.transport.pause()
    let sent = 0
    server.handler.onRequest = (each) => {
      each.respond([responseTo(each, 500_000)], () => sent++)
      each.connection.closeAfterSending({ kind: 'refused', detail: 'test' })
    }
    client.send(request(METADATA, 1))
    await server.clock.runFor(59_000)
    expect([sent, server.network.host('broker').connections]).toEqual([0, 1])
    await server.clock.runFor(1000)
    expect([sent, server.network.host('broker').connections]).toEqual([1, 0])
    expect(server.clock.pendingTimers).toBe(0)
  })

  it('drain completes in-flight requests, accepts no new ones, and closes', async () => {
    const server = await TestServer.start()
    const idle = await server.connect()
    const busy = await server.connect()
    const stuck = await server.connect()
    server.handler.onRequest = (each) => {
      if (each.correlationId !== 9) server.clock.schedule(500, () => each.respond([responseTo(each)]))
    }
    busy.send(request(FETCH, 1), request(METADATA, 2))
    stuck.send(request(FETCH, 9))
    await server.clock.settle()
    const drained = server.listener.drain(2000)
    await server.clock.runFor(600)
    expect([idle.closed, busy.closed, stuck.closed]).toEqual([true, true, false])
    expect(busy.responseIds()).toEqual([1])
    await server.clock.drive(drained)
    await server.clock.settle()
    expect(stuck.closed).toBe(true)
    await expect(server.connect()).rejects.toThrow('ECONNREFUSED')
  })
})

describe('number of connections', () => {
  it('above the limit, the connection with the longest idle time is closed. If none is idle, the new one is refused', async () => {
    const server = await TestServer.start({}, { maxConnections: 2 })
    server.handler.onRequest = (each) => {
      if (each.apiKey === METADATA) each.respond([responseTo(each)])
    }
    const first = await server.connect()
    await server.clock.runFor(10)
    const second = await server.connect()
    await server.clock.runFor(10)
    first.send(request(METADATA, 1))
    await server.clock.runFor(10)
    const third = await server.connect()
    await server.clock.settle()
    expect([first.closed, second.closed, third.closed]).toEqual([false, true, false])
    first.send(request(FETCH, 1))
    third.send(request(FETCH, 1))
    await server.clock.settle()
    const fourth = await server.connect()
    await server.clock.settle()
    expect([first.closed, third.closed, fourth.closed]).toEqual([false, false, true])
    expect(server.listener.connections.size).toBe(2)
  })

  it('above the limit of an address, its new connections are refused', async () => {
    const server = await TestServer.start({}, { maxConnectionsPerIp: 1 })
    const first = await server.connect('a')
    const refused = await server.connect('a')
    const other = await server.connect('b')
    await server.clock.settle()
    expect([first.closed, refused.closed, other.closed]).toEqual([false, true, false])
    first.transport.destroy()
    await server.clock.settle()
    const again = await server.connect('a')
    await server.clock.settle()
    expect(again.closed).toBe(false)
  })

  it("is reported under Kafka's metric names", async () => {
    const server = await TestServer.start()
    const client = await server.connect()
    await server.connect()
    client.transport.destroy()
    await server.clock.settle()
    const values = Object.fromEntries([...server.metrics.samples()].map((sample) => [sample.id.name, sample.value]))
    expect(values).toEqual({ 'connection-creation-total': 2, 'connection-close-total': 1, 'connection-count': 1 })
  })
})
