// Authentication with tokens. OAUTHBEARER: librdkafka gets a token from a small server that signs it, and hand-made
// wrong tokens must be refused. Delegation tokens: kafka-delegation-tokens makes them, and Java authenticates with
// them. Apache Kafka and Ottla have the same settings, and must give the same responses.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, expect, test } from 'vitest'
import { pythonModules } from '../harness/cache.ts'
import { runCommand, until } from '../harness/process.ts'
import { type SecuredServer, securedKafka, securedOttla, USER } from '../harness/targets/secured.ts'
import { Tools } from '../harness/tools.ts'
import { startIssuer, strangerKey, tokenOf } from './issuer.ts'

const issuer = await startIssuer()
const { url, settings } = issuer
const servers = { 'Apache Kafka': await securedKafka('4.4.0', { settings }), Ottla: await securedOttla({ settings }) }

const PYTHON = `
import json, sys, confluent_kafka
producer = confluent_kafka.Producer({**json.loads(sys.argv[1]), 'message.timeout.ms': 20000})
producer.produce('python', 'hello', callback=lambda error, message: print(error))
producer.flush()
`

async function librdkafkaSends(bootstrap: string): Promise<void> {
  const options = {
    'bootstrap.servers': bootstrap,
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.method': 'oidc',
    'sasl.oauthbearer.client.id': 'alice',
    'sasl.oauthbearer.client.secret': 'alice-secret',
    'sasl.oauthbearer.token.endpoint.url': `${url}/token`,
  }
  const script = `import sys; sys.path.insert(0, ${JSON.stringify(pythonModules)})${PYTHON}`
  const { stdout, stderr } = await runCommand('python3', ['-c', script, JSON.stringify(options)])
  if (stdout.trim() !== 'None') throw new Error(stdout + stderr)
}

/** Returns what the server says to a client with this token. */
async function answerTo(bootstrap: string, token: string): Promise<string> {
  await using kafka = new Kafka({
    brokers: [bootstrap],
    sasl: { mechanism: 'oauthbearer', token: () => ({ value: token }) },
    callTimeoutMs: 5000,
    logger: 'error',
  })
  return await kafka
    .admin()
    .topics.list()
    .then(
      () => 'accepted',
      (error: Error) => error.message.replaceAll(bootstrap, 'HOST'),
    )
}

const now = Math.floor(Date.now() / 1000)
const unsigned = tokenOf({ header: { alg: 'none' } }).replace(/[^.]*$/, '')
const tokens: Readonly<Record<string, readonly [token: string, isValid: boolean]>> = {
  'a valid token': [tokenOf(), true],
  'a token for several audiences': [tokenOf({ claims: { aud: ['a', 'others'] } }), true],
  'a token that has ended': [tokenOf({ claims: { iat: now - 900, exp: now - 600 } }), false],
  'a token that is not valid yet': [tokenOf({ claims: { nbf: now + 600 } }), false],
  'a token without an end': [tokenOf({ claims: { exp: undefined } }), false],
  'a token for another audience': [tokenOf({ claims: { aud: 'a shop' } }), false],
  'a token of another issuer': [tokenOf({ claims: { iss: 'nobody' } }), false],
  'a token without a user': [tokenOf({ claims: { sub: undefined } }), false],
  'a token with an unknown key': [tokenOf({ header: { kid: 'second' } }), false],
  'a token signed by a stranger': [tokenOf({ key: strangerKey }), false],
  'a token without a signature': [unsigned, false],
}

const tools = new Tools()

/**
 * Creates, uses, renews and deletes a delegation token. Returns what the tools have printed, without ids, secrets and
 * times.
 */
async function tokenLife({ sasl, target }: SecuredServer): Promise<string[]> {
  const printed: string[] = []
  const run = async (expected: RegExp, tool: string, login: string, ...args: readonly string[]): Promise<string> => {
    const file = join(target.dir, 'login.properties')
    const jaas = `org.apache.kafka.common.security.scram.ScramLoginModule required ${login};`
    writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=${jaas}\n`)
    // Apache Kafka answers before its broker knows about the change.
    const text = await until(`the response to ${args[0]}`, 30_000, async () => {
      const done = await tools.run(tool, ['--bootstrap-server', sasl, '--command-config', file, ...args])
      const all = `${done.code}\n${done.stdout}${done.stderr}`
      return expected.test(all) ? all : undefined
    })
    printed.push(
      text
        .replaceAll(/^(\s*at |\d{4}-\d\d-\d\d ).*\n/gm, '')
        .replaceAll(/[\w-]{22}(?=\s)/g, 'ID')
        .replaceAll(/[\w+/]{86}==/g, 'HMAC')
        .replaceAll(/\d{4}-\d\d-\d\dT\d\d:\d\d/g, 'TIME')
        .replaceAll(/ +/g, ' '),
    )
    return text
  }
  const TOKENS = 'org.apache.kafka.tools.DelegationTokenCommand'
  const alice = `username="${USER.username}" password="${USER.password}"`
  const renewer = ['--renewer-principal', 'User:bob']
  const created = await run(/HMAC/, TOKENS, alice, '--create', '--max-life-time-period', '-1', ...renewer)
  const [, id, hmac] = /^([\w-]{22})\s+(\S{88})\s/m.exec(created) ?? []
  if (id === undefined || hmac === undefined) throw new Error(created)
  const token = `username="${id}" password="${hmac}" tokenauth="true"`
  const TOPICS = 'org.apache.kafka.tools.TopicCommand'
  await run(/Created topic/, TOPICS, token, '--create', '--topic', 'made-with-a-token')
  await run(/Authentication failed/, TOPICS, token.replace('tokenauth="true"', ''), '--list')
  await run(/^1/, TOKENS, token, '--create', '--max-life-time-period', '-1')
  await run(/HMAC/, TOKENS, alice, '--describe')
  await run(/^/, TOKENS, alice, '--describe', '--owner-principal', 'User:carol')
  await run(/^/, TOKENS, alice, '--renew', '--renew-time-period', '-1', '--hmac', hmac)
  await run(/^/, TOKENS, alice, '--renew', '--renew-time-period', '-1', '--hmac', 'AAAA')
  await run(/^/, TOKENS, alice, '--expire', '--expiry-time-period', '-1', '--hmac', hmac)
  await run(/^(?![^]*User:alice)/, TOKENS, alice, '--describe')
  await run(/Authentication failed/, TOPICS, token, '--list')
  return printed
}

for (const [name, { sasl }] of Object.entries(servers)) test(`librdkafka with ${name}`, () => librdkafkaSends(sasl))

for (const [name, [token, isValid]] of Object.entries(tokens)) {
  test(name, async () => {
    const theirs = await answerTo(servers['Apache Kafka'].sasl, token)
    const ours = await answerTo(servers.Ottla.sasl, token)
    expect(ours).toBe(theirs)
    expect(ours === 'accepted', ours).toBe(isValid)
  })
}

test('delegation tokens', async () => {
  const theirs = await tokenLife(servers['Apache Kafka'])
  expect(await tokenLife(servers.Ottla)).toEqual(theirs)
})

afterAll(async () => {
  await tools.close()
  issuer.close()
  for (const { target } of Object.values(servers)) {
    await target.stop()
  }
})
