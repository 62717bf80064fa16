/**
 * The behaviour that all HTTP services share. Each runs as its own process, in front of a cluster with SASL and ACLs.
 *
 * @module-tag heavy
 */
import { once } from 'node:events'
import { type ClientRequest, type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { Ottla } from '@ottla/cli/test-support'
import type { RunningKafka } from '@ottla/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { basic, bearer, SECURED_WITH_OAUTH, startCluster } from './cluster.test-support.ts'

const EVENTUALLY = { timeout: 20_000 }
const ADMIN = basic('admin')
const MCP_TOKEN = 'sesame'
const JSON_TYPE = { 'content-type': 'application/json' }
const CLIENT_PROPERTIES = [
  'security.protocol=SASL_PLAINTEXT',
  'sasl.mechanism=PLAIN',
  'sasl.jaas.config=PlainLoginModule required username="admin" password="secret";',
]

interface Contract {
  readonly name: string
  readonly command: string
  /** A GET route that requires authentication. */
  readonly readPath: string
  /** A POST route with a JSON body, and a field of that body. */
  readonly writePath: string
  readonly bodyField: string
  /** The service's own error body for a wrong password. */
  readonly unauthorized: object
  /** False if the service has only the user who started it. */
  readonly hasClusterUsers: boolean
  /** So many uploads of this size exceed the quota of one principal. */
  readonly flood: { readonly requests: number; readonly bytes: number }
  readonly openApiPath: string
}

const DEFAULTS = { hasClusterUsers: true, flood: { requests: 101, bytes: 10 }, openApiPath: '/openapi.json' }
const CONTRACTS: readonly Contract[] = [
  {
    ...DEFAULTS,
    name: 'console',
    command: 'console',
    readPath: '/api/topics',
    writePath: '/api/topics',
    bodyField: 'partitions',
    unauthorized: { error: { code: 'WRONG_PASSWORD' } },
    hasClusterUsers: false,
    openApiPath: '/api/openapi.json',
  },
  {
    ...DEFAULTS,
    name: 'registry',
    command: 'registry',
    readPath: '/subjects',
    writePath: '/subjects/{subject}/versions',
    bodyField: 'schema',
    unauthorized: { error_code: 401 },
  },
  {
    ...DEFAULTS,
    name: 'Connect',
    command: 'connect start -X offset.storage.partitions=1 -X status.storage.partitions=1',
    readPath: '/connectors',
    writePath: '/connectors',
    bodyField: 'config',
    unauthorized: { error_code: 401 },
  },
  {
    ...DEFAULTS,
    name: 'gateway',
    command: 'gateway',
    readPath: '/topics',
    writePath: '/topics/{topic}/records',
    bodyField: 'records',
    unauthorized: { error_code: 40_101 },
    flood: { requests: 9, bytes: 8_000_000 },
  },
  {
    ...DEFAULTS,
    name: 'SQL server',
    command: 'sql server',
    readPath: '/sources',
    writePath: '/ksql',
    bodyField: 'ksql',
    unauthorized: { '@type': 'generic_error', error_code: 40_100 },
  },
]

function spawn(cluster: RunningKafka, command: string, port = '0', mcpToken = MCP_TOKEN): Ottla {
  const properties = CLIENT_PROPERTIES.flatMap((property) => ['-X', property])
  const service = new Ottla([...command.split(' '), '-b', cluster.bootstrapServers, '--port', port, ...properties], {
    env: { OTTLA_MCP_TOKEN: mcpToken },
  })
  onTestFinished(async () => {
    service.child.kill('SIGKILL')
    await service.ended
  })
  return service
}

async function urlOf(service: Ottla): Promise<string> {
  return /http:\/\/[^\s/]+/.exec(await service.says('\n'))![0]
}

/** `admin` and `bob` have all permissions. */
async function start(command: string): Promise<{ cluster: RunningKafka; service: Ottla; url: string }> {
  const config = { ...SECURED_WITH_OAUTH, 'super.users': 'User:admin;User:bob' }
  const { cluster } = await startCluster({ topics: ['orders'], config })
  const service = spawn(cluster, command)
  return { cluster, service, url: await urlOf(service) }
}

/** Sends a POST if there is a body. Unlike `fetch`, it adds none of a browser's headers. */
async function send(url: string, headers: object = {}, body?: string | Buffer) {
  const method = body === undefined ? 'GET' : 'POST'
  const sent = request(url, { method, agent: false, headers: { ...JSON_TYPE, ...headers } }).end(body)
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  return { status: response.statusCode!, headers: response.headers, body: await text(response) }
}

async function statusOf(...args: Parameters<typeof send>): Promise<number> {
  return (await send(...args)).status
}

/** Withholds the last byte of the body. */
function beginUpload(url: string, bytes: number, credentials: object = ADMIN): ClientRequest {
  const headers = { ...JSON_TYPE, ...credentials, 'content-length': bytes + 1 }
  const upload = request(url, { method: 'POST', headers }).on('error', () => {})
  upload.write(Buffer.alloc(bytes, ' '))
  return upload
}

describe.each(CONTRACTS)('$name', (contract) => {
  const { command, readPath, hasClusterUsers, flood } = contract
  const writePath = contract.writePath.replace(/\{\w+\}/, 'orders')

  it('authenticates every request, and audits logins without their secrets', async () => {
    const { url, service } = await start(command)
    const challenge = { status: 401, headers: { 'www-authenticate': 'Basic realm="Ottla"' } }
    expect(await statusOf(url + readPath, ADMIN)).toBe(200)
    expect(await send(url + readPath)).toMatchObject(challenge)
    expect(await send(url + writePath, {}, '{}')).toMatchObject(challenge)
    const rejected = await send(url + readPath, basic('admin', 'hunter2'))
    expect(rejected).toMatchObject(challenge)
    expect(JSON.parse(rejected.body)).toMatchObject(contract.unauthorized)
    for (const invalid of [
      { authorization: 'Digest x' },
      basic('hunter2'),
      basic('admin\0admin'),
      bearer('admin', 2),
    ]) {
      expect(await statusOf(url + readPath, invalid), invalid.authorization).toBe(401)
    }
    expect(await statusOf(url + readPath, bearer('bob'))).toBe(hasClusterUsers ? 200 : 401)
    expect(await statusOf(url + readPath, { ...ADMIN, origin: 'https://evil.example' })).toBe(403)
    await expect
      .poll(() => service.err, EVENTUALLY)
      .toMatch(/logged in principal=User:admin .*login failed principal=User:admin .*login failed principal="" /s)
    expect(service.err).not.toMatch(/hunter2|secret|eyJ/)
  })

  it('S28: throttles password guessing', async () => {
    const { url } = await start(command)
    await send(url + readPath, basic('admin', 'wrong'))
    const guesses = Array.from({ length: 110 }, async (_, n) => {
      const response = await send(url + readPath, basic('admin', `guess-${n}`))
      expect(response.status).toBe(429)
      return response.headers['retry-after']
    })
    expect(await Promise.any(guesses)).toBe('60')
    expect(await statusOf(url + readPath, basic('bob'))).toBe(hasClusterUsers ? 200 : 401)
  })

  it('limits bodies, and the share of one principal', async () => {
    const { url } = await start(command)
    expect(await statusOf(url + writePath, ADMIN, '{')).toBe(400)
    expect(await statusOf(url + writePath, ADMIN, Buffer.alloc(20_000_000, ' '))).toBe(413)
    expect(await statusOf(url + writePath, ADMIN, `[${'1,'.repeat(300_000)}1]`)).toBe(413)
    const statuses = new Set<number | undefined>()
    const uploads = Array.from({ length: flood.requests }, () =>
      beginUpload(url + writePath, flood.bytes).on('response', ({ statusCode }) => statuses.add(statusCode)),
    )
    await expect.poll(() => [...statuses], EVENTUALLY).toEqual([429])
    const malformed = Buffer.alloc(flood.bytes, 'x')
    expect(await statusOf(url + writePath, basic('bob'), malformed)).toBe(hasClusterUsers ? 400 : 401)
    for (const upload of uploads) upload.destroy()
    await expect.poll(() => statusOf(url + writePath, ADMIN, malformed), EVENTUALLY).toBe(400)
  })

  it('describes its request bodies in OpenAPI', async () => {
    const { url } = await start(command)
    const { body } = await send(url + contract.openApiPath, ADMIN)
    const schema = ['paths', contract.writePath, 'post', 'requestBody', 'content', 'application/json', 'schema']
    expect(JSON.parse(body)).toHaveProperty([...schema, 'properties', contract.bodyField])
  })
})

describe.each([...CONTRACTS, { name: 'MCP server', command: 'mcp' }])('$name', ({ command }) => {
  it('is ready only while it reaches a broker', async () => {
    const { cluster, url } = await start(command)
    await expect.poll(() => statusOf(`${url}/readyz`), EVENTUALLY).toBe(200)
    await cluster.broker(1).kill()
    await expect.poll(() => statusOf(`${url}/readyz`), EVENTUALLY).toBe(503)
    expect(await statusOf(`${url}/healthz`)).toBe(200)
    await cluster.broker(1).start()
    await expect.poll(() => statusOf(`${url}/readyz`), EVENTUALLY).toBe(200)
  })

  it('does not start if its port is in use', async () => {
    const { cluster, url } = await start(command)
    const { port } = new URL(url)
    const second = spawn(cluster, command, port)
    await expect(urlOf(second)).rejects.toThrow(`port ${port} on 127.0.0.1 is in use`)
    expect((await second.ended).code).toBe(1)
  })
})

// It speaks JSON-RPC, and has one static token instead of users.
describe('MCP server', () => {
  const agent = { authorization: `Bearer ${MCP_TOKEN}`, accept: 'application/json, text/event-stream' }
  const intruder = { authorization: 'Bearer hunter2' }
  const ping = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'ping' })

  it('authenticates every request, and audits logins without their secrets', async () => {
    const { url, service, cluster } = await start('mcp')
    expect(await statusOf(`${url}/mcp`, agent, ping)).toBe(200)
    for (const invalid of [{}, intruder, ADMIN, bearer('admin'), basic('token', MCP_TOKEN), basic('token', '')]) {
      const rejected = await send(`${url}/mcp`, invalid, ping)
      expect(rejected).toMatchObject({ status: 401, headers: { 'www-authenticate': 'Bearer' } })
      expect(rejected.body).toContain('OTTLA_MCP_TOKEN')
    }
    expect(await statusOf(`${url}/mcp`, { ...agent, origin: 'https://evil.example' }, ping)).toBe(403)
    await expect.poll(() => service.err, EVENTUALLY).toMatch(/logged in principal=Bearer:token .*login failed/s)
    expect(service.err).not.toMatch(/hunter2|sesame|secret|eyJ/)
    await expect(urlOf(spawn(cluster, 'mcp', '0', 'open sesame'))).rejects.toThrow('must not contain whitespace')
  })

  it('S28: throttles a repeated wrong token, without locking out the agent', async () => {
    const { url } = await start('mcp')
    await send(`${url}/mcp`, intruder, ping)
    const guesses = Array.from({ length: 110 }, async () => {
      expect(await statusOf(`${url}/mcp`, intruder, ping)).toBe(429)
    })
    await Promise.any(guesses)
    expect(await statusOf(`${url}/mcp`, agent, ping)).toBe(200)
  })

  it('limits open requests', async () => {
    const { url } = await start('mcp')
    const statuses = new Set<number | undefined>()
    const uploads = Array.from({ length: 101 }, () =>
      beginUpload(`${url}/mcp`, 10, agent).on('response', ({ statusCode }) => statuses.add(statusCode)),
    )
    await expect.poll(() => [...statuses], EVENTUALLY).toEqual([429])
    for (const upload of uploads) upload.destroy()
    await expect.poll(() => statusOf(`${url}/mcp`, agent, ping), EVENTUALLY).toBe(200)
  })
})

