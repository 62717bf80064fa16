/** `ottla console` with several clusters. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startKafka } from '@ottla/testing'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { failureOf, Ottla, removeScratch, scratchDir } from '../child.test-support.ts'
import { type ClusterChoice, selectClusters } from './console-clusters.ts'

afterEach(() => {
  vi.unstubAllEnvs()
  removeScratch()
})

function useProfiles(profiles: object): void {
  const home = scratchDir()
  mkdirSync(join(home, 'ottla'))
  writeFileSync(join(home, 'ottla', 'profiles.json'), JSON.stringify({ current: null, profiles }))
  vi.stubEnv('XDG_CONFIG_HOME', home)
}

it('keeps topics, logins and registries apart, and works while a cluster is down', async () => {
  await using open = await startKafka({ topics: ['orders'] })
  const login = {
    'bootstrap.servers': '127.0.0.1:1',
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'PLAIN',
    'sasl.username': 'ann',
  }
  useProfiles({ eu: { ...login, 'sasl.password': 'one' }, us: { ...login, 'sasl.password': 'two' } })
  const args = ['--profile', 'eu', '--profile', 'us', '-b', `local=${open.bootstrapServers}`, '--port', '0']
  const started = new Ottla(['console', ...args, '--registry', 'eu=http://127.0.0.1:1'])
  onTestFinished(async () => {
    started.child.kill()
    await started.ended
  })
  const [base] = /http:\/\/[^/]+/.exec(await started.says('console of local'))!
  const get = (path: string, cookie = ''): Promise<Response> =>
    fetch(base + path, { headers: { cookie }, redirect: 'manual' })
  const post = (path: string, body: object): Promise<Response> =>
    fetch(base + path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
  expect(await (await get('/api/clusters')).json()).toEqual({ clusters: ['eu', 'us', 'local'] })
  expect((await get('/topics?filter=a')).headers.get('location')).toBe('/clusters/eu/topics?filter=a')
  for (const path of ['/api/topics', '/clusters/other/api/topics']) expect((await get(path)).status).toBe(404)
  expect(await (await get('/clusters/local/api/topics')).json()).toMatchObject({ topics: [{ name: 'orders' }] })
  expect(await (await get('/clusters/local/api/schemas')).text()).toContain('has no schema registry')
  expect(await (await get('/clusters/local/api/connectors')).text()).toContain('No Connect worker')

  expect((await post('/clusters/us/api/session', { name: 'ann', password: 'one' })).status).toBe(401)
  const given = (await post('/clusters/eu/api/session', { name: 'ann', password: 'one' })).headers.get('set-cookie')!
  expect(given).toContain('Path=/clusters/eu;')
  expect((await get('/clusters/eu/api/session', given.split(';')[0])).status).toBe(200)
  expect((await get('/clusters/us/api/session', given.split(';')[0])).status).toBe(401)
})

it('gives each cluster only its own services, and rejects options that would apply to all', async () => {
  useProfiles({ eu: { 'bootstrap.servers': 'eu:1', 'console.registry.url': 'http://eu' } })
  vi.stubEnv('OTTLA_REGISTRY', 'http://any')
  const choose = (choice: Partial<ClusterChoice>): Promise<unknown> => selectClusters({ X: [], ...choice })
  expect(await choose({ profile: ['eu'], brokers: ['a:1,b:1', 'us=c:1'], connect: ['us=http://c?d=e'] })).toMatchObject(
    [
      { name: 'eu', services: { registry: { url: 'http://eu' }, worker: null } },
      { name: 'a-1', services: { registry: null, worker: null } },
      { name: 'us', services: { registry: null, worker: { url: 'http://c?d=e' } }, options: { brokers: 'c:1' } },
    ],
  )
  expect(await choose({ brokers: ['a:1'] })).toMatchObject([{ services: { registry: { url: 'http://any' } } }])
  expect(await choose({ profile: ['eu'], brokers: ['a:1'] })).toMatchObject([
    { options: { profile: 'eu', brokers: 'a:1' } },
  ])
  const brokers = ['a=a:1', 'b=b:1']
  await expect(choose({ brokers, X: ['sasl.password=x'] })).rejects.toThrow('apply only to a single cluster')
  await expect(choose({ brokers, registry: ['http://a'] })).rejects.toThrow(
    'NAME=URL, where NAME is one of these clusters: a, b',
  )
  await expect(choose({ brokers: ['a=a:1', 'a=b:1'] })).rejects.toThrow('duplicate cluster name a')
  await expect(choose({ brokers: ['a=a:1', '..=b:1'] })).rejects.toThrow('invalid cluster name')
})

it("does not lend the operator's login in schema.registry.url to single sign-on users", async () => {
  useProfiles({})
  const X = [
    'console.oidc.issuer=https://login.example.com',
    'console.oidc.client.id=console',
    'console.oidc.public.url=https://kafka.example.com',
    'schema.registry.url=https://operator:secret@a.example.com/,https://operator:secret@b.example.com/',
  ]
  const [cluster] = await selectClusters({ X }, { hasSingleSignOn: true })
  expect(cluster!.services.registry).toEqual({
    url: 'https://a.example.com/,https://b.example.com/',
    isConfigured: true,
  })
})

it('does not expose a cluster without a login through the public URL of another', async () => {
  const eu = {
    'security.protocol': 'SASL_SSL',
    'console.oidc.issuer': 'https://login.example.com',
    'console.oidc.client.id': 'console',
    'console.oidc.public.url': 'https://kafka.example.com',
  }
  useProfiles({ eu })
  const started = new Ottla(['console', '--profile', 'eu', '-b', 'local=127.0.0.1:1', '--port', '0'])
  onTestFinished(() => void started.child.kill())
  await started.ended
  expect(started.err).toContain('cluster local does not use authentication')
})

it.for<[string[], string]>([
  [['--host', '0.0.0.0', '--trusted-proxies', '10.0.0.0/8'], 'without a login'],
  [['--trusted-proxies', '127.0.0.1'], 'without a login'],
  [['--base-path', '/kafka'], 'without a login'],
  [['--host', '0.0.0.0', '--users', 'USERS'], 'without TLS'],
  [['--read-only', 'prod'], 'names none of these clusters'],
  [['-X', 'console.read.only=yes'], 'expected true or false'],
  [['-X', 'console.service.topics=cdc-*'], 'expected exact names'],
  [
    ['issuer=https://a.example', 'client.id=a', 'public.url=https://b.example', 'service.account=true'].flatMap(
      (setting) => ['-X', `console.oidc.${setting}`],
    ),
    'requires roles',
  ],
])('refuses to start with %j', async ([options, message]) => {
  const users = join(scratchDir(), 'users')
  writeFileSync(users, 'ann=secret')
  const args = options.map((arg) => arg.replace('USERS', users))
  expect(await failureOf(['console', '-b', '127.0.0.1:1', ...args])).toContain(message)
})

it('gives the users of a file their roles, and audits their changes by name', async () => {
  await using broker = await startKafka()
  const users = join(scratchDir(), 'users')
  writeFileSync(users, 'ann=one\nbob=two,read')
  const args = ['-b', broker.bootstrapServers, '--port', '0', '--users', users, '--base-path', '/kafka/']
  const started = new Ottla(['console', ...args])
  onTestFinished(async () => {
    started.child.kill()
    await started.ended
  })
  const [url] = /http:\S+/.exec(await started.says('--users file'))!
  const create = async (credentials: string): Promise<number> => {
    const headers = { authorization: `Basic ${btoa(credentials)}`, 'content-type': 'application/json' }
    return (await fetch(`${url}/api/topics`, { method: 'POST', headers, body: '{"name":"orders"}' })).status
  }
  expect([await create('ann:two'), await create('bob:two'), await create('ann:one')]).toEqual([401, 403, 200])
  writeFileSync(users, 'bob=two,readonly')
  expect(await failureOf(['console', ...args])).toContain('unknown suffix')
  await expect.poll(() => started.err).toMatch(/changed the cluster principal=User:ann .*resource=TOPIC:orders/)
})
