import { once } from 'node:events'
import { get as httpGet, type IncomingMessage } from 'node:http'
import { MetricRegistry, silentLogger } from '@ottla/base'
import type { Console } from '@ottla/console'
import { NodeClock, type RoleMapping } from '@ottla/server'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startHttp } from '../http/server.ts'
import { startBroker } from '../integration/users.test-support.ts'
import { startProvider } from '../login/oidc/provider.test-support.ts'
import { CALLBACK_PATH, START_PATH } from '../login/oidc/single-sign-on.ts'
import { singleSignOnConsole } from './single-sign-on-console.ts'

const ROLES: RoleMapping = { groupsClaim: 'groups', viewer: ['support'], editor: [], admin: ['operators'] }

const cookiesOf = ({ headers }: Response): string =>
  headers
    .getSetCookie()
    .map((cookie) => cookie.split(';')[0])
    .join('; ')
const redirectQuery = ({ headers }: Response): URLSearchParams => new URL(headers.get('location')!).searchParams

/** Each console responds with its own number, and the rights and role of the caller. */
async function setUp(roles: RoleMapping | null = null) {
  const provider = await startProvider()
  const settings = { ...provider.settings, roles }
  const { node } = await startBroker({
    'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': `${settings.issuer}/keys`,
    'sasl.oauthbearer.expected.issuer': settings.issuer,
    'sasl.oauthbearer.expected.audience': settings.clientId,
  })
  const clock = new NodeClock()
  let consoles = 0
  const service = singleSignOnConsole({
    settings,
    userClaim: 'name',
    path: '',
    cluster: { brokers: [`127.0.0.1:${node.addresses.get('CLIENTS')!.port}`], logger: 'error' },
    trustedProxies: [],
    clock,
    logger: silentLogger,
    createConsole() {
      const id = ++consoles
      const app = {
        fetch: (_request: Request, { rights, person }: { rights: object; person: { role: string | null } }) =>
          Response.json({ id, ...rights, role: person.role }),
      }
      return { app, movesEnded: async () => {}, close: async () => {} } as unknown as Console
    },
  })
  const server = await startHttp({
    host: '127.0.0.1',
    port: 0,
    metrics: new MetricRegistry(),
    notReady: () => null,
    fallback: () => service.app,
  })
  onTestFinished(() => service.close().then(() => server.close()))
  const get = (path: string, cookie = '', headers = {}) =>
    fetch(`http://127.0.0.1:${server.address.port}${path}`, { headers: { cookie, ...headers }, redirect: 'manual' })
  const logIn = async (otherCookie?: string, sessionCookie = ''): Promise<Response> => {
    const started = await get(START_PATH, sessionCookie)
    const query = redirectQuery(started)
    return await get(
      `${CALLBACK_PATH}?code=${query.get('nonce')}&state=${query.get('state')}`,
      otherCookie ?? cookiesOf(started),
    )
  }
  const advanceClock = (ms: number): void => {
    const [now, monotonic] = [clock.now() + ms, clock.monotonic() + ms]
    vi.spyOn(clock, 'now').mockReturnValue(now)
    vi.spyOn(clock, 'monotonic').mockReturnValue(monotonic)
  }
  return { provider, port: server.address.port, get, logIn, advanceClock }
}

it('shares a console between the sessions of one account, but not between accounts with the same name', async () => {
  const { provider, get, logIn } = await setUp()
  for (const [sub, id] of [
    ['first', 1],
    ['second', 2],
    ['first', 1],
    ['admin', 3],
  ] as const) {
    provider.claims = { sub, name: 'Alex' }
    const response = await get('/api/topics', cookiesOf(await logIn()))
    expect(await response.json()).toEqual({ id, isAdministrator: sub === 'admin', maySeeCluster: false, role: null })
  }
})

it('opens no session for the callback of another browser, or for a token that the brokers reject', async () => {
  const { provider, get, logIn } = await setUp()
  const otherBrowser = cookiesOf(await get(START_PATH))
  expect(otherBrowser).toMatch(/^__Host-/)
  expect(redirectQuery(await logIn(otherBrowser)).get('login_error')).toBe('expired')
  provider.response = { access_token: 'forged' }
  const rejected = await logIn()
  expect([redirectQuery(rejected).get('login_error'), provider.revoked]).toEqual(['token', ['refresh']])
  expect((await get('/api/topics', cookiesOf(rejected))).status).toBe(401)
})

it("passes on the role of the user's groups, and opens no session without one", async () => {
  const { provider, get, logIn } = await setUp(ROLES)
  provider.claims = { groups: ['support'] }
  expect(await (await get('/api/topics', cookiesOf(await logIn()))).json()).toMatchObject({ role: 'viewer' })
  provider.claims = { groups: ['sales'] }
  const rejected = await logIn()
  expect(redirectQuery(rejected).get('login_error')).toBe('role')
  expect((await get('/api/topics', cookiesOf(rejected))).status).toBe(401)
})

it('ends a session when a refreshed token has a different role', async () => {
  const { provider, get, logIn, advanceClock } = await setUp(ROLES)
  provider.claims = { groups: ['operators'] }
  provider.response = { expires_in: 32 }
  const cookie = cookiesOf(await logIn())
  expect(await (await get('/api/topics', cookie)).json()).toMatchObject({ role: 'admin' })
  provider.claims = { groups: ['support'] }
  // The login is then due for renewal, but still within its lease, whose expiry would also end the session.
  advanceClock(31_000)
  await expect.poll(async () => (await get('/api/topics', cookie)).status).toBe(401)
})

it('starts no login from a link on another site', async () => {
  const { port } = await setUp()
  // `fetch` would replace the mode.
  const headers = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' }
  const request = httpGet({ host: '127.0.0.1', port, path: START_PATH, headers })
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  response.resume()
  expect([response.headers.location, response.headers['set-cookie']]).toEqual(['https://console.example/', undefined])
})

it('accepts no bearer token in a header, even a valid one', async () => {
  const { provider, get } = await setUp()
  const tokens = (await (await fetch(`${provider.settings.issuer}/token`)).json()) as { access_token: string }
  expect((await get('/api/topics', '', { authorization: `Bearer ${tokens.access_token}` })).status).toBe(401)
})

it('ends the session that a login replaces, although the callback lacks its cookie', async () => {
  const { provider, get, logIn } = await setUp()
  const first = cookiesOf(await logIn())
  const second = cookiesOf(await logIn(undefined, first))
  expect([(await get('/api/topics', first)).status, (await get('/api/topics', second)).status]).toEqual([401, 200])
  expect(provider.revoked).toEqual([])
})

it('asks for consent only if a provider withholds the refresh token without it', async () => {
  const { provider, get, logIn } = await setUp()
  provider.metadata = { scopes_supported: ['openid', 'offline_access'] }
  const parameters = (response: Response) => ['scope', 'prompt'].map((name) => redirectQuery(response).get(name))
  const finish = (started: Response) => {
    const query = redirectQuery(started)
    return get(`${CALLBACK_PATH}?code=${query.get('nonce')}&state=${query.get('state')}`, cookiesOf(started))
  }
  expect(parameters(await get(START_PATH))).toEqual(['openid offline_access', null])
  provider.response = { refresh_token: undefined }
  const repeated = await logIn()
  expect(parameters(repeated)).toEqual(['openid offline_access', 'consent'])
  // A provider that never issues one must not cause a loop.
  expect((await get('/api/topics', cookiesOf(await finish(repeated)))).status).toBe(200)
  const next = await logIn()
  provider.response = {}
  await finish(next)
  expect(parameters(await get(START_PATH))).toEqual(['openid offline_access', 'consent'])
})
