import { LoginThrottle } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { ApiKey } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { SaslError, type SaslMechanism } from './mechanism.ts'
import { SaslSession } from './session.ts'

/** Both mechanisms accept any user but `mallory`, with credentials that expire after five seconds. */
function setUp() {
  const clock = new SimClock()
  const mechanism: SaslMechanism = () => ({
    evaluate: async (message) => {
      if (String(message) === 'mallory') throw new SaslError('denied')
      if (String(message) === 'bug') throw new TypeError('internal details')
      return { challenge: Buffer.alloc(0), user: String(message), expiresAtMs: clock.now() + 5000 }
    },
  })
  const throttle = new LoginThrottle(clock, 100)
  const mechanisms = new Map([
    ['A', mechanism],
    ['B', mechanism],
  ])
  const session = new SaslSession({ mechanisms, sessionMs: () => 0, throttle, clock }, '10.0.0.1')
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
