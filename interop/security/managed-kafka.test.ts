// Runs the properties and the code of the guide to managed Kafka against Apache Kafka and oidc-provider.
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseProperties } from '@ottla/base'
import { Kafka, readClientProperties } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { codeBlocks, readManual } from '@ottla/testing/test-support'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { rootDir } from '../harness/cache.ts'
import { type Child, sleep, startChild, stopChild, until } from '../harness/process.ts'
import { formatOttla, ottlaChild, runOttla } from '../harness/targets/ottla.ts'
import { combinedProperties, propertiesText } from '../harness/targets/properties.ts'
import { TOKEN_LIFETIME_MS } from './managed/identity-provider.ts'
import { type Listener, startProviders } from './managed/providers.ts'

type Properties = Record<string, string>

const POLL_OPTIONS = { timeout: 60_000, interval: 250 }
const PAGE = 'applications/managed-kafka.md'
const SECTIONS: Readonly<Record<string, Listener>> = {
  'OAuth client credentials': 'SASL',
  'Confluent Cloud': 'SASL',
  'Amazon MSK': 'MSK',
  'Azure Event Hubs': 'HUBS',
  Aiven: 'MTLS',
}

const providers = await startProviders()
const { dir, issuer, addressOf } = providers
const registryPort = await freePort()
const kafka = new Kafka({ brokers: [addressOf('PLAINTEXT')], logger: 'error' })
const producer = kafka.producer()
await producer.send('orders', { value: 'first' })
symlinkSync(join(rootDir, 'node_modules'), join(dir, 'node_modules'))

/** The properties files of a section. Only their addresses are changed. */
function filesOf(section: string): string[] {
  return codeBlocks(readManual(PAGE, section), 'properties').map((text) =>
    text
      .replace(/(?<=bootstrap\.servers=).*/, addressOf(SECTIONS[section]!))
      .replace(/(?<=schema\.registry\.url=).*/, `https://127.0.0.1:${registryPort}`)
      .replace('https://login.example.com', issuer.url),
  )
}

function write(name: string, content: string | Properties): string {
  writeFileSync(join(dir, name), typeof content === 'string' ? content : propertiesText(content))
  return join(dir, name)
}

function printed(child: Child, pattern: RegExp): Promise<string> {
  return until(
    String(pattern),
    POLL_OPTIONS.timeout,
    () => {
      const match = pattern.exec(child.output())?.[0]
      if (match === undefined && child.ended()) throw new Error(child.output())
      return match
    },
    () => child.output(),
  )
}

function start(...args: readonly string[]): Child {
  const child = ottlaChild(args, dir)
  onTestFinished(async () => {
    await stopChild(child)
    expect(child.output()).not.toMatch(/_SECRET|eyJ/)
  })
  return child
}

const prefixed = (prefix: string, properties: Properties): Properties =>
  Object.fromEntries(Object.entries(properties).map(([name, value]) => [prefix + name, value]))
const recordsOf = (topic: string, brokers: string): Promise<string> => runOttla(['consume', topic, '-e', '-b', brokers])

const oauth = Object.fromEntries(parseProperties(filesOf('OAuth client credentials')[0]!))
const iam = Object.fromEntries(parseProperties(filesOf('Amazon MSK')[0]!))
const oauthFile = write('oauth.properties', oauth)
const registry = ottlaChild(
  ['registry', '--config', oauthFile, `--port=${registryPort}`, '--certificate=public.pem'],
  dir,
)
afterAll(async () => {
  await Promise.all([kafka.close(), stopChild(registry)])
  await providers.stop()
})
await printed(registry, /https:/)

const examples = Object.keys(SECTIONS).flatMap((name) => filesOf(name).map((text, index) => ({ name, index, text })))

