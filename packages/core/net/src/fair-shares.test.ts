/** No client can fill the memory or the connections that others need. */
import { expect, it, vi } from 'vitest'
import {
  FETCH,
  METADATA,
  PRODUCE,
  request,
  responseTo,
  type TestClient,
  TestServer,
} from './connection.test-support.ts'
import { ServerConnection } from './server-connection.ts'

const LIMITS = { maxFrameBytesTotal: 4_000_000, maxRequestBytes: 2_000_000 }
const LARGE = request(PRODUCE, 1, Buffer.alloc(1_000_000))

async function connect(server: TestServer, count: number, hostOf: (n: number) => string): Promise<TestClient[]> {
  const clients: TestClient[] = []
  for (let n = 0; n < count; n++) clients.push(await server.connect(hostOf(n)))
  await server.clock.settle()
  return clients
}

const open = (clients: readonly TestClient[]): number => clients.filter(({ closed }) => !closed).length

it.each([
  ['only their first bytes', [LARGE.subarray(0, 18)], 140],
  ['all but their last byte', [LARGE.subarray(0, -1)], 20],
  ['a whole frame behind a request that waits', [request(FETCH, 0), LARGE], 20],
])('connections that send %s do not delay another client', async (_, chunks, count) => {
  const server = await TestServer.start(LIMITS, { maxConnections: 1000, maxConnectionsPerIp: 1000 })
  const respond = server.handler.onRequest
  server.handler.onRequest = (one) => (one.apiKey === FETCH ? undefined : respond(one))
  const [other, neighbor] = [await server.connect('other'), await server.connect('eve')]
  for (const eve of await connect(server, count, () => 'eve')) eve.send(...chunks)
  await server.clock.runFor(100)
  expect(server.pool.lentBytes).toBeLessThan(3 * LIMITS.maxFrameBytesTotal)
  other.send(request(METADATA, 0), LARGE, LARGE, LARGE)
  neighbor.send(request(METADATA, 0), request(METADATA, 1), LARGE)
  await server.clock.runFor(100)
  expect(other.responseIds()).toEqual([0, 1, 1, 1])
  expect(neighbor.responseIds().slice(0, 2)).toEqual([0, 1])
  // A client with the same principal and address gets its turn when the stalled frames are closed.
  await server.clock.runFor(10_000)
  expect(neighbor.responseIds()).toEqual([0, 1, 1])
})

it('a principal does not get more memory by using more addresses', async () => {
  const server = await TestServer.start(LIMITS)
  const eves = await connect(server, 40, (n) => `eve-${n}`)
  const alice = await server.connect('alice')
  await server.clock.settle()
  for (const one of server.listener.connections) one.authenticated(one.address.split('-')[0]!)
  for (const eve of eves) eve.send(LARGE.subarray(0, -1))
  await server.clock.runFor(100)
  expect(server.pool.lentBytes).toBeLessThan(3 * LIMITS.maxFrameBytesTotal)
  alice.send(LARGE)
  await server.clock.runFor(100)
  expect(alice.responseIds()).toEqual([1])
})

it('producers that wait for a slow disk are slowed down, and not closed', async () => {
  const server = await TestServer.start(LIMITS)
  const respond = server.handler.onRequest
  server.handler.onRequest = (one) => void server.clock.schedule(5000, () => respond(one))
  const clients = await connect(server, 30, (n) => `producer-${n % 3}`)
  for (const client of clients) client.send(LARGE)
  await server.clock.runFor(200_000)
  expect(server.lines).toEqual([])
  expect(clients.map((client) => client.responseIds().length)).toEqual(clients.map(() => 1))
})

it.each([false, true])('unread responses are charged to their client (closing connections: %s)', async (isClosing) => {
  const server = await TestServer.start({ maxResponseBytesTotal: 5_000_000 })
  let unsent = 0
  server.handler.onRequest = (frame) => {
    unsent++
    frame.respond([responseTo(frame, 1_000_000)], () => unsent--)
    if (isClosing) frame.connection.closeAfterSending({ kind: 'refused', detail: 'test' })
  }
  const clients = await connect(server, 31, (n) => (n === 0 ? 'alice' : 'eve'))
  for (const client of clients) {
    client.transport.pause()
    client.send(request(METADATA, 0))
  }
  await server.clock.runFor(1000)
  expect(unsent).toBeLessThan(10)
  clients[0]!.transport.resume()
  await server.clock.runFor(1000)
  expect(clients[0]!.receivedBytes).toBeGreaterThan(1_000_000)
})

