// Java, librdkafka, KafkaJS and franz-go log in over TLS with each mechanism. Apache Kafka 4.4.0 and Ottla have the
// same settings, and must give the same outcomes. For each mechanism, alice writes a record and reads it, is refused a
// topic that is not hers, and is refused with wrong credentials.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, test } from 'vitest'
import { certificatesDir } from '../harness/cache.ts'
import { until } from '../harness/process.ts'
import { type SecuredServer, securedKafka, securedOttla, USER } from '../harness/targets/secured.ts'
import { type Attempt, LOGIN_CLIENTS, type Login, type LoginClient } from './authentication/clients.ts'
import { startIssuer, strangerKey, tokenOf } from './issuer.ts'

const MECHANISMS = ['client certificate', 'PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER', 'delegation token']

const issuer = await startIssuer()
const settings = {
  ...issuer.settings,
  'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL:SASL_SSL,TLS:SSL',
  'ssl.keystore.location': join(certificatesDir, 'node.pem'),
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': join(certificatesDir, 'ca.pem'),
  'ssl.client.auth': 'required',
  'ssl.principal.mapping.rules': 'RULE:^.*CN=([^,]*),.*$/$1/',
  'allow.everyone.if.no.acl.found': 'false',
  'super.users': 'User:ANONYMOUS',
  // Many handshakes on a busy machine must not cost the broker its session.
  'broker.session.timeout.ms': '60000',
}
const servers = { 'Apache Kafka': await securedKafka('4.4.0', { settings }), Ottla: await securedOttla({ settings }) }

/**
 * Gives alice her rights, and returns the right and the wrong login of each mechanism, in the order of `MECHANISMS`.
 */
async function prepare({ plain, sasl, tls }: SecuredServer): Promise<(readonly [right: Login, wrong: Login])[]> {
  await using root = new Kafka({ brokers: [plain], logger: 'error' })
  const own = { name: 'alice-', pattern: 'prefixed', principal: 'User:alice', operation: 'all' } as const
  for (const resource of ['topic', 'group'] as const) await root.admin().acls.create({ resource, ...own })
  const topics = LOGIN_CLIENTS.flatMap((client) => MECHANISMS.map((_, at) => topicOf(client, at)))
  await Promise.all([...topics, 'secrets'].map((topic) => root.admin().topics.create(topic)))
  const options = { brokers: [sasl], tls: { rejectUnauthorized: false }, logger: 'error' } as const
  await using alice = new Kafka({ ...options, sasl: { mechanism: 'plain', ...USER } })
  const { tokenId, hmac } = await alice.admin().tokens.create()
  // The broker gets all changes in their order, and this is the last one.
  await until('the broker has the token', 30_000, async () => (await alice.admin().tokens.list())[0])

  const password = (mechanism: string, more: Partial<Login> = {}): [Login, Login] => {
    const right = { bootstrap: sasl, mechanism, ...USER, ...more }
    return [right, { ...right, password: 'wrong' }]
  }
  const bearer = { bootstrap: sasl, mechanism: 'OAUTHBEARER' }
  return [
    [{ bootstrap: tls, certificate: join(certificatesDir, 'alice.pem') }, { bootstrap: tls }],
    password('PLAIN'),
    password('SCRAM-SHA-256'),
    password('SCRAM-SHA-512'),
    [
      { ...bearer, token: tokenOf(), tokenUrl: `${issuer.url}/token` },
      { ...bearer, token: tokenOf({ key: strangerKey }), tokenUrl: `${issuer.url}/stranger` },
    ],
    password('SCRAM-SHA-512', { username: tokenId, password: hmac.toString('base64'), isDelegationToken: true }),
  ]
}

function topicOf({ name }: LoginClient, mechanism: number): string {
  return `alice-${name}-${mechanism}`
}

const prepared = await Promise.all(Object.values(servers).map(prepare))

/** The three outcomes of each mechanism, for each server. */
async function outcomesOf(client: LoginClient): Promise<string[][][]> {
  const attempts = prepared.flatMap((logins) =>
    logins.flatMap(([right, wrong], at): Attempt[] => [
      { ...right, topic: topicOf(client, at) },
      { ...right, topic: 'secrets' },
      { ...wrong, topic: topicOf(client, at) },
    ]),
  )
  const outcomes = await client.run(attempts)
  return prepared.map((logins) => logins.map(() => outcomes.splice(0, 3)))
}

/**
 * KafkaJS does not notice that its token was refused, and sends its next request. Apache Kafka responds with an error,
 * and Ottla closes the connection.
 */
const KAFKAJS_TOKENS = {
  kafka: ['read hello', 'topic refused', 'KafkaJSNonRetriableError: Request is not valid given the current SASL state'],
  ottla: ['read hello', 'topic refused', 'KafkaJSNumberOfRetriesExceeded: Closed connection'],
}

for (const client of LOGIN_CLIENTS) {
  let outcomes: Promise<string[][][]> | undefined
  for (const [at, mechanism] of MECHANISMS.entries()) {
    // Such a client sends the id of the token as the name of a user, and no server knows that user.
    const cannot = mechanism === 'delegation token' && !client.hasDelegationTokens
    const expected = cannot ? Array(3).fill('login refused') : ['read hello', 'topic refused', 'login refused']
    test(`${client.name}, ${mechanism}${cannot ? ' (the client does not have them)' : ''}`, async () => {
      const [kafka, ottla] = await (outcomes ??= outcomesOf(client))
      const wanted =
        client.name === 'KafkaJS' && mechanism === 'OAUTHBEARER' ? KAFKAJS_TOKENS : { kafka: expected, ottla: expected }
      assert.deepEqual({ kafka: kafka![at], ottla: ottla![at] }, wanted)
    })
  }
}

afterAll(async () => {
  issuer.close()
  for (const { target } of Object.values(servers)) {
    await target.stop()
  }
})
