// Users, permissions, quotas and delegation tokens.
import { until } from '../../harness/process.ts'
import { expectPartial, expectSoon, refused, type Stage, type StagedChecks } from './stage.ts'

async function canLogIn({ login }: Stage, username: string, password: string, isToken = false): Promise<void> {
  await using kafka = login(username, password, isToken)
  await kafka.admin().topics.list()
}

export const securityChecks: StagedChecks = {
  'users of SCRAM': async (stage) => {
    const { users } = stage.admin
    await users.setPassword('bob', { password: 'bob-secret' })
    await users.setPassword('bob', { password: 'other', mechanism: 'scram-sha-256', iterations: 4096 })
    const bob = async (): Promise<unknown> =>
      (await users.list())
        .filter(({ name }) => name === 'bob')
        .map(({ credentials: all }) => ({
          credentials: all.toSorted((a, b) => (a.mechanism < b.mechanism ? -1 : 1)),
        }))
    const credentials = [
      { mechanism: 'scram-sha-256', iterations: 4096 },
      { mechanism: 'scram-sha-512', iterations: 8192 },
    ]
    await expectSoon(bob, [{ credentials }])
    await canLogIn(stage, 'bob', 'bob-secret')
    await users.delete('bob', 'scram-sha-256')
    await users.delete('bob', 'scram-sha-512')
    await expectSoon(bob, [])
    await refused(canLogIn(stage, 'bob', 'bob-secret'), 'SASL_AUTHENTICATION_FAILED')
    await refused(users.delete('bob', 'scram-sha-512'), 'RESOURCE_NOT_FOUND')
  },

  'permissions (ACLs)': async (stage) => {
    const { acls, topics, users } = stage.admin
    await topics.create('secret')
    const acl = { resource: 'topic', name: 'secret', principal: 'User:carol', operation: 'read' } as const
    const made = { ...acl, pattern: 'literal', host: '*', permission: 'allow' }
    expectPartial(await acls.create([acl, { ...acl, operation: 'write', permission: 'deny' }]), [
      made,
      { permission: 'deny' },
    ])
    await expectSoon(async () => (await acls.list({ name: 'secret' })).length, 2)
    expectPartial(await acls.list({ operation: 'read' }), [made])
    expectPartial(await acls.list({ principal: 'User:nobody' }), [])
    await users.setPassword('carol', { password: 'carol-secret' })
    await expectSoon(() => canLogIn(stage, 'carol', 'carol-secret'), undefined)
    await using carol = stage.login('carol', 'carol-secret', false)
    await refused(carol.producer().send('secret', { value: 'x' }), 'TOPIC_AUTHORIZATION_FAILED')
    expectPartial((await acls.delete({ name: 'secret' })).length, 2)
    await expectSoon(() => acls.list(), [])
    await carol.producer().send('secret', { value: 'x' })
  },

  quotas: async ({ admin: { quotas } }) => {
    await quotas.set({ user: 'bob', 'client-id': null }, { producer_byte_rate: 5000, consumer_byte_rate: 6000 })
    await quotas.set({ user: 'bob', 'client-id': null }, { consumer_byte_rate: null })
    await quotas.set({ 'client-id': 'batch' }, { request_percentage: 12.5 }, { validateOnly: true })
    const set = { entity: { user: 'bob', 'client-id': null }, values: { producer_byte_rate: 5000 } }
    await until('the quota is there', 10_000, async () => ((await quotas.list()).length > 0 ? true : undefined))
    expectPartial(await quotas.list(), [set])
    expectPartial(await quotas.list({ user: 'bob' }), [set])
    expectPartial(await quotas.list({ user: 'alice' }), [])
    await quotas.set({ user: 'bob', 'client-id': null }, { producer_byte_rate: null })
    await refused(quotas.set({ user: 'bob' }, { speed: 1 }), 'INVALID_REQUEST')
  },

  'delegation tokens': async (stage) => {
    const { tokens } = stage.alice
    const token = await tokens.create({ maxLifetimeMs: 3_600_000, renewers: ['User:bob'] })
    expectPartial(token, { owner: 'User:alice' })
    expectPartial(token.maxExpiresAt - token.issuedAt, 3_600_000)
    await until('the token is listed', 10_000, async () => ((await tokens.list()).length > 0 ? true : undefined))
    expectPartial(await tokens.list(), [{ tokenId: token.tokenId, hmac: token.hmac }])
    await canLogIn(stage, token.tokenId, token.hmac.toString('base64'), true)
    const expiresAt = await tokens.renew(token.hmac, 1_800_000)
    if (expiresAt > token.maxExpiresAt) throw new Error('the token lives too long')
    await tokens.expire(token.hmac)
    await until('the token is gone', 10_000, async () => ((await tokens.list()).length === 0 ? true : undefined))
    await refused(tokens.renew(token.hmac), 'DELEGATION_TOKEN_NOT_FOUND')
  },
}