it('the registry applies the ACLs of the bearer token that the gateway forwards', async () => {
  const { cluster, kafka } = await startCluster({ topics: ['orders'], config: SECURED_WITH_OAUTH })
  await kafka.admin().acls.create({ principal: 'User:bob', operation: 'write', resource: 'topic', name: 'orders' })
  const registry = await urlOf(spawn(cluster, 'registry'))
  const gateway = await urlOf(spawn(cluster, `gateway --registry ${registry}`))
  const schema = JSON.stringify({ schema: '"long"' })
  expect(await statusOf(`${registry}/subjects/orders-value/versions`, ADMIN, schema)).toBe(200)
  const produce = (value: unknown): Promise<number> =>
    statusOf(`${gateway}/topics/orders/records`, bearer('bob'), JSON.stringify({ records: [{ value }] }))
  expect(await produce(7)).toBe(200)
  expect(await produce('not a long')).toBe(422)
  expect(await statusOf(`${registry}/subjects/payments-value/versions`, bearer('bob'), schema)).toBe(403)
})

it('the gateway audits issued tokens and denied requests, but never logs a token', async () => {
  const { url, service } = await start('gateway')
  const { token } = JSON.parse((await send(`${url}/tokens`, ADMIN, '{"read":["orders"]}')).body) as { token: string }
  expect(await statusOf(`${url}/topics/orders/records?t%6Fken=${token}`, {}, '{}')).toBe(403)
  await expect.poll(() => service.err, EVENTUALLY).toMatch(/POST \/tokens.*refused principal=User:admin .*HTTP_403/s)
  expect(service.err).not.toContain('ottla_')
})

it('a standalone console audits an export with its user', async () => {
  const { service, url } = await start('console')
  expect(await statusOf(`${url}/api/topics/orders/export`, ADMIN)).toBe(200)
  await expect.poll(() => service.err, EVENTUALLY).toMatch(/principal=User:admin .*Export.*orders/)
})
