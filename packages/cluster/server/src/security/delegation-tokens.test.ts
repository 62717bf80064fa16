/**
 * Delegation tokens, from their creation to their end. `interop/security/tokens.test.ts` compares the responses with
 * Apache Kafka.
 */
import { Kafka, type SaslOptions } from '@ottla/client'
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { KafkaNode } from '../kafka-node.ts'
import { addressOf, startSecured } from './secured.test-support.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
let node: KafkaNode

beforeAll(async () => {
  node = await startSecured('SASL_PLAINTEXT', {
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'connection.failed.authentication.delay.ms': '1',
    'listener.name.clients.plain.sasl.jaas.config': `${PLAIN} username="alice" password="a" user_alice="a" user_bob="b" user_carol="c";`,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:alice;User:ANONYMOUS',
    'delegation.token.secret.key': 'a secret of the brokers',
  })
})
afterAll(() => node.stop())

function clientOf(sasl: SaslOptions): Kafka {
  return new Kafka({ brokers: [addressOf(node)], sasl, logger: 'error' })
}
const alice: SaslOptions = { mechanism: 'plain', username: 'alice', password: 'a' }

it('S18 S27: a program with a token has the permissions of its owner, until the token is deleted', async () => {
  await using kafka = clientOf(alice)
  const { tokens } = kafka.admin()
  const token = await tokens.create({ renewers: ['User:bob'] })
  expect(await tokens.list()).toEqual([token])
  const login: SaslOptions = {
    mechanism: 'scram-sha-512',
    username: token.tokenId,
    password: token.hmac.toString('base64'),
    delegationToken: true,
  }
  await using program = clientOf(login)
  expect(await program.admin().acls.list()).toEqual([])
  await expect(program.admin().tokens.create()).rejects.toMatchObject({ code: 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED' })

  await using wrong = clientOf({ ...login, password: 'x' })
  await expect(wrong.admin().topics.list()).rejects.toMatchObject({ code: 'SASL_AUTHENTICATION_FAILED' })

  await using carol = clientOf({ mechanism: 'plain', username: 'carol', password: 'c' })
  expect(await carol.admin().tokens.list()).toEqual([])
  await expect(carol.admin().tokens.expire(token.hmac)).rejects.toMatchObject({
    code: 'DELEGATION_TOKEN_OWNER_MISMATCH',
  })
  await using bob = clientOf({ mechanism: 'plain', username: 'bob', password: 'b' })
  await bob.admin().tokens.expire(token.hmac)
  expect(await tokens.list()).toEqual([])
  await using late = clientOf(login)
  await expect(late.admin().topics.list()).rejects.toMatchObject({ code: 'SASL_AUTHENTICATION_FAILED' })
})

it('S27: a token cannot be renewed beyond its maximum lifetime, and an expired one cannot authenticate', async () => {
  await using kafka = clientOf(alice)
  const { tokens } = kafka.admin()
  const { tokenId, hmac, maxExpiresAt } = await tokens.create({ maxLifetimeMs: 3_600_000 })
  expect(await tokens.renew(hmac, 7_200_000)).toBe(maxExpiresAt)
  await tokens.expire(hmac, 0)
  const login = { username: tokenId, password: hmac.toString('base64'), delegationToken: true }
  await using late = clientOf({ mechanism: 'scram-sha-512', ...login })
  await expect(late.admin().topics.list()).rejects.toMatchObject({ code: 'SASL_AUTHENTICATION_FAILED' })
})

it('deleting a user’s last password revokes their tokens and closes those connections', async () => {
  await using kafka = clientOf(alice)
  const { users, tokens } = kafka.admin()
  for (const mechanism of ['scram-sha-256', 'scram-sha-512'] as const) {
    await users.setPassword('eve', { password: 'e', mechanism })
  }
  await using eve = clientOf({ mechanism: 'scram-sha-512', username: 'eve', password: 'e' })
  const [{ tokenId, hmac }, other] = [await eve.admin().tokens.create(), await tokens.create()]
  const login = { username: tokenId, password: hmac.toString('base64'), delegationToken: true }
  await using program = clientOf({ mechanism: 'scram-sha-512', ...login })
  await users.delete('eve', 'scram-sha-256')
  await program.admin().topics.list()
  await users.delete('eve', 'scram-sha-512')
  const ids = async (): Promise<string[]> => (await tokens.list()).map((one) => one.tokenId)
  await expect.poll(ids).not.toContain(tokenId)
  expect(await ids()).toContain(other.tokenId)
  await expect(program.admin().topics.list()).rejects.toMatchObject({ code: 'SASL_AUTHENTICATION_FAILED' })
})

it('a user cannot fill the metadata with the renewers of a token', async () => {
  await using bob = clientOf({ mechanism: 'plain', username: 'bob', password: 'b' })
  const renewers = [`User:${'x'.repeat(2000)}`]
  await expect(bob.admin().tokens.create({ renewers })).rejects.toMatchObject({ code: 'POLICY_VIOLATION' })
})
