// Runs `ottla cluster check-migration` against Apache Kafka, and compares its verdict with that of `ottla start`.

import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { runCommand } from '../harness/process.ts'
import { freshKafka, JVM, serverJars } from '../harness/targets/kafka.ts'
import { OTTLA } from '../harness/targets/local-nodes.ts'

async function check(...args: string[]) {
  const command = [OTTLA.start[0]!, 'cluster', 'check-migration', '-o', 'json', ...args]
  const { code, stdout, stderr } = await runCommand(OTTLA.command, command)
  expect(stdout, stderr).not.toBe('')
  const rows = JSON.parse(stdout) as { kind: string; keys: string[]; message: string }[]
  const of = (kind: string): string =>
    rows.flatMap((row) => (row.kind === kind ? [...row.keys, row.message] : [])).join('\n')
  return { code, of }
}

test('a secured Kafka 4.4 passes, until it stores a config with which Ottla does not start', async () => {
  const [port, usersPort, controllerPort] = [await freePort(), await freePort(), await freePort()]
  const listeners = `PLAINTEXT://127.0.0.1:${port},USERS://127.0.0.1:${usersPort},CONTROLLER://127.0.0.1:${controllerPort}`
  const jaasKey = 'listener.name.users.plain.sasl.jaas.config'
  const settings = {
    listeners,
    'advertised.listeners': listeners,
    'controller.quorum.bootstrap.servers': `127.0.0.1:${controllerPort}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    [jaasKey]: 'org.apache.kafka.common.security.plain.PlainLoginModule required user_eve="secret";',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
    'vendor.feature': 'on',
  }
  const target = await freshKafka('4.4.0', settings, port)
  const file = join(target.dir, 'server.properties')
  const passed = await check('-b', target.bootstrap, file)
  expect([passed.of('blocker'), passed.of('failed'), passed.code]).toEqual(['', '', 0])
  expect(passed.of('changed')).not.toContain('the default of')
  expect(passed.of('ignored')).toContain('vendor.feature')
  expect(passed.of('unchecked')).toContain(jaasKey)

  const login = [
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=PLAIN',
    'sasl.username=eve',
    'sasl.password=secret',
  ]
  const denied = await check('-b', `127.0.0.1:${usersPort}`, ...login.flatMap((property) => ['-X', property]))
  expect(denied.of('failed')).toContain('cannot read the configs (CLUSTER_AUTHORIZATION_FAILED)')
  expect(denied.code).toBe(10)

  const kafka = new Kafka({ brokers: [target.bootstrap], logger: 'error' })
  const set = { 'listener.name.users.sasl.enabled.mechanisms': 'SCRAM-SHA-512' }
  await kafka.admin().configs.change({ type: 'broker', name: '1' }, { set })
  await kafka.close()
  const blocked = await check('-b', target.bootstrap)
  expect(blocked.of('blocker')).toContain('listener.name.users.sasl.enabled.mechanisms')
  await target.stop()
  expect((await runCommand(OTTLA.command, [...OTTLA.start, file])).stderr).toContain(blocked.of('blocker'))
})

test('Kafka 3.9 passes, with the defaults that have changed since', async () => {
  const target = await freshKafka('3.9.2')
  const { code, of } = await check('-b', target.bootstrap)
  await target.stop()
  expect([of('blocker'), of('failed'), code]).toEqual(['', '', 0])
  expect(of('changed')).toContain('the default of log.message.timestamp.after.max.ms becomes 3600000')
})

test('ACLs whose host never matches on Kafka 3.9, but would on Ottla, are blockers', async () => {
  const target = await freshKafka('3.9.2', {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  })
  const dormant = ['10.0.0.0/8', '::1', '::ffff:10.0.0.2']
  const hosts = [...dormant, '*', '10.0.0.1', '0:0:0:0:0:0:0:1', 'app.example.com']
  const tool = [...JVM, '-cp', serverJars('3.9.2'), 'kafka.admin.AclCommand', '--bootstrap-server', target.bootstrap]
  const grant = ['--add', '--allow-principal', 'User:alice', '--topic', 'orders']
  await runCommand('java', [...tool, ...grant, ...hosts.flatMap((host) => ['--allow-host', host])])
  const { code, of } = await check('-b', target.bootstrap)
  await target.stop()
  expect(hosts.filter((host) => of('blocker').includes(`host ${host} `))).toEqual(dormant)
  expect(code).toBe(10)
})

test('a cluster on ZooKeeper is blocked', async () => {
  const target = await freshKafka('2.1.1')
  const { code, of } = await check('-b', target.bootstrap)
  await target.stop()
  expect(of('blocker')).toContain('migrate it to KRaft')
  expect(code).toBe(10)
})
