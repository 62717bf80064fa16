import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readClientProperties } from '@ottla/client'
import type { MirrorStatus } from '@ottla/platform'
import { startKafka } from '@ottla/testing'
import type { Command } from 'commander'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { output, run, runWith } from '../commands.test-support.ts'
import { lazyCommands, loadCommand } from '../lazy-commands.ts'
import { withSourceKafka } from '../mirror/common.ts'
import { program } from '../program.ts'
import { selectClusters } from './console-clusters.ts'
import { resolveNamedRegistry } from './registry-address.ts'

/** These contact no cluster, or take the options and files of Apache Kafka's tools. */
const EXEMPT =
  /^(init|completion|kafka|mirror-maker|supervised-broker|secure init|secure add-node|container [\w-]+|profile (use|ls|delete)|backup (verify|prune|list|keys|erase-key))$/

const directory = mkdtempSync(join(tmpdir(), 'ottla-options-'))
const config = join(directory, 'client.properties')
const cluster = await startKafka({ topics: ['orders'] })
vi.stubEnv('XDG_CONFIG_HOME', directory)
afterAll(async () => {
  vi.unstubAllEnvs()
  await cluster.stop()
  rmSync(directory, { recursive: true })
})

function writeConfig(...lines: readonly string[]): void {
  writeFileSync(config, [`bootstrap.servers=${cluster.bootstrapServers}`, ...lines].join('\n'))
}

