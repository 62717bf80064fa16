import { LoginThrottle } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { ApiKey, createSaslAuthenticateResponse, ErrorCode } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { headerlessResponse } from './headerless.ts'
import { SaslError, type SaslExchange, type SaslMechanism } from './mechanism.ts'
import { SaslSession } from './session.ts'

/** Both mechanisms accept any user but `mallory`, with credentials that expire after five seconds. */
function setUp(exchange: Partial<SaslExchange> = {}, sessionMs = 0) {
  const clock = new SimClock()
  const mechanism: SaslMechanism = () => ({
    evaluate: async (message) => {
      if (String(message) === 'mallory') throw new SaslError('denied')
      if (String(message) === 'bug') throw new TypeError('internal details')
      return { challenge: Buffer.alloc(0), user: String(message), expiresAtMs: clock.now() + 5000 }
    },
    ...exchange,
  })
  const throttle = new LoginThrottle(clock, 100)
  const mechanisms = new Map([
    ['A', mechanism],
    ['B', mechanism],
  ])
  const session = new SaslSession({ mechanisms, sessionMs: () => sessionMs, throttle, clock }, '10.0.0.1')
  const logIn = (user: string, name = 'A') => {
    session.begin(name)
    return clock.drive(session.evaluate(Buffer.from(user)))
  }
  return { clock, throttle, session, logIn }
}

it('admits requests only between the login and the expiry of its credentials', async () => {
  const { clock, session, logIn } = setUp()
  expect(await logIn('alice', 'unknown')).toBeNull()
  expect(session.admits(ApiKey.Produce)).toBe(false)
  await logIn('alice')
  expect([session.admits(ApiKey.Produce), session.acceptsHandshake]).toEqual([true, false])
  await clock.runFor(5001)
  expect([session.admits(ApiKey.Produce), session.admits(ApiKey.SaslHandshake), session.acceptsHandshake]).toEqual([
    false,
    true,
    true,
  ])
})

it.each([
  ['bob', 'A'],
  ['alice', 'B'],
])('refuses to re-authenticate as %s with mechanism %s', async (user, mechanism) => {
  const { session, logIn } = setUp()
  await logIn('alice')
  expect(await logIn(user, mechanism)).toHaveProperty('error')
  expect(session.admits(ApiKey.Produce)).toBe(false)
})

it.each([
  ['alice', 0],
  ['mallory', 1],
])('charges the address for the login of %s %i times', async (user, count) => {
  const { throttle, logIn } = setUp()
  const charge = vi.spyOn(throttle, 'failedWithoutUser')
  await logIn(user)
  expect(charge).toHaveBeenCalledTimes(count)
})

it('does not send unexpected errors to the client', async () => {
  await expect(setUp().logIn('bug')).rejects.toThrow(TypeError)
})

it('ends a session at connections.max.reauth.ms, until the same user re-authenticates', async () => {
  const { clock, session, logIn } = setUp({}, 2000)
  await logIn('alice')
  await clock.runFor(2001)
  expect(session.admits(ApiKey.Produce)).toBe(false)
  await logIn('alice')
  expect(session.admits(ApiKey.Produce)).toBe(true)
})

it('admits only the next step of an unfinished login', async () => {
  const { session, logIn } = setUp({ evaluate: async () => ({ challenge: Buffer.alloc(0), user: null }) })
  expect(session.acceptsHandshake).toBe(true)
  await logIn('alice')
  expect([ApiKey.SaslAuthenticate, ApiKey.SaslHandshake, ApiKey.Produce].filter((key) => session.admits(key))).toEqual([
    ApiKey.SaslAuthenticate,
  ])
})

it.each([true, false])('reports whether its user was deleted: %s', async (isDeleted) => {
  const response = { challenge: Buffer.alloc(0), user: 'alice', isDeleted: () => isDeleted }
  const { session, logIn } = setUp({ evaluate: async () => response })
  expect([await logIn('alice'), session.isDeleted]).toMatchObject([{ sessionMs: 0 }, isDeleted])
})

it('throttles password guesses by the claimed user', async () => {
  const { throttle, logIn } = setUp({ claimedUser: String })
  const attempt = vi.spyOn(throttle, 'attempt')
  await logIn('mallory')
  expect(attempt.mock.calls[0]?.slice(0, 2)).toEqual(['mallory', '10.0.0.1'])
})

it.each([true, false])('expects frames without a header only during a login after handshake v0 (%s)', async (isV0) => {
  const { clock, session } = setUp()
  const state = () => [session.isAuthenticating, session.expectsHeaderless]
  session.isHeaderless = isV0
  session.begin('A')
  expect(state()).toEqual([true, isV0])
  await clock.drive(session.evaluate(Buffer.from('alice')))
  expect(state()).toEqual([false, false])
})

it('sends no frame for a failed login without headers, which the client would take for a success', () => {
  const framesFor = (errorCode: number) =>
    headerlessResponse(createSaslAuthenticateResponse({ errorCode, authBytes: Buffer.from('ok') }))
  expect(Buffer.concat(framesFor(ErrorCode.NONE)!)).toEqual(Buffer.from('\0\0\0\x02ok'))
  expect(framesFor(ErrorCode.SASL_AUTHENTICATION_FAILED)).toBeNull()
})
