/** The HTTP port of nodes whose users have passwords. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Kafka } from '@ottla/client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ADMIN, ALICE, basic, start, startBroker, USERS } from './users.test-support.ts'

/** Resolves to the address of its HTTP port. */
async function serve(): Promise<string> {
  // Nobody can connect to this address, so the console must reach its own broker directly.
  const { http } = await startBroker({ 'advertised.listeners': 'CLIENTS://kafka.example.com:9092' })
  return `http://127.0.0.1:${http!.port}`
}

it('S57 S59 S61: shows users only what they are authorized to see', async () => {
  const url = await serve()
  const send = async (path: string, init: RequestInit = {}): Promise<Response> => await fetch(`${url}${path}`, init)
  const json = { 'content-type': 'application/json' }
  const create = { method: 'POST', body: JSON.stringify({ name: 'orders', partitions: 1 }) }
  expect((await send('/api/topics', { ...create, headers: { ...json, ...ADMIN } })).status).toBe(200)

  expect((await send('/api/topics')).status).toBe(401)
  const wrong = JSON.stringify({ name: 'alice', password: 'wrong' })
  expect((await send('/api/session', { method: 'POST', headers: json, body: wrong })).status).toBe(401)
  const right = JSON.stringify({ name: 'alice', password: 'alice-secret' })
  const login = await send('/api/session', { method: 'POST', headers: json, body: right })
  expect(login.headers.get('set-cookie')).toMatch(
    /^ottla-\d+=[\w-]{43}; Path=\/; Max-Age=43200; HttpOnly; SameSite=Strict$/,
  )
  const cookie = login.headers.get('set-cookie')!.split(';')[0]!

  const topics = async (headers: Record<string, string>): Promise<string[]> => {
    const { topics: found } = (await (await send('/api/topics', { headers })).json()) as { topics: { name: string }[] }
    return found.map(({ name }) => name)
  }
  expect(await topics(ADMIN)).toEqual(['orders'])
  expect(await topics({ cookie })).toEqual([])
  // The process of the console knows the super users of its node.
  expect(await (await send('/api/topics/orders/access', { headers: ADMIN })).text()).toContain('User:admin')
  const { user } = (await (await send('/api/overview', { headers: { cookie } })).json()) as { user: string }
  expect(user).toBe('User:alice')
  const refused = await send('/api/topics', { ...create, headers: { ...json, cookie } })
  expect(await refused.json()).toMatchObject({ error: { code: 'TOPIC_AUTHORIZATION_FAILED' } })
  expect(await (await send('/api/clients', { headers: { cookie } })).json()).toMatchObject({ clients: null })
  expect(await (await send('/api/charts', { headers: { cookie } })).json()).toMatchObject({ series: null })
  for (const path of ['/api/audit', '/api/broker/audit', '/api/broker/charts', '/api/connectors']) {
    expect((await send(path, { headers: { cookie } })).status).toBe(403)
  }
  await (await send('/api/topics/orders/export', { headers: ADMIN })).text()
  const { entries } = (await (await send('/api/audit', { headers: ADMIN })).json()) as {
    entries: { api: string; result: string }[]
  }
  expect(entries.filter(({ api }) => api === 'CreateTopics')).toMatchObject([
    { principal: 'User:alice', result: 'refused', names: ['orders'] },
    { principal: 'User:admin', result: 'done', names: ['orders'] },
  ])
  expect(entries.filter(({ result }) => result === 'login failed')).toMatchObject([{ principal: 'User:alice' }])
  expect(entries).toContainEqual(expect.objectContaining({ api: 'HTTP', result: 'login', principal: 'User:admin' }))
  expect(entries).toContainEqual(
    expect.objectContaining({ result: 'export', principal: 'User:admin', names: ['orders'] }),
  )

  const other = { cookie, origin: 'http://127.0.0.1:1' }
  expect((await send('/api/session', { method: 'DELETE', headers: other })).status).toBe(403)
  expect((await send('/api/session', { method: 'DELETE', headers: { cookie } })).status).toBe(200)
  expect((await send('/api/topics', { headers: { cookie } })).status).toBe(401)
})

