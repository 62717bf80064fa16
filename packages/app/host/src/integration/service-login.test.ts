import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { silentLogger } from '@ottla/base'
import { callWorker, Ottla, removeScratch, run, scratchDir } from '@ottla/cli/test-support'
import { Kafka, type KafkaOptions, topic as typedTopic } from '@ottla/client'
import type { LazyService } from '@ottla/host'
import { startRegistry } from '@ottla/host'
import { ServiceLogin } from '@ottla/host/login'
import { avro } from '@ottla/schema/serdes'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startWorker } from './connect.test-support.ts'
import { ADMIN, ALICE, basic, startBroker } from './users.test-support.ts'

const pemFile = (name: string): string =>
  join(import.meta.dirname, `../../../../cluster/server/testdata/tls/${name}.pem`)
const pem = (name: string): string => readFileSync(pemFile(name), 'utf8')
const ca = pem('ca')

/**
 * Starts a broker that knows its clients by their certificates. Resolves to its address, and to the arguments of a
 * command that uses it.
 */
async function startWithCertificates(): Promise<{ address: string; args: string[] }> {
  const stores = {
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': pemFile('node'),
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': pemFile('ca'),
  }
  const { node } = await startBroker({
    ...stores,
    'listener.security.protocol.map': 'CLIENTS:SSL,CONTROLLER:PLAINTEXT',
    'ssl.client.auth': 'required',
    'allow.everyone.if.no.acl.found': 'true',
  })
  const address = `localhost:${node.addresses.get('CLIENTS')!.port}`
  const properties = Object.entries({ ...stores, 'security.protocol': 'SSL' })
  return { address, args: ['-b', address, '--port', '0', ...properties.flatMap((pair) => ['-X', pair.join('=')])] }
}

it('the users of the cluster log in to its registries, and ACLs say what they may do', async () => {
  const { node } = await startBroker()
  const options: KafkaOptions = {
    brokers: [`127.0.0.1:${node.addresses.get('CLIENTS')!.port}`],
    sasl: { mechanism: 'plain', username: 'admin', password: 'admin-secret' },
    logger: 'error',
  }
  const open = async (): Promise<LazyService> => {
    const registry = await startRegistry({
      host: '127.0.0.1',
      port: 0,
      connect: async () => new Kafka(options),
      login: await ServiceLogin.for(options, '_schemas'),
      tls: { cert: pem('node'), key: pem('node'), ca },
    })
    onTestFinished(() => registry.close())
    await registry.open()
    return registry
  }
  const registries = [await open(), await open()]
  await using kafka = new Kafka(options)
  const topic = { resource: 'topic', name: '_schemas' } as const
  await kafka.admin().acls.create({ ...topic, principal: 'User:alice', operation: 'read' })

  const send = async (at: number, headers: Record<string, string>, schema?: string): Promise<[number, unknown]> => {
    const path = schema === undefined ? '/subjects' : '/subjects/orders-value/versions'
    const method = schema === undefined ? 'GET' : 'POST'
    const sent = request(`${registries[at]!.url}${path}`, { method, headers, ca })
    sent.end(schema === undefined ? undefined : JSON.stringify({ schema }))
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    return [response.statusCode!, JSON.parse(await text(response))]
  }
  expect(await send(0, {})).toMatchObject([401, { error_code: 401, message: expect.any(String) as string }])
  expect((await send(0, basic('admin:wrong')))[0]).toBe(401)
  // One of the registries sends the schema on to the other one.
  for (const at of [0, 1]) expect(await send(at, ADMIN, '"long"')).toMatchObject([200, { id: 1 }])
  expect(await send(1, ALICE)).toEqual([200, ['orders-value']])
  expect(await send(1, ALICE, '"int"')).toMatchObject([403, { error_code: 40301 }])

  const registry = { url: registries[0]!.url, authentication: { username: 'admin', password: 'admin-secret' } }
  const write = async (tls: object): Promise<unknown> => {
    await using client = new Kafka({ ...options, registry: { ...registry, tls } })
    return await client.producer().send(typedTopic('orders', { value: avro('"long"') }), { value: 1 })
  }
  await expect(write({})).rejects.toThrow(/failed: \w*(CERT|SIGNATURE)/)
  await kafka.admin().topics.create({ name: 'orders', partitions: 1 })
  await write({ ca })
})

