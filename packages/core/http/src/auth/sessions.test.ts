import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { sleep } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { expect, it, vi } from 'vitest'
import type { HttpError } from '../http-error.ts'
import { Authenticator } from './authenticator.ts'
import { type Credentials, parseAuthorization } from './credentials.ts'

const ALICE = { name: 'alice', password: 'secret' }
const MINUTE = 60_000
const basic = (text: string): string => `Basic ${btoa(text)}`
const cookieName = (cookie: string): string => cookie.split('=')[0]!
const get = (headers: IncomingHttpHeaders) =>
  ({ method: 'GET', headers: { host: 'kafka', ...headers }, socket: {} }) as IncomingMessage

function setUp(options: object = { sessions: {} }) {
  const clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  const cluster = { password: 'secret', isDown: false }
  const verify = async (given: Credentials) => {
    if (cluster.isDown) throw new Error('no broker responds')
    return 'name' in given && given.password === cluster.password ? { principal: given.name } : null
  }
  const authenticator = new Authenticator({ verify, clock, ...options })
  /** Resolves to the principal or the error. */
  const identify = (headers: IncomingHttpHeaders) =>
    clock.drive(
      authenticator.identify(get(headers)).then(
        ({ principal }) => principal,
        (error: HttpError) => error,
      ),
    )
  const logIn = async (origin?: string) => (await clock.drive(authenticator.openSession(get({ origin }), ALICE))).cookie
  return { clock, cluster, authenticator, identify, logIn }
}

it.each([`Digest ${btoa('a:b')}`, basic('alice'), basic(':secret'), basic('admin\0alice:secret')])(
  'rejects the header %s',
  (header) => {
    expect(() => parseAuthorization(header)).toThrow(expect.objectContaining({ status: 401 }))
  },
)

it.each([{}, { sessions: {} }])('accepts only the right credentials with the options %o', async (options) => {
  const { authenticator, identify } = setUp(options)
  expect(authenticator.isEnabled).toBe(true)
  expect(await identify({ authorization: basic('alice:secret') })).toBe('alice')
  expect(await identify({ authorization: basic('alice:wrong') })).toMatchObject({ code: 'WRONG_PASSWORD' })
  expect(await identify({ authorization: 'Bearer token' })).toMatchObject({ code: 'LOGIN_REQUIRED' })
  expect(await identify({})).toHaveProperty(['headers', 'www-authenticate'])
  for (const script of [{ origin: 'http://kafka' }, { 'sec-fetch-mode': 'cors' }]) {
    expect(await identify(script)).toHaveProperty('headers', {})
  }
})

