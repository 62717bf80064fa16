// Mosquitto's own programs publish to `ottla gateway`, with TLS and a login of Kafka.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, test } from 'vitest'
import { currentBundle } from '../../tools/command.mjs'
import { certificatesDir } from '../harness/cache.ts'
import { runCommand, startChild, stopChild, until } from '../harness/process.ts'

const JAAS = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const VERSIONS = ['mqttv311', 'mqttv5']

const cluster = await startKafka({
  topics: VERSIONS,
  config: {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.sasl_plaintext.plain.sasl.jaas.config': `${JAAS} user_alice="secret" user_bob="secret";`,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:alice',
  },
})
const dir = mkdtempSync(join(tmpdir(), 'interop-mqtt-'))
const config = join(dir, 'client.properties')
const login = `sasl.jaas.config=${JAAS} username="bob" password="secret";`
writeFileSync(config, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n${login}\n`)
const routes = VERSIONS.map((one) => `--mqtt-route rooms/+/${one}=${one}`).join(' ')
const flags = `gateway -b ${cluster.bootstrapServers} --port 0 --mqtt-port 0 ${routes}`.split(' ')
const files = ['--config', config, '--certificate', join(certificatesDir, 'node.pem')]
const gateway = startChild(process.execPath, [join(await currentBundle(), 'command.js'), ...flags, ...files])
const portOf = (): string | undefined => /devices: mqtts:.*:(\d+)/.exec(gateway.output())?.[1]
const port = await until('the gateway', 60_000, portOf, () => gateway.output())
const kafka = new Kafka({
  brokers: cluster.brokers,
  sasl: { mechanism: 'plain', username: 'alice', password: 'secret' },
})

afterAll(async () => {
  const code = await stopChild(gateway)
  await kafka.close()
  await cluster.stop()
  rmSync(dir, { recursive: true })
  expect(code).toBe(0)
})

async function mosquitto(program: string, line: string, stdin = ''): Promise<string> {
  const args = ['-h', 'localhost', '-p', port, '--cafile', join(certificatesDir, 'ca.pem'), ...line.split(' ')]
  const { code, stderr } = await runCommand(`mosquitto_${program}`, args, { stdin, timeoutMs: 30_000 })
  return `${code} ${stderr}`.trim()
}

test.each(VERSIONS)('%s: messages arrive in order', async (version) => {
  const lines = Array.from({ length: 500 }, (_, n) => `${n} °C`)
  const common = `-V ${version} -u alice -P secret -t rooms/hall/${version}`
  expect(await mosquitto('pub', `${common} -q 1 -l`, `${lines.join('\n')}\n`)).toBe('0')
  expect(await mosquitto('pub', `${common} -q 0 -m last`)).toBe('0')
  const found: string[] = []
  for await (const { key, value } of kafka.consumer({ topics: [version], autoOffsetReset: 'earliest' })) {
    if (found.push(`${String(key)} ${String(value)}`) > lines.length) break
  }
  expect(found).toEqual([...lines, 'last'].map((line) => `rooms/hall/${version} ${line}`))
})

test.each([
  ['pub', '-V mqttv311 -u alice -P guess -t a -m a', /bad user name or password/i],
  ['pub', '-V mqttv5 -u alice -P guess -t a -m a', /bad user name or password/i],
  ['pub', '-V mqttv5 -u bob -P secret -q 1 -t rooms/a/mqttv5 -m a', /not authorized/i],
  ['pub', '-V mqttv311 -u bob -P secret -q 1 -t rooms/a/mqttv5 -m a', /^[1-9]\d* .*connection was lost/i],
  ['pub', '-V mqttv5 -u alice -P secret -q 2 -t rooms/a/mqttv5 -m a', /QoS not supported/i],
  ['sub', '-V mqttv311 -u alice -P secret -t #', /subscription requests were denied/i],
  ['sub', '-V mqttv5 -u alice -P secret -t #', /subscription requests were denied/i],
])('mosquitto_%s %s is refused', async (program, line, reason) => {
  expect(await mosquitto(program, line)).toMatch(reason)
})

test('the log says why a device with MQTT 3.1.1 is refused', async () => {
  await mosquitto('pub', '-V mqttv311 -u alice -P secret -q 1 -i lamp -t no/route -m a')
  await expect.poll(() => gateway.output(), { timeout: 30_000 }).toMatch(/closing an MQTT client's connection.*lamp/)
})
