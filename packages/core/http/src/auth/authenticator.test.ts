import type { IncomingMessage } from 'node:http'
import { parseIpNetwork } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { Authenticator } from './authenticator.ts'
import { credentialsKey, type Verify } from './credentials.ts'
import { clientAddress } from './sender.ts'

const MINUTE = 60_000

function byPassword<U>(find: (name: string, password: string, address: string) => Promise<U | null>): Verify<U> {
  return async (given, address) => ('name' in given ? await find(given.name, given.password, address) : null)
}

/** A login that knows the users in `passwords`, and a request with the header of alice. */
function setUp() {
  const clock = new SimClock()
  const passwords = new Map([['alice', 'secret']])
  const ended: string[] = []
  const login = new Authenticator({
    verify: byPassword((name, password) =>
      Promise.resolve(passwords.get(name) === password ? { principal: `User:${name}` } : null),
    ),
    sessions: { onEnd: ({ principal }) => ended.push(principal) },
    clock,
  })
  const authorization = `Basic ${Buffer.from('alice:secret').toString('base64')}`
  const isKnown = async (method = 'POST'): Promise<boolean> => {
    const request = { method, headers: { authorization }, socket: {} } as IncomingMessage
    const result = await clock.drive(login.identify(request).catch((error: unknown) => error))
    if (result instanceof Error) expect(result).toMatchObject({ status: 401 })
    return !(result instanceof Error)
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
  const login = new Authenticator({
    verify: byPassword(() => Promise.resolve({ principal: 'User:alice', mayChange })),
    sessions: { onEnd: (user) => ended.push(user) },
    clock,
  })
  const request = { headers: { authorization: `Basic ${btoa('alice:secret')}` }, socket: {} } as IncomingMessage
  const user = (): Promise<object | null> => login.identify(request)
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
  expect(await login.identify(requestOf('alice:secret'))).toEqual({ principal: 'User:alice' })
  for (let n = 0; n < 1000; n++) login.identify(requestOf(`alice:wrong-${n}`)).catch(() => {})
  await clock.runFor(1000)
  await expect(login.identify(requestOf('alice:secret'))).rejects.toMatchObject({ status: 429 })
  expect(await login.openSession(requestOf(''), { name: 'admin', password: 'secret' })).toMatchObject({
    user: { principal: 'User:admin' },
  })
})

it('S28: behind a trusted proxy, guessing does not even delay the same user', async () => {
  const clock = new SimClock()
  const login = new Authenticator({
    verify: byPassword((_, password, host) => Promise.resolve(password === 'secret' ? { principal: host } : null)),
    sessions: {},
    trustedProxies: () => [parseIpNetwork('10.0.0.1')!],
    clock,
  })
  for (let n = 0; n < 200; n++) {
    login.identify(requestOf(`alice:${n}`, { 'x-forwarded-for': '10.0.0.7, 10.0.0.66' })).catch(() => {})
  }
  await clock.runFor(1000)
  const user = await login.identify(requestOf('alice:secret', { 'x-forwarded-for': '10.0.0.7' }))
  expect(user).toEqual({ principal: '10.0.0.7' })
})

it.each([
  ['192.168.0.0/16', '1.1.1.1', '10.0.0.1'],
  ['10.0.0.0/8', '6.6.6.6, 1.1.1.1:4711, 10.0.0.2', '1.1.1.1'],
  ['10.0.0.0/8', '[2001:db8::1]:4711', '2001:db8::1'],
  ['10.0.0.0/8', '1.1.1.1, unknown', '10.0.0.1'],
])('with the proxies %s, X-Forwarded-For: %s is from %s', (proxies, header, host) => {
  expect(clientAddress(requestOf('', { 'x-forwarded-for': header }), [parseIpNetwork(proxies)!])).toBe(host)
})

it('S59: ends the sessions of a deleted user at once, if the node can tell', async () => {
  const clock = new SimClock()
  const users = new Set(['alice', 'bob'])
  const ended: string[] = []
  const login = new Authenticator({
    verify: byPassword((name) => Promise.resolve(users.has(name) ? { principal: name } : null)),
    sessions: { isDeleted: ({ principal }) => !users.has(principal), onEnd: ({ principal }) => ended.push(principal) },
    clock,
  })
  for (const name of users) await login.identify(requestOf(`${name}:secret`))
  users.clear()
  await expect(clock.drive(login.identify(requestOf('alice:secret')))).rejects.toMatchObject({ status: 401 })
  await clock.runFor(1000)
  expect(ended).toEqual(['alice', 'bob'])
})

it('while the password cannot be checked, a session can read but not change', async () => {
  const clock = new SimClock()
  let isDown = false
  const find = (): Promise<{ principal: string }> =>
    isDown ? Promise.reject(new Error('no broker')) : Promise.resolve({ principal: 'alice' })
  const login = new Authenticator({ verify: find, clock, sessions: {} })
  await login.identify(requestOf('alice:secret'))
  isDown = true
  await clock.runFor(2000)
  expect(await login.identify(requestOf('alice:secret', {}, 'GET'))).toEqual({ principal: 'alice' })
  await expect(login.identify(requestOf('alice:secret'))).rejects.toThrow('no broker')
})

it('S59: a session of a program does not tell others whether they have guessed its password', async () => {
  const { clock, passwords, login, isKnown } = setUp()
  expect(await isKnown()).toBe(true)
  // From now on, each check of the password fails. So only a request that skips the check gets a user.
  passwords.clear()
  const authorization = `Basic ${btoa('alice:secret')}`
  const cookie = `ottla-80=${credentialsKey({ name: 'alice', password: 'secret' })}`
  for (const headers of [{ authorization }, { cookie }]) {
    const request = { headers, socket: { remoteAddress: '10.0.0.9', localPort: 80 } } as unknown as IncomingMessage
    await expect(clock.drive(login.identify(request))).rejects.toMatchObject({ status: 401 })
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
    const headers = { authorization: `Basic ${btoa('eve:secret')}` }
    await login.identify({ headers, socket: { remoteAddress: `2001:db8::${n}` } } as IncomingMessage)
  }
  expect(ended).toEqual(['User:eve', 'User:eve'])
  login.close()
})