it('accepts a session cookie only from the same site, or for a navigation', async () => {
  const { identify, logIn } = setUp()
  const cookie = await logIn('https://kafka')
  expect(cookie).toContain('; Secure')
  expect(await logIn('http://kafka')).not.toContain('; Secure')
  expect(await identify({ cookie, 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' })).toBe('alice')
  for (const headers of [{ origin: 'https://evil' }, { 'sec-fetch-site': 'cross-site' }]) {
    expect(await identify({ cookie, ...headers })).toMatchObject({ status: 403 })
  }
})

it('ends an active session after twelve hours', async () => {
  const { clock, identify, logIn } = setUp()
  const cookie = await logIn()
  for (let minutes = 0; minutes < 12 * 60; minutes += 20) {
    expect(await identify({ cookie, 'ottla-activity': '1' })).toBe('alice')
    await clock.runFor(20 * MINUTE)
  }
  expect(await identify({ cookie })).toMatchObject({ status: 401 })
})

it.each([
  [{}, 1001],
  [{ isDeleted: () => false }, 31_000],
])('with %o, stops reads %i ms after a password change', async (sessions, ms) => {
  const { clock, cluster, identify, logIn } = setUp({ sessions })
  const cookie = await logIn()
  cluster.password = 'new'
  await clock.runFor(ms)
  expect(await identify({ cookie })).toMatchObject({ status: 401 })
})

it.each([{}, { isDeleted: () => false }])('with %o, an unverifiable session reads for a minute', async (sessions) => {
  const { clock, cluster, identify, logIn } = setUp({ sessions })
  const cookie = await logIn()
  cluster.isDown = true
  await clock.runFor(MINUTE - 2000)
  expect(await identify({ cookie })).toBe('alice')
  await clock.runFor(2000)
  expect(await identify({ cookie })).toBeInstanceOf(Error)
})

it('does not accept a cached bearer token after its expiry', async () => {
  const verify = async () => ({ principal: 'alice' })
  const { clock, identify } = setUp({ verify, sessions: { isDeleted: () => false } })
  const authorization = `Bearer a.${btoa(JSON.stringify({ exp: clock.now() / 1000 + 5 }))}.c`
  expect(await identify({ authorization })).toBe('alice')
  await clock.drive(sleep(clock, 5001))
  expect(await identify({ authorization })).toMatchObject({ status: 401 })
})

it.each([null, 'admin'])("ends a single sign-on session when the grant's token becomes %s", async (next) => {
  const verify = async ({ bearer }: { bearer: string }) => ({ principal: bearer })
  const { clock, authenticator, identify } = setUp({ verify, sessions: { isDeleted: () => false } })
  let token: string | null = 'alice'
  const grant = { identity: { sub: 'alice' }, claims: {}, accessToken: async () => token, revoke: async () => {} }
  const cookie = (await authenticator.openGrantSession(get({}), grant, true))!
  await clock.drive(sleep(clock, 2 * MINUTE))
  expect(await identify({ cookie })).toBe('alice')
  token = next
  await clock.drive(sleep(clock, MINUTE))
  expect(await identify({ cookie })).toMatchObject({ status: 401 })
})

it('accepts only a host-bound cookie at a public HTTPS URL', async () => {
  const { identify, logIn } = setUp({ sessions: { publicUrl: 'https://kafka', cookiePath: '/clusters/a' } })
  const cookie = await logIn()
  expect(cookie).toMatch(/^__Host-.*; Path=\/;.*; Secure/)
  expect(await identify({ cookie })).toBe('alice')
  // A sibling domain can plant any cookie without the prefix.
  const unboundName = cookieName(await setUp().logIn())
  for (const planted of [cookie.replace('__Host-', ''), cookie.replace(cookieName(cookie), unboundName)]) {
    expect(await identify({ cookie: planted })).toMatchObject({ status: 401 })
  }
})

it('gives each cluster its own host-bound cookie', async () => {
  const logInAt = (cookiePath: string) => setUp({ sessions: { publicUrl: 'https://kafka', cookiePath } }).logIn()
  expect(cookieName(await logInAt('/clusters/a'))).not.toBe(cookieName(await logInAt('/clusters/b')))
})

it('rejects a login sent by another site', async () => {
  await expect(setUp().logIn('https://evil')).rejects.toMatchObject({ status: 403 })
})

it('reports a logout, and rejects a copy of the cookie afterwards', async () => {
  const onEnd = vi.fn()
  const { authenticator, identify, logIn } = setUp({ sessions: { publicUrl: 'https://kafka', onEnd } })
  const cookie = await logIn()
  expect(authenticator.closeSession(get({ cookie }))).toMatch(/^__Host-.*Max-Age=0;.*; Secure/)
  expect(onEnd).toHaveBeenCalledWith({ principal: 'alice' }, true)
  expect(await identify({ cookie })).toMatchObject({ status: 401 })
})

it('opens one session for concurrent requests with the same credentials', async () => {
  const onOpen = vi.fn()
  const { clock, authenticator } = setUp({ sessions: { onOpen } })
  const request = get({ authorization: basic('alice:secret') })
  await clock.drive(Promise.all([request, request].map(authenticator.identify)))
  authenticator.close()
  expect([onOpen.mock.calls.length, clock.pendingTimers]).toEqual([1, 0])
})

it('ends an idle session as soon as its token expires or its grant is revoked', async () => {
  const onEnd = vi.fn()
  const verify = async () => ({ principal: 'alice' })
  const { clock, authenticator, identify } = setUp({ verify, sessions: { isDeleted: () => false, onEnd } })
  await identify({ authorization: `Bearer a.${btoa(JSON.stringify({ exp: clock.now() / 1000 + 1 }))}.c` })
  const accessToken = vi.fn().mockResolvedValueOnce('token').mockResolvedValue(null)
  const grant = { identity: { sub: 'alice' }, claims: {}, accessToken, revoke: async () => {} }
  expect(await authenticator.openGrantSession(get({}), grant, true)).toMatch(/HttpOnly; SameSite=Strict; Secure/)
  await clock.runFor(3000)
  expect(onEnd).toHaveBeenCalledTimes(2)
})

it('ends a session after 30 minutes in which its page has only polled', async () => {
  const { clock, identify, logIn } = setUp()
  const [polling, active] = [await logIn(), await logIn()]
  for (let minute = 0; minute < 40; minute += 10) {
    await identify({ cookie: polling })
    await identify({ cookie: active, 'ottla-activity': '1' })
    await clock.runFor(10 * MINUTE)
  }
  expect(await identify({ cookie: polling })).toMatchObject({ code: 'LOGIN_REQUIRED' })
  expect(await identify({ cookie: active })).toBe('alice')
})

it('ends the session that a successful login replaces', async () => {
  const { clock, authenticator, identify, logIn } = setUp()
  const cookie = await logIn()
  const again = (password: string) => clock.drive(authenticator.openSession(get({ cookie }), { ...ALICE, password }))
  await expect(again('wrong')).rejects.toMatchObject({ status: 401 })
  expect(await identify({ cookie })).toBe('alice')
  expect(await identify({ cookie: (await again('secret')).cookie })).toBe('alice')
  expect(await identify({ cookie })).toMatchObject({ code: 'LOGIN_REQUIRED' })
})
