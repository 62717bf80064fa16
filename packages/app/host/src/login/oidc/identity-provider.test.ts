import { silentLogger } from '@ottla/base'
import { NodeClock } from '@ottla/server'
import { expect, it, vi } from 'vitest'
import { IdentityProvider } from './identity-provider.ts'
import { LoginAttempts } from './login-attempts.ts'
import { startProvider, type TestProvider } from './provider.test-support.ts'

async function setUp(changes: Partial<TestProvider>) {
  const server = Object.assign(await startProvider(), changes)
  const clock = new NodeClock()
  const log = vi.fn()
  const provider = new IdentityProvider(server.settings, 'https://console.example/back', clock, {
    ...silentLogger,
    log,
  })
  const attempt = new LoginAttempts(clock).start('/')
  const redeem = (state = attempt.state) => provider.redeem(`?code=${attempt.nonce}&state=${state}`, attempt)
  return { server, provider, redeem, logged: () => JSON.stringify(log.mock.calls) }
}

it('redeems a code only with the state of its login', async () => {
  const { redeem } = await setUp({})
  expect([await redeem(), await redeem('forged')]).toMatchObject([{ identity: { sub: 'alice' } }, null])
})

it.for<[string, Partial<TestProvider>, string]>([
  ['the nonce of another login', { claims: { nonce: 'other' } }, 'nonce'],
  ['a token for another client', { claims: { aud: 'other' } }, 'aud'],
  ['an endpoint without TLS', { metadata: { token_endpoint: 'http://provider.invalid/token' } }, 'does not use TLS'],
  ['an oversized response', { response: { padding: 'x'.repeat(300_000) } }, 'a login failed'],
])('rejects a login with %s', async ([, changes, reason]) => {
  const { redeem, logged } = await setUp(changes)
  expect(await redeem()).toBeNull()
  expect(logged()).toContain(reason)
})

it('revokes the refresh token of a login whose access token has already expired', async () => {
  const { redeem, server } = await setUp({ response: { expires_in: 0 } })
  expect([await redeem(), server.revoked]).toEqual([null, ['refresh']])
})

it.for<[string, Partial<TestProvider>, unknown]>([
  ['continues the session of the same subject', {}, expect.objectContaining({ refreshToken: 'refresh' })],
  [
    'limits a token without an expiry',
    { response: { access_token: 'opaque' } },
    expect.objectContaining({ lifetimeMs: 300_000 }),
  ],
  ['ends the session if the subject changes', { claims: { sub: 'mallory' } }, 'ended'],
  ['ends a revoked session', { response: { error: 'invalid_grant' } }, 'ended'],
  ['can be retried after another error', { response: { error: 'server_error' } }, 'unavailable'],
])('a refresh %s', async ([, changes, result]) => {
  const { provider } = await setUp(changes)
  expect(await provider.refresh('refresh', 'alice')).toEqual(result)
})
