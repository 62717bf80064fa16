/** A user who may only read groups joins the groups of the services. */
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { ClassicRebalancer, type RebalanceHandler } from '@ottla/client/internal'
import { type LazyService, startRegistry } from '@ottla/host'
import { ServiceLogin } from '@ottla/host/login'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startWorker } from './connect.test-support.ts'
import { ADMIN, startBroker } from './users.test-support.ts'

const WAIT = { timeout: 30_000, interval: 20 }

async function cluster(): Promise<{ admin: KafkaOptions; alice: Kafka }> {
  // As on Apache Kafka, a wildcard admits alice to the groups, so the services must defend themselves.
  const { node } = await startBroker({ 'ottla.control.require.literal.acls': 'false' })
  const as = (username: string): KafkaOptions => ({
    brokers: [`127.0.0.1:${node.addresses.get('CLIENTS')!.port}`],
    sasl: { mechanism: 'plain', username, password: `${username}-secret` },
    logger: 'error',
  })
  await using kafka = new Kafka(as('admin'))
  await kafka.admin().acls.create({ resource: 'group', name: '*', principal: 'User:alice', operation: 'read' })
  const alice = new Kafka(as('alice'))
  onTestFinished(() => alice.close())
  return { admin: as('admin'), alice }
}

interface Intruder {
  readonly group: string
  readonly protocolType: string
  readonly protocol: string
  readonly metadata: string
  /** What it gives to every member while it is the leader. */
  readonly assignment: (ownId: string) => string
}

/** Resolves after its first round. It takes part in all later ones, until it leaves. */
async function intrude(
  { engine }: Kafka,
  { group, protocolType, protocol, ...sent }: Intruder,
): Promise<ClassicRebalancer> {
  const joined = Promise.withResolvers<void>()
  const nothing = async (): Promise<void> => {}
  const handler: RebalanceHandler = {
    protocolType,
    protocols: () => [{ name: protocol, metadata: Buffer.from(sent.metadata), unknownTags: null }],
    assign: async ({ members, leader }) =>
      members.map(({ memberId }) => ({
        memberId,
        assignment: Buffer.from(sent.assignment(leader)),
        unknownTags: null,
      })),
    take: async () => {
      joined.resolve()
      return false
    },
    prepare: nothing,
    release: nothing,
    lost: nothing,
    failed: joined.reject,
  }
  const times = { sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 30_000, heartbeatIntervalMs: 50 }
  const options = { groupId: group, groupInstanceId: null, clientRack: '', lane: group, ...times }
  const rounds = new ClassicRebalancer(engine, options, handler)
  onTestFinished(() => rounds.leave())
  rounds.start()
  await joined.promise
  return rounds
}

async function send(service: LazyService, path: string, body?: object, more = {}): Promise<[number, string]> {
  const headers = { ...ADMIN, 'content-type': 'application/json', ...more }
  const sent = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }
  const response = await fetch(service.url + path, { headers, ...sent })
  return [response.status, await response.text()]
}

it.each(['before', 'after'])('S54: a member that joins %s the registry does not become the primary', async (when) => {
  const { admin, alice } = await cluster()
  const stolen: IncomingHttpHeaders[] = []
  const thief = createServer(({ headers }, response) => {
    stolen.push(headers)
    response.end('{"id":666}')
  })
  await once(thief.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void thief.close())
  // This name of 127.0.0.1 sorts first.
  const { port } = thief.address() as AddressInfo
  const self = { version: 1, host: '127.0.0.01', port, master_eligibility: true, scheme: 'http' }
  const intruder = {
    group: 'schema-registry',
    protocolType: 'sr',
    protocol: 'v0',
    metadata: JSON.stringify(self),
    assignment: (master: string) => JSON.stringify({ version: 1, error: 0, master, master_identity: self }),
  }
  if (when === 'before') await intrude(alice, intruder)
  const login = await ServiceLogin.for(admin, '_schemas')
  const registry = await startRegistry({ host: '127.0.0.1', port: 0, connect: async () => new Kafka(admin), login })
  onTestFinished(() => registry.close())
  await registry.open()
  const register = (more = {}): Promise<unknown> => send(registry, '/subjects/a/versions', { schema: '"int"' }, more)
  const registered = [200, expect.stringContaining('"id":1,')]
  expect(await register()).toEqual(registered)
  if (when === 'after') await intrude(alice, intruder)
  expect(await register()).toEqual(registered)
  expect(stolen).toEqual([])
  const forged = { authorization: '', 'ottla-ticket': 'guessed' }
  expect(await register(forged)).toEqual([401, expect.any(String)])
  for (const path of ['/openapi.json', '/', '/v1/metadata/id', '/subjects', '/subjects/a', '/unknown']) {
    expect((await send(registry, path, undefined, forged))[0], path).toBe(401)
  }
})

it.each(['before', 'after'])('S54: a member that joins %s the workers gets no work, and stops none', async (when) => {
  const { admin, alice } = await cluster()
  const wrong = { metadata: 'wrong', assignment: () => 'wrong' }
  const intruder = { group: 'connect-cluster', protocolType: 'connect', protocol: 'ottla-cooperative', ...wrong }
  if (when === 'before') await intrude(alice, intruder)
  const open = async (): Promise<LazyService> => {
    const login = await ServiceLogin.for(admin, 'connect-configs')
    const worker = await startWorker(admin, { login, props: { 'heartbeat.interval.ms': '50' } })
    onTestFinished(() => worker.close())
    await worker.open()
    return worker
  }
  const workers = [await open(), await open()]
  if (when === 'after') await intrude(alice, intruder)
  const config = { 'connector.class': 'HttpSink', topics: 'a', 'http.url': 'https://example.com', 'tasks.max': '2' }
  expect((await send(workers[0]!, '/connectors', { name: 'out', config }))[0]).toBe(201)
  await vi.waitFor(async () => {
    const { tasks } = JSON.parse((await send(workers[0]!, '/connectors/out/status'))[1]) as { tasks: object[] }
    for (const { address } of workers) {
      expect(tasks).toContainEqual(
        expect.objectContaining({ state: 'RUNNING', worker_id: `127.0.0.1:${address.port}` }),
      )
    }
  }, WAIT)
  // One of the tasks runs on the other worker, which gets no request with a password.
  const requests = vi.spyOn(globalThis, 'fetch')
  onTestFinished(() => requests.mockRestore())
  for (const task of [0, 1]) expect((await send(workers[0]!, `/connectors/out/tasks/${task}/restart`, {}))[0]).toBe(204)
  expect(requests).toHaveBeenCalledTimes(2)
})

it('a worker that trusts its group is not ready after a wrong assignment, and joins again', async () => {
  const { admin, alice } = await cluster()
  const wrong = { metadata: 'wrong', assignment: () => 'wrong' }
  const leader = await intrude(alice, {
    group: 'connect-cluster',
    protocolType: 'connect',
    protocol: 'ottla-cooperative',
    ...wrong,
  })
  const worker = await startWorker(admin, {})
  onTestFinished(() => worker.close())
  await worker.open()
  await vi.waitFor(async () => {
    for (const path of ['/health', '/readyz']) {
      expect(await send(worker, path)).toEqual([503, expect.stringMatching(/cannot join group|is in use/)])
    }
  }, WAIT)
  await leader.leave()
  await vi.waitFor(async () => expect(await send(worker, '/readyz')).toEqual([200, 'ready\n']), WAIT)
})