it('gives all sessions of a user one console, and ends only the responses of the session that ends', async () => {
  const { node, http } = await startBroker()
  const url = `http://127.0.0.1:${http!.port}`
  const json = { 'content-type': 'application/json' }
  const topic = JSON.stringify({ name: 'orders', partitions: 1 })
  await fetch(`${url}/api/topics`, { method: 'POST', body: topic, headers: { ...json, ...ADMIN } })
  const follow = async (): Promise<{ cookie: string; lines: ReadableStreamDefaultReader }> => {
    const body = JSON.stringify({ name: 'admin', password: 'admin-secret' })
    const login = await fetch(`${url}/api/session`, { method: 'POST', headers: json, body })
    const cookie = login.headers.get('set-cookie')!.split(';')[0]!
    const live = await fetch(`${url}/api/topics/orders/records?start=live`, { headers: { cookie } })
    return { cookie, lines: live.body!.getReader() }
  }
  const [first, second] = [await follow(), await follow()]
  // Each console has a producer of its own.
  for (const { cookie } of [first, second]) {
    const body = JSON.stringify({ value: 'x' })
    const sent = await fetch(`${url}/api/topics/orders/records`, { method: 'POST', headers: { ...json, cookie }, body })
    expect(sent.status).toBe(200)
  }
  const sasl = { mechanism: 'plain', username: 'admin', password: 'admin-secret' } as const
  await using kafka = new Kafka({ brokers: [`127.0.0.1:${node.addresses.get('CLIENTS')!.port}`], sasl })
  expect(await kafka.admin().transactions.producers('orders')).toHaveLength(1)

  await fetch(`${url}/api/session`, { method: 'DELETE', headers: { cookie: first.cookie } })
  const readAll = async (): Promise<void> => {
    while (!(await first.lines.read()).done);
  }
  await expect(readAll()).rejects.toThrow('terminated')
  for (let n = 0; n < 3; n++) expect((await second.lines.read()).done).toBe(false)
  await second.lines.cancel()
})

it('adds a user, who can log in', async () => {
  const url = await serve()
  const send = async (method: string, path: string, body: object): Promise<unknown> => {
    const headers = { 'content-type': 'application/json', ...ADMIN }
    return await (await fetch(url + path, { method, headers, body: JSON.stringify(body) })).json()
  }
  const logIn = async (): Promise<number> => (await fetch(`${url}/api/session`, { headers: basic('bob:ü') })).status
  expect(await logIn()).toBe(401)
  expect(await send('POST', '/api/users', { name: 'bob', password: 'ü' })).toEqual({})
  const users = await fetch(`${url}/api/users`, { headers: ADMIN })
  expect(await users.json()).toEqual({ users: [{ name: 'bob', mechanisms: ['SCRAM-SHA-512'] }] })
  expect(await logIn()).toBe(200)
  await send('DELETE', '/api/users/bob', {})
  expect(await (await fetch(`${url}/api/users`, { headers: ADMIN })).json()).toEqual({ users: [] })
})

it('S7: gives the metrics to users who may see the cluster', async () => {
  const url = await serve()
  const status = async (headers: Record<string, string> = {}): Promise<number> =>
    (await fetch(`${url}/metrics`, { headers })).status
  expect(await status()).toBe(401)
  expect(await status(basic('admin:wrong'))).toBe(401)
  expect(await status(ALICE)).toBe(403)
  const refused = await (await fetch(`${url}/metrics`, { headers: ALICE })).text()
  expect(refused).toContain('ottla acl add describe --user alice --cluster')
  expect(await status(ADMIN)).toBe(200)
  expect((await fetch(`${url}/readyz`)).status).toBe(200)
})

it.each([{}, { 'authorizer.class.name': '' }])(
  'S7: authenticates users on a controller-only node (%#)',
  async (more) => {
    const { http } = await start({
      ...more,
      'process.roles': 'controller',
      listeners: 'CONTROLLER://127.0.0.1:0',
      'controller.quorum.bootstrap.servers': '127.0.0.1:0',
      'listener.security.protocol.map': 'CONTROLLER:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN',
      'sasl.mechanism.controller.protocol': 'PLAIN',
      'listener.name.controller.plain.sasl.jaas.config': USERS,
    })
    const status = async (headers: Record<string, string>): Promise<number> =>
      (await fetch(`http://127.0.0.1:${http!.port}/metrics`, { headers })).status
    expect(await status({})).toBe(401)
    expect(await status(ADMIN)).toBe(200)
  },
)

it('S61: logs in to the registry and to Kafka Connect as its user', async () => {
  const logins: unknown[] = []
  const service = createServer(({ headers }, response) => {
    logins.push(headers.authorization)
    response.writeHead(403).end('{}')
  })
  await once(service.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    vi.unstubAllEnvs()
    service.close()
  })
  for (const name of ['OTTLA_REGISTRY', 'OTTLA_CONNECT']) {
    vi.stubEnv(name, `http://127.0.0.1:${(service.address() as AddressInfo).port}`)
  }
  const url = await serve()
  const headers = { ...ADMIN, 'content-type': 'application/json' }
  await fetch(`${url}/api/topics`, { method: 'POST', headers, body: JSON.stringify({ name: 'orders', partitions: 1 }) })
  for (const path of ['/api/topics/orders/schema', '/api/connectors']) {
    expect(await (await fetch(url + path, { headers })).text()).not.toContain('admin-secret')
    expect(new Set(logins.splice(0)), path).toEqual(new Set([ADMIN.authorization]))
  }
})
