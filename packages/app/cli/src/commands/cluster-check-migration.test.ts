import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { STANDARD_AUTHORIZER } from '@ottla/metadata'
import { startKafka } from '@ottla/testing'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { output, run } from '../commands.test-support.ts'
import type { ReportRow } from '../migration/report.ts'

const dir = mkdtempSync(join(tmpdir(), 'ottla-migration-')).replaceAll('\\', '/')
afterAll(() => rmSync(dir, { recursive: true }))
afterEach(() => vi.unstubAllEnvs())

const NODE = `
  process.roles=broker,controller
  node.id=1
  log.dirs=${dir}/data
  controller.quorum.voters=1@localhost:9093
  controller.listener.names=CONTROLLER
  inter.broker.listener.name=NODES
  listeners=CLIENTS://localhost:9092,NODES://localhost:9091,CONTROLLER://localhost:9093`
const nodeWith = (protocol: string): string =>
  `${NODE}\nlistener.security.protocol.map=CLIENTS:${protocol},NODES:PLAINTEXT,CONTROLLER:PLAINTEXT`

function write(text: string, name = 'server.properties'): string {
  writeFileSync(`${dir}/${name}`, text)
  return `${dir}/${name}`
}

async function check(...args: string[]) {
  const { code, out } = await run('cluster', 'check-migration', '-o', 'json', ...args)
  const of = (kind: ReportRow['kind']): string[] =>
    (JSON.parse(out) as ReportRow[])
      .filter((row) => row.kind === kind)
      .map(({ subjects, keys, message }) => [...subjects, ...keys, message].join(' '))
  return { code, out, of }
}

const containing = (...texts: string[]): unknown[] => texts.map((text): unknown => expect.stringContaining(text))

it('passes a supported file, lists what it ignores, and creates nothing', async () => {
  const file = write(
    `${nodeWith('PLAINTEXT')}\nnum.io.threads=8\nnum.network.threads=3\nlog.retention.hours=1\nvendor.license=hunter2`,
  )
  const { code, of } = await check(file)
  expect(code).toBe(0)
  expect(of('ignored')).toEqual(containing('num.io.threads num.network.threads', 'vendor.license'))
  expect(of('changed')).toEqual(containing('JMX', 'ottla.durability=os'))
  const text = await output('cluster', 'check-migration', file)
  expect(text).toMatch(/^Changed behavior\n.*\nIgnored settings\n.*\nNot checked\n/s)
  expect(text).not.toContain('hunter2')
  expect(existsSync(`${dir}/data`)).toBe(false)
})

it('reports all blockers of a file at once', async () => {
  const { code, of } = await check(
    write(`${nodeWith('SASL_SSL')}
      authorizer.class.name=com.example.Ranger
      allow.everyone.if.no.acl.found=false
      group.consumer.assignors=com.example.Assignor
      create.topic.policy.class.name=com.example.Policy
      remote.log.storage.system.enable=true
      sasl.enabled.mechanisms=PLAIN,GSSAPI
      ssl.enabled.protocols=TLSv1.1
      ssl.keystore.location=${dir}/missing.jks`),
  )
  expect(code).toBe(10)
  expect(of('blocker')).toEqual(
    containing('Ranger', 'Assignor', 'create.topic.policy', 'requires a store', 'GSSAPI', 'TLSv1.1'),
  )
  expect(of('unchecked')).toEqual(containing('JAAS file', 'certificates of listener CLIENTS', 'add -b'))
  expect(of('ignored')).toEqual([])
})

it('reads the JAAS file and the keystore on the node itself', async () => {
  vi.stubEnv(
    'KAFKA_OPTS',
    `-Djava.security.auth.login.config=${write('KafkaServer { com.example.Ldap required; };', 'jaas.conf')}`,
  )
  const { of } = await check(
    write(
      `${nodeWith('SASL_SSL')}\nsasl.enabled.mechanisms=PLAIN\nssl.keystore.location=${write('damaged', 'node.p12')}`,
    ),
  )
  expect(of('blocker')).toEqual(containing('jaas.conf', 'node.p12'))
})

it('distinguishes an unsupported config provider from a missing variable, and prints no resolved value', async () => {
  vi.stubEnv('MIGRATION_SECRET', 'hunter2')
  const { of, out } = await check(
    write(`${nodeWith('PLAINTEXT')}
      config.providers=env,vault
      config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
      config.providers.vault.class=com.example.Vault
      ssl.key.password=\${vault:key}
      broker.rack=\${env:MIGRATION_UNSET}
      num.partitions=\${env:MIGRATION_SECRET}`),
  )
  expect(of('blocker')).toEqual(containing('provider vault', 'num.partitions'))
  expect(of('failed')).toEqual(containing('broker.rack'))
  expect(out).not.toContain('hunter2')
})

it('checks the other settings of a ZooKeeper-era file', async () => {
  const { of } = await check(
    write('broker.id=1\nzookeeper.connect=zk:2181\nprincipal.builder.class=com.example.Builder'),
  )
  expect(of('blocker')).toEqual(
    containing('Apache Kafka 3.9', 'process.roles', 'principal.builder.class', 'could no longer connect'),
  )
})

it('checks a running cluster, and fails if the user may not read its configs', async () => {
  await using server = await startKafka({
    config: {
      'authorizer.class.name': STANDARD_AUTHORIZER,
      'allow.everyone.if.no.acl.found': 'true',
      'remote.log.storage.system.enable': 'false',
    },
  })
  vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
  await output('topic', 'create', 'connect-configs')
  await output('config', 'topic', 'connect-configs', 'preallocate=true')
  await output('config', 'group', 'app', 'streams.assignor.name=sticky')
  await output('config', 'broker', 'default', 'num.replica.fetchers=2')
  await output('acl', 'add', 'all', '--user', 'ANONYMOUS', '--cluster', '--topic', '*')
  await output('acl', 'add', 'write', '--user', 'worker', '--topic', 'connect-', '--prefix')
  const { code, of } = await check()
  expect([code, ...of('blocker'), ...of('failed')]).toEqual([0])
  expect(of('ignored')).toEqual(expect.arrayContaining(containing('topic connect-configs preallocate', 'group app')))
  expect(of('changed')).toEqual(
    expect.arrayContaining(containing('num.replica.fetchers', 'cluster User:worker would lose')),
  )
  expect(of('unchecked').join()).toContain('allow.everyone.if.no.acl.found')

  await output('acl', 'add', 'describe-configs', '--user', 'ANONYMOUS', '--cluster', '--topic', '*', '--deny')
  const denied = await check()
  expect(denied.code).toBe(10)
  expect(denied.of('failed')).toEqual(containing('broker', 'connect-configs', 'group configs'))
})