test.each(examples)('file $index of $name works for commands and the service', async ({ name, index, text }) => {
  write('client.properties', text)
  const creation = start('profile', 'create', 'cloud', '--config', 'client.properties')
  expect(await creation.exited, creation.output()).toBe(0)
  expect(await runOttla(['topic', 'ls', '--profile', 'cloud'])).toContain('orders')
  if (text.includes('schema.registry.url')) await runOttla(['schema', 'ls', '--profile', 'cloud'])

  const program = codeBlocks(readManual(PAGE), 'js')[0]!
  const variant = codeBlocks(readManual(PAGE, name), 'js').find((block) => block.startsWith('const options'))
  const script = write(
    'service.mjs',
    program.replace(/const options.*/, (line) => variant ?? line),
  )
  const port = await freePort()
  const service = startChild(process.execPath, [script], { PORT: String(port) }, dir)
  onTestFinished(async () => {
    await stopChild(service)
  })
  await producer.send('orders', { value: `${name} ${index}` })
  await printed(service, new RegExp(`order: ${name} ${index}`))
  await expect.poll(async () => (await fetch(`http://127.0.0.1:${port}`)).text(), POLL_OPTIONS).toBe('up')
  expect(await stopChild(service), service.output()).toBe(0)
  expect(await kafka.admin().groups.describe('billing')).toMatchObject([{ members: [] }])
  expect(await kafka.admin().groups.lag('billing')).toMatchObject([{ lag: 0 }])
})

test('a producer outlives several tokens and failed refreshes', async () => {
  const overrides = { 'ssl.ca.location': join(dir, 'public.cert') }
  await using client = new Kafka(await readClientProperties(oauthFile, { overrides }))
  const sender = client.producer()
  await sender.send('renewals', { value: '0' })
  issuer.state.failures = 5
  for (let offset = 1; offset <= 30; offset++) {
    expect(await sender.send('renewals', { value: String(offset) })).toMatchObject({ offset })
    await sleep(TOKEN_LIFETIME_MS / 10)
  }
  expect(issuer.state.failures).toBe(0)
})

test('a command retries an outage of the token endpoint', async () => {
  issuer.state.failures = 3
  expect(await runOttla(['topic', 'ls', '--config', oauthFile])).toContain('orders')
})

test.each([
  ['invalid_client', propertiesText(oauth).replace('CLIENT_SECRET', 'WRONG_SECRET')],
  ['TLS handshake', propertiesText({ ...oauth, 'https.ca.location': 'ca.pem' })],
  ['SASL_AUTHENTICATION_FAILED', propertiesText(iam).replace('required', 'required awsProfileName=stranger')],
  ['AWS credentials', propertiesText(iam).replace('required', 'required awsProfileName=missing')],
])('a command fails with "%s"', async (message, text) => {
  const command = start('topic', 'ls', '--config', write('wrong.properties', text))
  expect(await command.exited, command.output()).toBe(4)
  await expect.poll(() => command.output()).toContain(message)
})