/** An HTTP service that records the credentials of each request, and rejects them. */
async function startRecorder(): Promise<{ url: string; seen: (string | undefined)[] }> {
  const seen: (string | undefined)[] = []
  const server = createServer((request, response) => {
    seen.push(request.headers.authorization)
    response.writeHead(403).end('{}')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, seen }
}

it('every command that contacts a cluster or a service has --config, --profile and -X', async () => {
  const check = (command: Command, path: string): void => {
    for (const child of command.commands) check(child, `${path} ${child.name()}`)
    const isGroup = command.commands.length > 0 && command.options.length === 0
    if (isGroup || EXEMPT.test(path)) return
    const flags = command.options.map(({ long, short }) => long ?? short)
    expect(flags, path).toEqual(expect.arrayContaining(['--config', '--profile', '-X']))
  }
  for (const lazy of lazyCommands) check(await loadCommand(lazy, program()), lazy.name)
})

it.each([
  ['basic.auth.credentials.source=USER_INFO\nbasic.auth.user.info=key:hunter/+:2', `Basic ${btoa('key:hunter/+:2')}`],
  ['schema.registry.basic.auth.user.info=key:hunter', `Basic ${btoa('key:hunter')}`],
  ['bearer.auth.credentials.source=STATIC_TOKEN\nbearer.auth.token=hunter', 'Bearer hunter'],
])('commands log in at the registry with %j', async (login, header) => {
  const { url, seen } = await startRecorder()
  writeConfig(`schema.registry.url=${url}`, login)
  await output('profile', 'create', 'cloud', '--config', config)
  await output('profile', 'use')
  const schemaCommands = ['get', 'diff', 'types', 'rules', 'keys', 'tag'].map((name) => `schema ${name} orders-value`)
  for (const command of ['schema ls', ...schemaCommands, 'produce orders', 'asyncapi']) {
    for (const selection of [`--config=${config}`, '--profile=cloud']) {
      const { out, err } = await runWith('1\n', ...command.split(' '), selection)
      expect(new Set(seen.splice(0)), `${command}: ${err}`).toEqual(new Set([header]))
      expect(out + err).not.toContain('hunter')
    }
  }
  const other = await startRecorder()
  await run('schema', 'ls', '--config', config, '--registry', other.url)
  expect(other.seen).toEqual([undefined])
})

it("a rejected token request for the registry is not mistaken for the registry's outage", async () => {
  const { url, seen } = await startRecorder()
  const bearer = ['credentials.source=OAUTHBEARER', `issuer.endpoint.url=${url}`, 'client.id=a', 'client.secret=b']
  writeConfig('schema.registry.url=http://127.0.0.1:1', ...bearer.map((line) => `bearer.auth.${line}`))
  expect(await run('schema', 'ls', '--config', config)).toMatchObject({ code: 4 })
  expect(seen).toEqual([`Basic ${btoa('a:b')}`])
})

it('a profile serves the console, Connect commands and the tools of Apache Kafka', async () => {
  const { url, seen } = await startRecorder()
  writeConfig(`console.connect.url=${url}`, 'schema.registry.url=https://registry', 'basic.auth.user.info=a:b/%')
  await output('profile', 'create', 'cloud', '--config', config)
  await output('profile', 'use')
  await run('connect', 'ls', '--profile', 'cloud')
  expect(seen).toHaveLength(1)
  expect(await output('kafka', 'topics', '--list', '--profile', 'cloud')).toContain('orders')
  expect(await selectClusters({ X: [], profile: ['cloud'] })).toMatchObject([
    { services: { registry: { url: 'https://a:b%2F%25@registry/' } } },
  ])
})

it("a mirror cannot send the user's properties to brokers that the file does not name", async () => {
  const clientIdFor = (from: string): Promise<unknown> =>
    withSourceKafka(
      { from, configFile: config } as MirrorStatus,
      { X: [] },
      async ({ engine }) => engine.options.clientId,
    )
  writeConfig('client.id=private')
  expect(await clientIdFor(cluster.bootstrapServers)).toBe('private')
  writeConfig('client.id=private', 'bootstrap.servers=elsewhere:9092')
  expect(await clientIdFor(cluster.bootstrapServers)).toBe('ottla-cli')
})

it("a mirror cannot use the broker's AWS identity with a file that the operator has not listed", async () => {
  writeConfig('bootstrap.servers=127.0.0.1:1', 'security.protocol=SASL_SSL', 'sasl.mechanism=AWS_MSK_IAM')
  const source = ['--from', '127.0.0.1:1', '--from-config', config, '--topics', '.*']
  const { err } = await run('mirror', 'create', 'dr', ...source, '-b', cluster.bootstrapServers)
  expect(err).toContain('ottla.mirror.trusted.files')
})

function setVariable(name: string, value: string): void {
  vi.stubEnv(name, value)
  onTestFinished(() => void vi.stubEnv(name, undefined))
}

it('registry credentials without a URL go to --registry, but not to $OTTLA_REGISTRY', async () => {
  const { url, seen } = await startRecorder()
  setVariable('OTTLA_REGISTRY', url)
  writeConfig('basic.auth.user.info=a:b')
  const { err } = await run('schema', 'ls', '--config', config)
  await run('schema', 'ls', '--config', config, '--registry', url)
  expect(seen).toEqual([undefined, `Basic ${btoa('a:b')}`])
  expect(err).toContain('not applied without schema.registry.url')
})

it.each([
  ['schema', 'OTTLA_REGISTRY', 'schema.registry.url'],
  ['connect', 'OTTLA_CONNECT', 'console.connect.url'],
])('`%s` warns if the selected properties do not name its service', async (command, variable, property) => {
  setVariable(variable, (await startRecorder()).url)
  writeConfig()
  await output('profile', 'create', 'bare', '--config', config)
  await output('profile', 'use')
  expect((await run(command, 'ls', '--profile', 'bare')).err).toContain(`profile bare does not set ${property}`)
})

it('reads a file with a byte order mark and CRLF', async () => {
  writeFileSync(config, `\uFEFF# Kafka\r\nbootstrap.servers=\\\r\n  ${cluster.bootstrapServers}\r\n`)
  expect(await output('topic', 'ls', '--config', config)).toContain('orders')
  expect(await readClientProperties(config)).toMatchObject({ brokers: [cluster.bootstrapServers] })
})

it("an override also replaces librdkafka's name for the property", async () => {
  writeConfig('metadata.broker.list=127.0.0.1:1')
  expect(await output('topic', 'ls', '--config', config, '-b', cluster.bootstrapServers)).toContain('orders')
  const overrides = { 'bootstrap.servers': 'test:9092' }
  expect(await readClientProperties(config, { overrides })).toMatchObject({ brokers: ['test:9092'] })
})

it('an application learns about the consumer properties that it must set itself', async () => {
  const onWarning = vi.fn()
  writeConfig('group.id=a', 'auto.offset.reset=earliest', 'enable.auto.commit=false', 'auto.register.schemas=false')
  await readClientProperties(config, { onWarning })
  expect(onWarning.mock.calls.join()).toContain(
    'group.id, auto.offset.reset, enable.auto.commit, auto.register.schemas',
  )
  writeConfig('isolation.level=read_committed')
  await expect(readClientProperties(config)).rejects.toThrow('isolationLevel')
  await readClientProperties(config, { overrides: { 'isolation.level': '' }, onWarning })
  expect(onWarning).toHaveBeenCalledOnce()
})

it("Kafka's console tools apply the producer and consumer properties of their file", async () => {
  const common = ['--bootstrap-server', cluster.bootstrapServers, '--topic', 'orders', '--command-config', config]
  await runWith('first\n', 'produce', 'orders', '-b', cluster.bootstrapServers)
  writeConfig('group.id=filed', 'auto.offset.reset=earliest ', 'isolation.level=read_committed')
  const { out, err } = await run('kafka', 'console-consumer', ...common, '--max-messages=1', '--timeout-ms=8000')
  expect(out).toBe('first\n')
  expect(err).not.toContain('not applied')
  expect(await output('group', 'ls', '-b', cluster.bootstrapServers)).toContain('filed')
  writeConfig('acks=7')
  expect((await runWith('', 'kafka', 'console-producer', ...common)).err).toContain('acks 7')
})

it("credentials in the file's registry URL are separated from it, so connectors and callers do not get them", async () => {
  writeConfig('schema.registry.url=https://a:b%2F@registry/api')
  const authentication = { username: 'a', password: 'b/' }
  expect(await resolveNamedRegistry({ config })).toMatchObject({ url: 'https://registry/api', authentication })
})

it('commands fail over between the configured registries, and send the credentials to no other', async () => {
  const [configured, other] = [await startRecorder(), await startRecorder()]
  writeConfig(`schema.registry.url=http://127.0.0.1:2,${configured.url}`, 'basic.auth.user.info=a:b')
  await run('schema', 'ls', '--config', config)
  expect(configured.seen).toEqual([`Basic ${btoa('a:b')}`])
  await run('schema', 'ls', '--config', config, '--registry', `http://127.0.0.1:2/,${other.url}`)
  expect(other.seen).toEqual([undefined])
})

it('separates the credentials from every registry URL, and requires them to be equal', async () => {
  writeConfig('schema.registry.url=https://a:b@one/,https://a:b@two/')
  expect(await resolveNamedRegistry({ config })).toMatchObject({ url: 'https://one/,https://two/' })
  writeConfig('schema.registry.url=https://one/,https://a:b@two/')
  await expect(resolveNamedRegistry({ config })).rejects.toThrow('must have the same credentials')
})
