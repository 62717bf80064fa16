import type { NetworkError } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import {
  ApiVersionsResponseType,
  ErrorCode,
  FetchRequestType,
  MetadataRequestType,
  MetadataResponseType,
  Writer,
  writeResponseFrame,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { type Context, TestServer } from './connection.test-support.ts'
import { Channel, type ChannelOptions, type RequestFrame } from './index.ts'

const METADATA = MetadataRequestType.create({ topics: [] })
const API_VERSIONS = 18

/** A broker that only serves Metadata up to version 5. It can ask its clients for a pause. */
async function world(
  options: Partial<ChannelOptions> = {},
): Promise<{ server: TestServer; channel: Channel; pauseMs: number[] }> {
  const server = await TestServer.start()
  const pauseMs: number[] = []
  server.handler.policy = () => ({ maxBytes: 1_000_000, pipelined: false, borrow: false, trusted: true })
  server.handler.onRequest = (request) => {
    const writer = new Writer()
    if (request.apiKey === API_VERSIONS) {
      const apiKeys = [{ apiKey: MetadataRequestType.key, minVersion: 0, maxVersion: 5, unknownTags: null }]
      const body = ApiVersionsResponseType.create({ apiKeys })
      writeResponseFrame(writer, ApiVersionsResponseType, body, request.apiVersion, request.correlationId)
    } else {
      const body = MetadataResponseType.create({
        throttleTimeMs: pauseMs.shift() ?? 0,
        clusterId: `v${request.apiVersion}`,
      })
      writeResponseFrame(writer, MetadataResponseType, body, request.apiVersion, request.correlationId)
    }
    request.respond(writer.chunks())
  }
  const channel = new Channel({
    network: server.network.host('client'),
    address: { host: 'broker', port: 9092 },
    clock: server.clock,
    random: new SimRandom(1),
    clientId: 'tester',
    softwareName: 'test',
    softwareVersion: '1',
    ...options,
  })
  return { server, channel, pauseMs }
}

const keysOf = (server: TestServer): number[] =>
  server.handler.handled.map((request: RequestFrame<Context>) => request.apiKey)

describe('a channel', () => {
  it('connects for the first request, and uses the highest version that both sides support', async () => {
    const { server, channel } = await world()
    const responses = await server.clock.drive(
      Promise.all([channel.request(MetadataRequestType, METADATA), channel.request(MetadataRequestType, METADATA)]),
    )
    expect(responses.map((response) => response.clusterId)).toEqual(['v5', 'v5'])
    expect(keysOf(server)).toEqual([API_VERSIONS, 3, 3])
    const unknown = channel.request(FetchRequestType, FetchRequestType.create())
    await expect(server.clock.drive(unknown)).rejects.toMatchObject({ name: 'UnsupportedRequestError' })
  })

  it('closes a connection whose peer does not respond to the handshake', async () => {
    const { server, channel } = await world()
    const requests: RequestFrame<Context>[] = []
    server.handler.onRequest = (request) => void requests.push(request)
    channel.connect().catch(() => {})
    await server.clock.runFor(100)
    channel.close()
    await server.clock.runFor(100)
    expect(requests.map(({ connection }) => connection.closed)).toEqual([true])
  })

  it('treats an error in the handshake as a failed connection, not as a peer without APIs', async () => {
    const { server, channel } = await world()
    const { onRequest } = server.handler
    server.handler.onRequest = (request) => {
      server.handler.onRequest = onRequest
      const writer = new Writer()
      const body = ApiVersionsResponseType.create({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR })
      writeResponseFrame(writer, ApiVersionsResponseType, body, request.apiVersion, request.correlationId)
      request.respond(writer.chunks())
    }
    const ask = () => server.clock.drive(channel.request(MetadataRequestType, METADATA))
    await expect(ask()).rejects.toMatchObject({ name: 'NetworkError' })
    expect((await ask()).clusterId).toBe('v5')
  })

  it('distinguishes a corrupt Kafka response from another protocol', async () => {
    const codes = [true, false].map(async (isKnown) => {
      const { server, channel } = await world()
      const ask = (): Promise<unknown> =>
        server.clock.drive(channel.request(MetadataRequestType, METADATA).catch((error: NetworkError) => error.code))
      if (isKnown) {
        await ask()
        server.handler.onRequest = (request) => request.connection.close({ kind: 'refused', detail: 'test' })
        await ask()
      }
      server.handler.onRequest = (request) => request.respond([Buffer.alloc(8, 0x7f)])
      return await ask()
    })
    expect(await Promise.all(codes)).toEqual(['EBADMSG', 'EPROTO'])
  })

  it('sends nothing while the broker throttles it', async () => {
    const { server, channel, pauseMs } = await world()
    pauseMs.push(700)
    await server.clock.drive(channel.request(MetadataRequestType, METADATA))
    const before = server.clock.monotonic()
    await server.clock.drive(channel.request(MetadataRequestType, METADATA))
    expect(server.clock.monotonic() - before).toBe(700)
  })

  it('reconnects after the connection has failed', async () => {
    const { server, channel } = await world()
    await server.clock.drive(channel.request(MetadataRequestType, METADATA))
    server.network.reset('broker', 'client')
    await server.clock.settle()
    expect(channel.connected).toBe(false)
    await server.clock.drive(channel.request(MetadataRequestType, METADATA))
    expect(keysOf(server)).toEqual([API_VERSIONS, 3, API_VERSIONS, 3])
  })

  it('replaces a connection only after it has been idle for too long', async () => {
    const { server, channel } = await world({ maxIdleMs: 1000 })
    for (const idleMs of [0, 900, 900, 1100]) {
      await server.clock.runFor(idleMs)
      await server.clock.drive(channel.request(MetadataRequestType, METADATA))
    }
    expect(keysOf(server)).toEqual([API_VERSIONS, 3, 3, 3, API_VERSIONS, 3])
  })

  it('rejects waiting requests when it cannot connect, and waits longer after each failure', async () => {
    const { server, channel } = await world({ address: { host: 'broker', port: 1 } })
    const waits: number[] = []
    for (let i = 0; i < 6; i++) {
      const before = server.clock.monotonic()
      await expect(server.clock.drive(channel.request(MetadataRequestType, METADATA))).rejects.toMatchObject({
        code: 'ECONNREFUSED',
      })
      waits.push(server.clock.monotonic() - before)
    }
    expect(channel.failing).toBe(true)
    expect(waits[0]).toBe(0)
    expect(waits[5]).toBeGreaterThan(4 * waits[1]!)
  })

  it('authenticates before the first request, and again before the session ends', async () => {
    const proofs: number[] = []
    const { server, channel } = await world({
      authenticate: () => {
        proofs.push(server.clock.monotonic())
        return Promise.resolve(10_000)
      },
    })
    for (let i = 0; i < 5; i++) {
      await server.clock.drive(channel.request(MetadataRequestType, METADATA))
      await server.clock.runFor(4000)
    }
    expect(proofs).toEqual([0, 12_000])
    expect(keysOf(server).filter((key) => key === API_VERSIONS)).toHaveLength(1)
  })

  it('stops waiting when the signal aborts, and rejects everything when it is closed', async () => {
    const { server, channel } = await world()
    server.handler.onRequest = () => {}
    const controller = new AbortController()
    const stopped = channel.request(MetadataRequestType, METADATA, { signal: controller.signal })
    controller.abort(new Error('enough'))
    await expect(stopped).rejects.toThrow('enough')
    const rejected = expect(channel.request(MetadataRequestType, METADATA)).rejects.toMatchObject({ code: 'EPIPE' })
    channel.close()
    await rejected
    await server.clock.settle()
    expect(server.clock.pendingTimers).toBe(0)
  })
})