it('S54: a service that logs in with a certificate needs a file of users', async () => {
  const { address, args } = await startWithCertificates()
  for (const command of [['connect', 'start'], ['registry']]) {
    expect(await run(...command, ...args)).toMatchObject({ code: 2, err: expect.stringContaining('--users') as string })
  }
  onTestFinished(removeScratch)
  const users = join(scratchDir(), 'users')
  writeFileSync(users, 'alice=\n')
  expect((await run('connect', 'start', ...args, '--users', users)).err).toContain('expected one NAME=PASSWORD')

  writeFileSync(users, 'alice=a,b\nbob=b,read\n')
  const options: KafkaOptions = {
    brokers: [address],
    tls: { ca, cert: pem('node'), key: pem('node') },
    logger: 'error',
  }
  const worker = await startWorker(options, { login: await ServiceLogin.for(options, 'connect-configs', users) })
  onTestFinished(() => worker.close())
  const as = (user: string): { url: string } => ({ url: worker.url.replace('//', `//${user}@`) })
  await expect(callWorker(worker, 'names', 'GET', '/connectors')).rejects.toThrow('requires authentication')
  const log = vi.spyOn(process.stderr, 'write')
  onTestFinished(() => log.mockRestore())
  for (const wrong of ['alice:b', 'nobody:']) {
    await expect(callWorker(as(wrong), 'worker', 'GET', '/')).rejects.toThrow('Invalid username or password')
  }
  expect(log.mock.calls.join()).toMatch(/a login failed principal=User:alice .*a login failed principal="" /s)
  expect(await callWorker(as('bob:b'), 'names', 'GET', '/connectors')).toEqual([])
  await expect(callWorker(as('bob:b'), 'accepted', 'DELETE', '/connectors/a')).rejects.toThrow('has read-only access')
  await expect(callWorker(as('alice:a,b'), 'accepted', 'DELETE', '/connectors/a')).rejects.toThrow('not found')
})

it('S54: a worker for other machines needs TLS and users, and says when it is ready', async () => {
  const { args } = await startWithCertificates()
  onTestFinished(removeScratch)
  const users = join(scratchDir(), 'users')
  writeFileSync(users, 'alice=a\n')
  const start = ['connect', 'start', '--host', '0.0.0.0']
  expect((await run(...start)).err).toContain('without TLS')
  expect((await run(...start, '--certificate', pemFile('node'))).err).toContain('--users')
  expect((await run('connect', 'start', '-X', 'listeners=https://:0')).err).toContain('--certificate')
  const small = ['offset', 'status'].flatMap((name) => ['-X', `${name}.storage.partitions=1`])
  const started = new Ottla(['connect', 'start', ...args, ...small, '--certificate', pemFile('node'), '--users', users])
  onTestFinished(async () => {
    started.child.kill()
    await started.ended
  })
  const [url] = /https:\S+/.exec(await started.says('\n'))!
  const status = async (path: string): Promise<number> => {
    const [response] = (await once(request(url + path, { ca }).end(), 'response')) as [IncomingMessage]
    return response.resume().statusCode!
  }
  await vi.waitFor(async () => expect(await status('/readyz')).toBe(200), { timeout: 30_000 })
  expect(await status('/connectors')).toBe(401)
})

it('S61: `ottla console` with a certificate asks for the password that it prints', async () => {
  const { args } = await startWithCertificates()
  const started = new Ottla(['console', ...args])
  onTestFinished(async () => {
    started.child.kill()
    await started.ended
  })
  const [, url, password] = /(http:\S+)\n.* password (\S+)/.exec(await started.says('log in as console'))!
  expect((await fetch(`${url}/api/topics`)).status).toBe(401)
  expect((await fetch(`${url}/api/topics`, { headers: basic('console:wrong') })).status).toBe(401)
  expect((await fetch(`${url}/api/topics`, { headers: basic(`console:${password}`) })).status).toBe(200)
})

it('a connector with its own sasl.jaas.config has only the permissions of this user', async () => {
  const { node } = await startBroker()
  const options: KafkaOptions = {
    brokers: [`127.0.0.1:${node.addresses.get('CLIENTS')!.port}`],
    sasl: { mechanism: 'plain', username: 'admin', password: 'admin-secret' },
    logger: silentLogger,
  }
  const worker = await startWorker(options, { props: { 'security.protocol': 'SASL_PLAINTEXT' } })
  onTestFinished(() => worker.close())
  await callWorker(worker, 'connector', 'PUT', '/connectors/a/config', {
    'connector.class': 'Datagen',
    quickstart: 'users',
    'kafka.topic': 'users',
    'producer.override.sasl.jaas.config': 'PlainLoginModule required username="alice" password="alice-secret";',
  })
  const status = async (): Promise<string> =>
    JSON.stringify(await callWorker(worker, 'status', 'GET', '/connectors/a/status'))
  await vi.waitFor(async () => expect(await status()).toMatch(/FAILED.*users/), { timeout: 30_000, interval: 20 })
  await using kafka = new Kafka(options)
  await kafka.admin().acls.create({ resource: 'topic', name: 'users', principal: 'User:alice', operation: 'write' })
  await callWorker(worker, 'accepted', 'POST', '/connectors/a/tasks/0/restart')
  const end = async (): Promise<number> => (await kafka.admin().offsets.list('users', 'end'))[0]!.offset
  await vi.waitFor(async () => expect(await end()).toBeGreaterThan(0), { timeout: 30_000, interval: 20 })
})
