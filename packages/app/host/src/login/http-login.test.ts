import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { parseIpNetwork } from '@ottla/base'
import { SimClock, SimRandom } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { clientHostOf } from './client-host.ts'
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
  const isKnown = async (method = 'POST'): Promise<boolean> => {
    const request = { method, headers: { authorization }, socket: {} } as IncomingMessage
    return !((await clock.drive(login.userOf(request))) instanceof Response)
  }
  return { clock, passwords, ended, login, isKnown }
}

it('S59: ends the session of a removed user at the next change', async () => {
  const { clock, passwords, ended, isKnown } = setUp()
  expect(await isKnown()).toBe(true)
  passwords.delete('alice')
  await clock.runFor(1)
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

function requestOf(login: string, more: object = {}, method = 'POST'): IncomingMessage {
  const headers = { authorization: `Basic ${btoa(login)}`, ...more }
  return { method, headers, socket: { remoteAddress: '::ffff:10.0.0.1' } } as IncomingMessage
}

it('S28: a session does not make guessing quick, and guessing locks no other user out', async () => {
  const { clock, passwords, login } = setUp()
  passwords.set('admin', 'secret')
  expect(await login.userOf(requestOf('alice:secret'))).toEqual({ principal: 'User:alice' })
  for (let n = 0; n < 1000; n++) void login.userOf(requestOf(`alice:wrong-${n}`))
  await clock.runFor(1000)
  expect(await login.userOf(requestOf('alice:secret'))).toMatchObject({ status: 429 })
  expect(await login.logIn(requestOf(''), { name: 'admin', password: 'secret' })).toMatchObject({ status: 200 })
})

it('S28: behind a trusted proxy, guessing does not even delay the same user', async () => {
  const clock = new SimClock()
  const login = new HttpLogin({
    find: (_, password, host) => Promise.resolve(password === 'secret' ? { principal: host } : null),
    trustedProxies: () => [parseIpNetwork('10.0.0.1')!],
    clock,
    random: new SimRandom(1),
  })
  for (let n = 0; n < 200; n++) void login.userOf(requestOf(`alice:${n}`, { 'x-forwarded-for': '10.0.0.7, 10.0.0.66' }))
  await clock.runFor(1000)
  const user = await login.userOf(requestOf('alice:secret', { 'x-forwarded-for': '10.0.0.7' }))
  expect(user).toEqual({ principal: '10.0.0.7' })
})

it.each([
  ['192.168.0.0/16', '1.1.1.1', '10.0.0.1'],
  ['10.0.0.0/8', '6.6.6.6, 1.1.1.1:4711, 10.0.0.2', '1.1.1.1'],
  ['10.0.0.0/8', '[2001:db8::1]:4711', '2001:db8::1'],
  ['10.0.0.0/8', '1.1.1.1, unknown', '10.0.0.1'],
])('with the proxies %s, X-Forwarded-For: %s is from %s', (proxies, header, host) => {
  expect(clientHostOf(requestOf('', { 'x-forwarded-for': header }), [parseIpNetwork(proxies)!])).toBe(host)
})

it('S59: ends the sessions of a deleted user at once, if the node can tell', async () => {
  const clock = new SimClock()
  const users = new Set(['alice', 'bob'])
  const ended: string[] = []
  const login = new HttpLogin({
    find: (name) => Promise.resolve(users.has(name) ? { principal: name } : null),
    isDeleted: ({ principal }) => !users.has(principal),
    ended: ({ principal }) => ended.push(principal),
    clock,
    random: new SimRandom(1),
  })
  for (const name of users) await login.userOf(requestOf(`${name}:secret`))
  users.clear()
  expect(await clock.drive(login.userOf(requestOf('alice:secret')))).toMatchObject({ status: 401 })
  await clock.runFor(1000)
  expect(ended).toEqual(['alice', 'bob'])
})

it('while the password cannot be checked, a session can read but not change', async () => {
  const clock = new SimClock()
  let isDown = false
  const find = (): Promise<{ principal: string }> =>
    isDown ? Promise.reject(new Error('no broker')) : Promise.resolve({ principal: 'alice' })
  const login = new HttpLogin({ find, clock, random: new SimRandom(1) })
  await login.userOf(requestOf('alice:secret'))
  isDown = true
  await clock.runFor(2000)
  expect(await login.userOf(requestOf('alice:secret', {}, 'GET'))).toEqual({ principal: 'alice' })
  await expect(login.userOf(requestOf('alice:secret'))).rejects.toThrow('no broker')
})

it('S59: a session of a program does not tell others whether they have guessed its password', async () => {
  const { clock, passwords, login, isKnown } = setUp()
  expect(await isKnown()).toBe(true)
  // From now on, each check of the password fails. So only a request that skips the check gets a user.
  passwords.clear()
  const authorization = `Basic ${btoa('alice:secret')}`
  const cookie = `ottla-80=${createHash('sha256').update(authorization).digest('base64url')}`
  for (const headers of [{ authorization }, { cookie }]) {
    const request = { headers, socket: { remoteAddress: '10.0.0.9', localPort: 80 } } as unknown as IncomingMessage
    expect(await clock.drive(login.userOf(request))).toMatchObject({ status: 401 })
  }
  expect(await isKnown('GET')).toBe(true)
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