async function withLogin(maxConnections = 100): Promise<TestServer> {
  const server = await TestServer.start({ maxUnauthenticated: 10 }, { maxConnections })
  Object.assign(server.handler, { principalOf: () => null })
  return server
}

async function loggedIn(server: TestServer, host: string): Promise<TestClient> {
  const [client] = await connect(server, 1, () => host)
  ;[...server.listener.connections].at(-1)!.authenticated(host)
  client!.send(request(METADATA, 0))
  return client!
}

it('a client must authenticate in time, however active it is', async () => {
  const server = await withLogin()
  const [alice, eve] = [await loggedIn(server, 'alice'), await server.connect('eve')]
  for (let n = 0; n < 7; n++) {
    eve.send(request(METADATA, n))
    await server.clock.runFor(5000)
  }
  expect([alice.closed, eve.closed]).toEqual([false, true])
  expect(server.lastDetail()).toContain('not authenticate in time')
})

it('the length of a frame that is too large before the authentication closes the connection', async () => {
  const server = await withLogin()
  const eve = await server.connect()
  eve.send(LARGE.subarray(0, 4))
  await server.clock.runFor(100)
  expect(eve.closed).toBe(true)
})

it.each([100, 6])('unauthenticated connections evict only each other (limit %i)', async (limit) => {
  const server = await withLogin(limit)
  const alice = await loggedIn(server, 'alice')
  const eves = await connect(server, 30, () => 'eve')
  const bob = await server.connect('bob')
  eves.push(...(await connect(server, 30, () => 'eve')))
  expect([open([alice, bob]), open(eves)]).toEqual([2, Math.min(9, limit - 2)])
})

it('a client cannot monopolize the connections by keeping them busy', async () => {
  const server = await TestServer.start({}, { maxConnections: 5 })
  server.handler.onRequest = () => {}
  const eves = await connect(server, 5, () => 'eve')
  for (const eve of eves) eve.send(request(FETCH, 0))
  await server.clock.settle()
  expect([open(await connect(server, 1, () => 'alice')), open(eves)]).toEqual([1, 4])
})

it('a client cannot monopolize the connections by adding an unauthenticated one', async () => {
  const server = await withLogin(5)
  const eves: TestClient[] = []
  for (let n = 0; n < 4; n++) eves.push(await loggedIn(server, 'eve'))
  await connect(server, 1, () => 'eve')
  expect([open(await connect(server, 1, () => 'alice')), open(eves)]).toEqual([1, 3])
  await connect(server, 10, (n) => `bot-${n}`)
  expect(open(eves)).toBe(3)
})

it.each([
  ['one address', () => 'eve'],
  ['many addresses', (n: number) => `host-${n}`],
])('a new connection at the limit inspects only a few of the others (%s)', async (_, hostOf) => {
  const server = await TestServer.start({}, { maxConnections: 1000, maxConnectionsPerIp: 1000 })
  const clients = await connect(server, 1000, hostOf)
  const idle = vi.spyOn(ServerConnection.prototype, 'idle', 'get')
  const admitted = await connect(server, 1, () => 'alice')
  const inspected = idle.mock.calls.length
  idle.mockRestore()
  expect([open(admitted), open(clients)]).toEqual([1, 999])
  expect(inspected).toBeLessThan(200)
})

it('a client that retries at the limit replaces the only idle connection', async () => {
  const server = await TestServer.start({}, { maxConnections: 300 })
  server.handler.onRequest = () => {}
  const clients = await connect(server, 300, (n) => `host-${n}`)
  for (const client of clients.slice(0, -1)) client.send(request(FETCH, 0))
  await server.clock.settle()
  const attempts = await connect(server, 10, () => 'alice')
  expect([open(attempts), open(clients), clients.at(-1)!.closed]).toEqual([1, 299, true])
})
