import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { sleep } from '@ottla/base'
import { SimClock, SimRandom } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { HttpLogin } from './http-login.ts'

const MINUTE = 60_000

/** A login that knows the users in `passwords`, and a request with the header of alice. */
function setUp() {
  const clock = new SimClock()
  const passwords = new Map([['alice', 'secret']])
  const ended: string[] = []
  const login = new HttpLogin({
    find: (name, password) => Promise.resolve(passwords.get(name) === password ? { principal: `User:${name}` } : null),
    ended: ({ principal }) => ended.push(principal),
    clock,
    random: new SimRandom(1),
  })
  const authorization = `Basic ${Buffer.from('alice:secret').toString('base64')}`
  const request = { headers: { authorization }, socket: {} } as IncomingMessage
  const isKnown = async (): Promise<boolean> => !((await login.userOf(request)) instanceof Response)
  return { clock, passwords, ended, login, isKnown }
}

it('S59: ends the session of a removed user within minutes', async () => {
  const { clock, passwords, ended, isKnown } = setUp()
  expect(await isKnown()).toBe(true)
  passwords.delete('alice')
  await clock.runFor(6 * MINUTE)
  expect(await isKnown()).toBe(false)
  expect(ended).toEqual(['User:alice'])
})

it('gives a session the new rights of its user within minutes', async () => {
  const clock = new SimClock()
  let mayChange = true
  const ended: object[] = []
  const login = new HttpLogin({
    find: () => Promise.resolve({ principal: 'User:alice', mayChange }),
    ended: (user) => ended.push(user),
    clock,
    random: new SimRandom(1),
  })
  const request = { headers: { authorization: `Basic ${btoa('alice:secret')}` }, socket: {} } as IncomingMessage
  const user = (): Promise<object | null> => login.userOf(request)
  const first = await user()
  await clock.runFor(6 * MINUTE)
  expect(await user()).toBe(first)
  mayChange = false
  await clock.runFor(6 * MINUTE)
  expect(await user()).toEqual({ principal: 'User:alice', mayChange: false })
  expect(ended).toEqual([first])
  login.close()
  expect(ended).toHaveLength(2)
})

it('S59: ends a session that nobody uses, and all of them when it closes', async () => {
  const { clock, ended, login, isKnown } = setUp()
  expect(await isKnown()).toBe(true)
  await clock.runFor(20 * MINUTE)
  expect(await isKnown()).toBe(true)
  await clock.runFor(20 * MINUTE)
  expect(ended).toEqual([])
  await clock.runFor(20 * MINUTE)
  expect(ended).toEqual(['User:alice'])
  expect(await isKnown()).toBe(true)
  login.close()
  expect(ended).toHaveLength(2)
  expect(clock.pendingTimers).toBe(0)
})

it('S59: checks one login at a time for each address, and refuses those that cannot wait', async () => {
  const clock = new SimClock()
  const tried: string[] = []
  const login = new HttpLogin({
    find: async (name, password, host) => {
      tried.push(`${host} ${password}`)
      await sleep(clock, 1000)
      return password === 'right' ? { principal: `User:${name}` } : null
    },
    clock,
    random: new SimRandom(1),
  })
  const statuses: number[] = []
  const send = (password: string, remoteAddress: string): Promise<unknown> => {
    const authorization = `Basic ${Buffer.from(`alice:${password}`).toString('base64')}`
    const request = { headers: { authorization }, socket: { remoteAddress } } as IncomingMessage
    return login.userOf(request).then((user) => (user instanceof Response ? statuses.push(user.status) : user))
  }
  const guesses = Array.from({ length: 100 }, (_, at) => send(`guess${at}`, '::ffff:10.0.0.1'))
  const users = [send('right', '10.0.0.2'), send('right', '10.0.0.2')]
  await clock.runFor(500)
  expect(tried).toEqual(['10.0.0.1 guess0', '10.0.0.2 right'])
  expect(statuses).toEqual(Array.from({ length: 95 }, () => 429))
  await clock.runFor(10_000)
  expect(await Promise.all(users)).toEqual([{ principal: 'User:alice' }, { principal: 'User:alice' }])
  await Promise.all(guesses)
  expect(statuses.slice(95)).toEqual([401, 401, 401, 401, 401])
  expect(tried).toHaveLength(6)
  login.close()
})

it('S59: a session of a program does not tell others whether they have guessed its password', async () => {
  const { passwords, login, isKnown } = setUp()
  expect(await isKnown()).toBe(true)
  // From now on, each check of the password fails. So only a request that skips the check gets a user.
  passwords.clear()
  const authorization = `Basic ${btoa('alice:secret')}`
  const cookie = `ottla-80=${createHash('sha256').update(authorization).digest('base64url')}`
  for (const headers of [{ authorization }, { cookie }]) {
    const request = { headers, socket: { remoteAddress: '10.0.0.9', localPort: 80 } } as unknown as IncomingMessage
    expect(await login.userOf(request)).toMatchObject({ status: 401 })
  }
  expect(await isKnown()).toBe(true)
})

it('S59: ends the session of a removed user who only reads a long response, and sends no request', async () => {
  const { clock, passwords, ended, isKnown } = setUp()
  expect(await isKnown()).toBe(true)
  await clock.runFor(6 * MINUTE)
  passwords.delete('alice')
  await clock.runFor(6 * MINUTE)
  expect(ended).toEqual(['User:alice'])
  expect(clock.pendingTimers).toBe(0)
})

it('S59: a user who logs in very often ends only their own sessions', async () => {
  const { passwords, ended, login, isKnown } = setUp()
  expect(await isKnown()).toBe(true)
  passwords.set('eve', 'secret')
  for (let n = 0; n < 1001; n++) {
    const headers = { authorization: `Basic ${btoa('eve:secret')} ${n}` }
    await login.userOf({ headers, socket: {} } as IncomingMessage)
  }
  expect(ended).toEqual(['User:eve', 'User:eve'])
  login.close()
})
