import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka, KafkaError } from '@ottla/client'
import { serveConsole } from '@ottla/console/test-support'
import { PeerConnection } from '@ottla/net'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { output, run, runWith } from './commands.test-support.ts'

const DESCRIBE_CONFIGS = 32
/** The highest version by API key, after public reports about Azure Event Hubs. */
// biome-ignore format: a table
const BASIC_APIS: Readonly<Record<number, number>> = {
  0: 7, 1: 6, 2: 7, 3: 5, 8: 8, 9: 8, 10: 4, 11: 7, 12: 4, 13: 4, 14: 5, 15: 5, 16: 4, 18: 3, 19: 4, 20: 3, 22: 1,
  32: 2, 37: 1, 42: 0,
}

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

function limitApis(port: number, missingKey?: number): void {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its receiver below
  const { versionFor } = PeerConnection.prototype
  vi.spyOn(PeerConnection.prototype, 'versionFor').mockImplementation(function (this: PeerConnection, type) {
    if (this.address.port !== port) return versionFor.call(this, type)
    const maxVersion = type.key === missingKey ? -1 : Math.min(type.maxVersion, BASIC_APIS[type.key] ?? -1)
    return versionFor.call(this, { ...type, maxVersion })
  })
}

async function startCluster(): Promise<RunningKafka> {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
  const cluster = await startKafka({ topics: ['orders'], config })
  onTestFinished(() => cluster.stop())
  vi.stubEnv('OTTLA_BROKERS', cluster.bootstrapServers)
  await runWith('{"item":"tea"}\n', 'produce', 'orders')
  await output('group', 'reset', 'billing', '--topic', 'orders', '--to', 'start', '--yes')
  return cluster
}

async function denyClusterAccess(): Promise<void> {
  await output('acl', 'add', 'all', '--user', 'ANONYMOUS', '--cluster')
  await output('acl', 'add', 'describe', 'describe-configs', '--deny', '--user', 'ANONYMOUS', '--cluster')
}

it.each<[string, (port: number) => unknown]>([
  ['has only the basic APIs', (port) => limitApis(port)],
  ['also lacks DescribeConfigs', (port) => limitApis(port, DESCRIBE_CONFIGS)],
  ['denies access to the cluster resource', denyClusterAccess],
])('commands and the console show what they can if the service %s', async (_, restrict) => {
  const cluster = await startCluster()
  await restrict(cluster.port)
  for (const command of ['topic ls', 'topic describe orders', 'group describe billing', 'asyncapi --no-schemas']) {
    expect(await output(...command.split(' '))).toContain('orders')
  }
  for (const command of ['topic catalog', 'group ls', 'group lag', 'dlq ls', 'copy orders copied -c retention.ms=-1']) {
    await output(...command.split(' '))
  }
  expect(await output('sql', 'select item from orders limit 1')).toContain('tea')
  expect(await output('cluster', 'info')).toMatch(/ - +up\n/)
  const health = await run('cluster', 'health')
  expect(health.code).toBe(0)
  expect(health.out).toContain('all brokers respond')
  expect(health.err).toMatch(/Not checked: controllers .*, disks .*, hidden topics /)
  expect(health.out).toMatch(/^partly checked: every visible partition/)
  expect((await run('acl', 'ls')).err).toContain('DescribeAcls')

  const url = await serveConsole(cluster.bootstrapServers)
  const pages = 'overview flow cluster alerts catalog topics topics/orders topics/orders/records/0/0 groups/billing'
  for (const page of pages.split(' ')) {
    const response = await fetch(`${url}/api/${page}`)
    expect(response.status, `${page}: ${await response.text()}`).toBe(200)
  }
})

it('does not call a cluster healthy if a check that it offers has failed', async () => {
  await using kafka = new Kafka({ brokers: (await startCluster()).brokers })
  const { groups } = kafka.admin()
  const failure = new KafkaError('COORDINATOR_NOT_AVAILABLE', 'the coordinator is not available')
  vi.spyOn(Object.getPrototypeOf(groups) as typeof groups, 'list').mockRejectedValue(failure)
  const health = await run('cluster', 'health')
  expect(health.out).toMatch(/groups +not checked +.*the coordinator is not available/)
  expect(health.err).toContain('health unknown: 1 check could not run')
  expect(health.code).not.toBe(0)
})

it('backs up and mirrors a service that has only the basic APIs', async () => {
  const source = await startCluster()
  limitApis(source.port)
  const directory = mkdtempSync(join(tmpdir(), 'ottla-backup-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const backup = await run('backup', 'create', directory)
  expect(backup.code).toBe(0)
  for (const subject of ['ACLs', 'client quotas']) expect(backup.err).toContain(`the backup has no ${subject}`)
  await using restored = await startKafka()
  await output('backup', 'restore', directory, '-b', restored.bootstrapServers)
  expect(await output('consume', 'orders', '-e', '-b', restored.bootstrapServers)).toContain('tea')

  await using mirror = await startKafka()
  const target = ['-b', mirror.bootstrapServers]
  await output('mirror', 'create', 'dr', '--from', source.bootstrapServers, '--topics', 'orders', ...target)
  await expect.poll(() => output('mirror', 'status', 'dr', ...target)).toMatch(/mirroring +1 +1 +0/)
})