describe.each([
  ['oauth', oauth],
  ['iam', iam],
])('with %s', (name, login) => {
  const file = write(`${name}.properties`, login)

  test('a backup is created', async () => {
    await runOttla(['backup', 'create', join(dir, `backup-${name}`), '--config', file])
  })

  test('the console shows the topics', async () => {
    const child = start('console', '--config', file, '--port=0')
    const password = await printed(child, /(?<=with the password )\S+/)
    const url = await printed(child, /http:\/\/[\d.:]+/)
    const response = await fetch(`${url}/api/topics`, {
      headers: { authorization: `Basic ${btoa(`console:${password}`)}` },
    })
    expect(await response.text()).toContain('orders')
  })

  test.each([
    ['gateway', '/topics'],
    ['sql server', '/ksql'],
  ])('the %s accepts a token, and nobody without one', async (command, path) => {
    const url = await printed(start(...command.split(' '), '--config', file, '--port=0'), /http:\/\/[\d.:]+/)
    const { sasl } = await readClientProperties(file, {
      overrides: { 'ssl.ca.location': join(dir, 'public.cert') },
      mskSigner: () => import('@ottla/object-store/msk-signer'),
    })
    if (sasl?.mechanism !== 'oauthbearer') throw new Error('no token login')
    const request = path === '/ksql' ? { method: 'POST', body: '{"ksql":"show topics;"}' } : {}
    const send = (headers: Properties) =>
      fetch(url + path, { ...request, headers: { 'content-type': 'application/json', ...headers } })
    expect((await send({})).status).toBe(401)
    expect(await (await send({ authorization: `Bearer ${(await sasl.token()).value}` })).text()).toContain('orders')
  })

  test('a broker mirrors the cluster', async () => {
    const port = await freePort()
    const settings = { 'ottla.mirror.trusted.files': file, 'broker.session.timeout.ms': 9000 }
    const config = write('mirror.properties', combinedProperties(port, await freePort(), join(dir, name), settings))
    await formatOttla(config, 'AAAAAAAAAAAAAAAAAAAAAg')
    await printed(start('start', '-c', config), /ready in/)
    const source = ['--from', login['bootstrap.servers']!, '--from-config', file]
    await runOttla(['mirror', 'create', 'dr', ...source, '--topics', 'orders', '-b', `127.0.0.1:${port}`])
    await expect.poll(() => recordsOf('orders', `127.0.0.1:${port}`), POLL_OPTIONS).toContain('first')
  })

  test('MirrorMaker copies a topic', async () => {
    await using target = await startKafka()
    const topics = ['', 'offset-syncs.topic.', 'heartbeats.topic.', 'checkpoints.topic.']
    const config = write('mm2.properties', {
      clusters: 'A,B',
      ...prefixed('A.', login),
      'B.bootstrap.servers': target.bootstrapServers,
      'A->B.enabled': 'true',
      'A->B.topics': 'orders',
      ...Object.fromEntries(topics.map((topic) => [`${topic}replication.factor`, '1'])),
    })
    const child = start('mirror-maker', config)
    await printed(child, /a replication flow is emitting only heartbeats/)
    await expect.poll(() => recordsOf('A.orders', target.bootstrapServers), POLL_OPTIONS).toContain('first')
    expect(await runOttla(['mirror-maker', config, '--status'])).toContain('waiting')
    await stopChild(child)
  })

  test('a restricted Connect worker and its connector keep their logins', async () => {
    const source = login['bootstrap.servers']!
    const config = write('worker.properties', {
      ...login,
      ...prefixed('producer.', login),
      'group.id': name,
      ...Object.fromEntries(['config', 'offset', 'status'].map((kind) => [`${kind}.storage.topic`, `${name}-${kind}`])),
      'ottla.connector.allowed.addresses': source,
      'ottla.connector.allowed.iam.brokers': source,
      'ottla.connector.allowed.token.urls': `${issuer.url}/token`,
    })
    const worker = start(
      'connect',
      'start',
      '--config',
      config,
      '--port=0',
      '--users',
      write('users', 'admin=password'),
    )
    const url = await printed(worker, /(?<=connect: )\S+/)
    const response = await fetch(`${url}/connectors/copy/config`, {
      method: 'PUT',
      headers: { authorization: `Basic ${btoa('admin:password')}`, 'content-type': 'application/json' },
      body: JSON.stringify({
        'connector.class': 'org.apache.kafka.connect.mirror.MirrorSourceConnector',
        ...prefixed('source.cluster.', { ...login, alias: name }),
        'target.cluster.alias': 'target',
        'value.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter',
        topics: 'orders',
        'replication.factor': '1',
        'offset-syncs.topic.replication.factor': '1',
      }),
    })
    const body = await response.text()
    expect(response.status, body).toBe(201)
    expect(body).not.toContain('_SECRET')
    const copied = (): Promise<string> => recordsOf(`${name}.orders`, addressOf('PLAINTEXT'))
    await expect.poll(copied, POLL_OPTIONS).toContain('first')
    if (login === oauth) await sleep(TOKEN_LIFETIME_MS)
    await producer.send('orders', { value: `later with ${name}` })
    await expect.poll(copied, POLL_OPTIONS).toContain(`later with ${name}`)
    expect(worker.output()).not.toContain('may not reach')
  })
})
