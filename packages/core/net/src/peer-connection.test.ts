import { BufferPool, type NetworkError, type PooledBuffer, sleep, ZERO_UUID } from '@ottla/base'
import {
  ApiKey,
  ApiVersionsRequestType,
  type ApiVersionsResponse,
  ApiVersionsResponseType,
  ErrorCode,
  MetadataRequestType,
  MetadataResponseType,
  Reader,
  readRequestHeader,
  Writer,
  writeResponseFrame,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { type Context, TestServer } from './connection.test-support.ts'
import { PeerConnection, type RequestFrame, ResponseBudget } from './index.ts'

async function connected(): Promise<{ server: TestServer; peer: PeerConnection }> {
  const server = await TestServer.start()
  server.handler.policy = () => ({ maxBytes: 1_000_000, pipelined: true, borrow: false, trusted: true })
  const peer = await server.clock.drive(
    PeerConnection.connect({
      network: server.network.host('client'),
      address: { host: 'broker', port: 9092 },
      clock: server.clock,
      clientId: 'tester',
    }),
  )
  return { server, peer }
}

function respondWithVersions(
  request: RequestFrame<Context>,
  version: number,
  body: Partial<ApiVersionsResponse>,
): void {
  const writer = new Writer()
  writeResponseFrame(
    writer,
    ApiVersionsResponseType,
    ApiVersionsResponseType.create(body),
    version,
    request.correlationId,
  )
  request.respond(writer.chunks())
}

function respondWithMetadata(request: RequestFrame<Context>, clusterId: string): void {
  const writer = new Writer()
  const body = MetadataResponseType.create({ clusterId })
  writeResponseFrame(writer, MetadataResponseType, body, request.apiVersion, request.correlationId)
  request.respond(writer.chunks())
}

const METADATA = MetadataRequestType.create({ topics: [] })

describe('peer connection', () => {
  it('matches responses to concurrent requests', async () => {
    const { server, peer } = await connected()
    server.handler.onRequest = (request) => {
      request.allowNext()
      const header = readRequestHeader(new Reader(request.bytes))
      expect([header.clientId, header.requestApiKey]).toEqual(['tester', ApiKey.Metadata])
      server.clock.schedule(10, () => respondWithMetadata(request, `v${request.apiVersion}`))
    }
    const versions = [9, 12, 2, 13]
    const responses = versions.map((version) =>
      peer.request(MetadataRequestType, MetadataResponseType, version, METADATA),
    )
    expect(peer.inFlight).toBe(4)
    const found = (await server.clock.drive(Promise.all(responses))).map((response) => response.clusterId)
    expect(found).toEqual(['v9', 'v12', 'v2', 'v13'])
    expect(peer.inFlight).toBe(0)
  })

  it.each(['completes', 'fails'])('delays a response beyond its budget, and releases it when it %s', async (end) => {
    const { server, peer } = await connected()
    server.handler.onRequest = (request) => {
      const range = { apiKey: 0, minVersion: 0, maxVersion: 0, unknownTags: null }
      respondWithVersions(request, 0, { apiKeys: Array.from({ length: 100_000 }, () => range) })
    }
    const budget = new ResponseBudget(1000)
    budget.add(1000)
    const type = ApiVersionsRequestType
    const response = peer.request(type, type.response, 0, type.create({}), 30_000, null, budget).catch(() => null)
    await server.clock.drive(sleep(server.clock, 5000))
    expect(peer.inFlight).toBe(1)
    budget.add(-1000)
    expect(budget.isUnderPressure).toBe(true)
    if (end === 'fails') peer.close()
    expect((await server.clock.drive(response)) === null).toBe(end === 'fails')
    expect(budget.isUnderPressure).toBe(false)
  })

  it('keeps the bytes of waiting requests when the peer reads slowly', async () => {
    const { server, peer } = await connected()
    server.handler.onRequest = (request) => {
      request.allowNext()
      const reader = new Reader(request.bytes)
      readRequestHeader(reader)
      respondWithMetadata(request, MetadataRequestType.read(reader, request.apiVersion).topics![0]!.name!)
    }
    const names = Array.from({ length: 400 }, (_, i) => `${i}`.padEnd(1000, 'x'))
    const responses = names.map((name) => {
      const body = MetadataRequestType.create({ topics: [{ topicId: ZERO_UUID, name, unknownTags: null }] })
      return peer.request(MetadataRequestType, MetadataResponseType, 9, body)
    })
    expect(peer.transport.queuedBytes).toBeGreaterThan(0)
    expect((await server.clock.drive(Promise.all(responses))).map((response) => response.clusterId)).toEqual(names)
  })

  it('repeats ApiVersions in another version if the server does not support the first one', async () => {
    const { server, peer } = await connected()
    const asked: number[] = []
    server.handler.onRequest = (request) => {
      asked.push(request.apiVersion)
      const known = request.apiVersion <= 2
      const apiKeys = [
        { apiKey: ApiKey.ApiVersions, minVersion: 0, maxVersion: 2, unknownTags: null },
        ...(known ? [{ apiKey: ApiKey.Metadata, minVersion: 0, maxVersion: 7, unknownTags: null }] : []),
      ]
      respondWithVersions(request, known ? request.apiVersion : 0, {
        errorCode: known ? 0 : ErrorCode.UNSUPPORTED_VERSION,
        apiKeys,
      })
    }
    const response = await server.clock.drive(peer.apiVersions('ottla-test', '1.0'))
    expect(asked).toEqual([ApiVersionsRequestType.maxVersion, 2])
    expect(response.errorCode).toBe(0)
    expect(peer.versionFor(MetadataRequestType)).toBe(7)
    expect(peer.versionFor({ ...MetadataRequestType, minVersion: 8 })).toBe(null)
    expect(peer.versionFor({ ...MetadataRequestType, key: 77 })).toBe(null)
  })

  it('after a timeout, closes the connection and rejects all later requests', async () => {
    const { server, peer } = await connected()
    server.handler.policy = () => ({ maxBytes: 1_000_000, pipelined: false, borrow: false, trusted: true })
    server.handler.onRequest = () => {}
    let told: unknown = 'nothing'
    peer.onceClosed((error) => {
      told = error
    })
    const slow = peer.request(MetadataRequestType, MetadataResponseType, 9, METADATA, 5000)
    const behind = peer.request(MetadataRequestType, MetadataResponseType, 9, METADATA, 60_000)
    await expect(server.clock.drive(Promise.allSettled([slow, behind]))).resolves.toMatchObject([
      { reason: { code: 'ETIMEDOUT' } },
      { reason: { code: 'ETIMEDOUT' } },
    ])
    expect([server.clock.monotonic(), peer.closed, told]).toEqual([5000, true, null])
    await expect(peer.request(MetadataRequestType, MetadataResponseType, 9, METADATA)).rejects.toThrow('timed out')
    await server.clock.settle()
    expect(server.clock.pendingTimers).toBe(0)
  })

  it('leaves a large response in a pooled buffer if the caller uses `borrow`', async () => {
    const server = await TestServer.start()
    const pool = new BufferPool()
    const network = server.network.host('client')
    const address = { host: 'broker', port: 9092 }
    const options = { network, address, clock: server.clock, clientId: null, pool }
    const peer = await server.clock.drive(PeerConnection.connect(options))
    const brokers = Array.from({ length: 10 }, (_, nodeId) => ({
      nodeId,
      host: 'h'.repeat(20_000),
      port: 1,
      rack: null,
      unknownTags: null,
    }))
    server.handler.onRequest = (request) => {
      const writer = new Writer()
      const body = MetadataResponseType.create({ brokers })
      writeResponseFrame(writer, MetadataResponseType, body, request.apiVersion, request.correlationId)
      request.respond(writer.chunks())
    }
    const buffers: PooledBuffer[] = []
    const ask = (borrow?: (buffer: PooledBuffer) => void): Promise<unknown> =>
      server.clock.drive(peer.request(MetadataRequestType, MetadataResponseType, 9, METADATA, 1000, borrow))
    await ask()
    expect([pool.lentBytes, pool.freeBytes > 200_000]).toEqual([0, false])
    await ask((buffer) => buffers.push(buffer))
    expect(pool.lentBytes).toBeGreaterThan(200_000)
    buffers[0]!.release()
    expect([pool.lentBytes, pool.freeBytes > 200_000]).toEqual([0, true])
  })

  it('rejects all in-flight requests if the connection fails', async () => {
    const { server, peer } = await connected()
    server.handler.onRequest = (request) => request.connection.close({ kind: 'refused', detail: 'test' })
    const request = peer.request(MetadataRequestType, MetadataResponseType, 9, METADATA)
    await expect(server.clock.drive(request)).rejects.toMatchObject({ code: 'ECONNRESET' })
  })

  it('rejects with an error if a response is unreadable or unexpected', async () => {
    const { server, peer } = await connected()
    server.handler.onRequest = (request) => request.respond([Buffer.from([0, 0, 0, 5, 0, 0, 0, 0, 0])])
    const unreadable = peer.request(MetadataRequestType, MetadataResponseType, 9, METADATA)
    await expect(server.clock.drive(unreadable)).rejects.toMatchObject({ name: 'ProtocolError' })
    expect(peer.closed).toBe(false)
    const wrong = peer.request(MetadataRequestType, MetadataResponseType, 9, METADATA)
    await expect(server.clock.drive(wrong)).rejects.toMatchObject({ code: 'EPROTO' })
    expect(peer.closed).toBe(true)
  })

  it('distinguishes a corrupt response from an oversized one', async () => {
    const codes = [0x7f7f7f7f, 200_000_000].map(async (length) => {
      const { server, peer } = await connected()
      server.handler.onRequest = (request) => respondWithVersions(request, 3, { apiKeys: [] })
      await server.clock.drive(peer.apiVersions('test', '1'))
      const header = Buffer.alloc(8)
      header.writeInt32BE(length)
      server.handler.onRequest = (request) => request.respond([header])
      const request = peer.request(MetadataRequestType, MetadataResponseType, 9, METADATA)
      return await server.clock.drive(request).catch((error: NetworkError) => error.code)
    })
    expect(await Promise.all(codes)).toEqual(['EBADMSG', 'EMSGSIZE'])
  })
})
