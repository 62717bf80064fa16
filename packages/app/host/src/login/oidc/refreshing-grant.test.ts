import { sleep } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it, vi } from 'vitest'
import { RefreshingGrant, type TokenIssuer, type Tokens } from './refreshing-grant.ts'

const tokens = (n: number): Tokens => ({ accessToken: `access-${n}`, refreshToken: `refresh-${n}`, lifetimeMs: 60_000 })

function setUp(first = tokens(1)) {
  const clock = new SimClock()
  const issuer = { refresh: vi.fn<TokenIssuer['refresh']>(), revoke: vi.fn<TokenIssuer['revoke']>() }
  const grant = new RefreshingGrant({ sub: 'alice' }, first, issuer, clock)
  const tokensAfter = async (ms: number) => {
    await clock.drive(sleep(clock, ms))
    return [...new Set(await Promise.all([grant.accessToken(), grant.accessToken()]))]
  }
  return { issuer, grant, tokensAfter }
}

it('uses a rotated refresh token once, and keeps one that is not rotated', async () => {
  const { issuer, tokensAfter } = setUp()
  issuer.refresh.mockResolvedValueOnce(tokens(2)).mockResolvedValue({ ...tokens(3), refreshToken: undefined })
  expect(await tokensAfter(50_000)).toEqual(['access-2'])
  await tokensAfter(50_000)
  await tokensAfter(50_000)
  expect(issuer.refresh.mock.calls.map(([token]) => token)).toEqual(['refresh-1', 'refresh-2', 'refresh-2'])
})

it('survives an outage until the access token expires', async () => {
  const { issuer, tokensAfter } = setUp()
  issuer.refresh.mockResolvedValue('unavailable')
  expect(await tokensAfter(50_000)).toEqual(['access-1'])
  await tokensAfter(1)
  expect(issuer.refresh).toHaveBeenCalledOnce()
  expect(await tokensAfter(10_000)).toEqual([null])
})

it('ends with its access token if there is no refresh token', async () => {
  const { tokensAfter } = setUp({ ...tokens(1), refreshToken: undefined })
  expect(await tokensAfter(59_000)).toEqual(['access-1'])
  expect(await tokensAfter(1000)).toEqual([null])
})

it('revokes the token of a refresh that was in flight at the logout', async () => {
  const { issuer, grant, tokensAfter } = setUp()
  const response = Promise.withResolvers<Tokens>()
  issuer.refresh.mockReturnValue(response.promise)
  expect(await tokensAfter(30_000)).toEqual(['access-1'])
  const revoked = grant.revoke()
  response.resolve(tokens(2))
  await revoked
  expect(issuer.revoke).toHaveBeenCalledExactlyOnceWith('refresh-2')
  expect(await grant.accessToken()).toBeNull()
})

it('ends before its access token if the provider has revoked it', async () => {
  const { issuer, tokensAfter } = setUp()
  issuer.refresh.mockResolvedValue('ended')
  expect(await tokensAfter(50_000)).toEqual([null])
})
