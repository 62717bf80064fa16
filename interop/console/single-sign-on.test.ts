// A real browser logs in to the console through oidc-provider. With SCREENSHOTS=folder, it saves pictures.
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test } from 'vitest'
import { runOttla } from '../harness/targets/ottla.ts'
import { accessProblems, launchBrowser, type Page } from './browser.ts'
import { logIn } from './checks/login.ts'
import { type Deployment, startBuiltInConsole, startStandaloneConsole } from './single-sign-on/deployments.ts'
import { type SecretMethod, subjectOf } from './single-sign-on/provider.ts'

const WAIT = { timeout: 60_000, interval: 250 }
const SECRETS = /CLIENT_SECRET|eyJ[\w-]+\.eyJ/
const browser = await launchBrowser()
afterAll(() => browser.close())
let deployment: Deployment
let kafka: Kafka

function deploy(start: typeof startBuiltInConsole): void {
  const stack = new AsyncDisposableStack()
  afterAll(() => stack.disposeAsync(), 120_000)
  beforeAll(async () => {
    deployment = await start(stack)
    kafka = stack.use(new Kafka({ brokers: [deployment.bootstrap], logger: 'error' }))
    for (const topic of ['orders', 'salaries']) await kafka.producer().send(topic, { value: `first of ${topic}` })
    await runOttla(['acl', 'add', 'read', '--user', 'bob', '--topic', 'orders', '-b', deployment.bootstrap])
  }, 300_000)
}

/** Each page has its own cookies. */
async function open(path: string, url = deployment.url): Promise<Page> {
  const page = await browser.newPage({ ignoreHTTPSErrors: true, reducedMotion: 'reduce' })
  onTestFinished(() => page.close())
  onTestFailed(() => void process.stderr.write(`${page.url()}\n${deployment.output()}`))
  page.setDefaultTimeout(WAIT.timeout)
  await page.route('https://fonts.googleapis.com/**', (route) => route.abort())
  await page.goto(url + path)
  return page
}

const signOnLink = (page: Page) => page.getByRole('link', { name: 'Continue with single sign-on' })

async function authorize(page: Page, name: string): Promise<void> {
  await page.locator('[name=login]').fill(subjectOf(name))
  await page.locator('[name=password]').fill('any')
  await page.getByRole('button', { name: 'Sign-in' }).click()
  await page.getByRole('button', { name: 'Continue' }).click()
}

async function signOn(name: string, path = '/topics'): Promise<Page> {
  const page = await open(path)
  await signOnLink(page).click()
  await authorize(page, name)
  await page.getByRole('button', { name: `${name} Log out` }).waitFor()
  return page
}

/** Resolves to the status and the body. With `body`, it is a POST. */
function call(page: Page, path: string, body?: object): Promise<string> {
  const request = body && {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  }
  const args = JSON.stringify([deployment.url + path, request ?? {}])
  return page.evaluate(`fetch(...${args}).then(async (response) => response.status + ' ' + await response.text())`)
}

/** A token is refreshed at half of its lifetime, so after four refreshes it is also beyond the brokers' clock skew. */
async function outliveToken(name: string): Promise<void> {
  const count = (): number => deployment.provider.issued.filter((account) => account === name).length
  await expect.poll(count, WAIT).toBeGreaterThanOrEqual(count() + 4)
}

async function logOut(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Log out' }).click()
  await signOnLink(page).waitFor()
}

async function checkAppearance(page: Page, name: string): Promise<void> {
  await signOnLink(page).waitFor()
  expect(await accessProblems(page, name)).toEqual([])
  const into = process.env['SCREENSHOTS']
  if (into === undefined) return
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    await page.screenshot({ path: join(into, `login-${name}-${colorScheme}.png`) })
  }
}

function sharedTests(secretMethod: SecretMethod): void {
  test('the ACLs of each user decide, also after the first token has expired', async () => {
    const bob = await signOn('bob', '/topics/orders?isolation=committed')
    expect(bob.url()).toBe(`${deployment.url}/topics/orders?isolation=committed`)
    await bob.getByText('first of orders').waitFor()
    const alice = await signOn('alice')
    await alice.getByRole('link', { name: 'salaries' }).waitFor()
    await outliveToken('bob')
    expect(await call(alice, '/api/topics/orders/records', { value: 'second of orders' })).toMatch(/^200/)
    await expect.poll(() => call(bob, '/api/topics/orders/export'), WAIT).toContain('second of orders')
    expect(await call(bob, '/api/topics/orders/records', { value: 'denied' })).toContain('AUTHORIZATION_FAILED')
    expect(await call(bob, '/api/topics/salaries/export')).toMatch(/^4/)
    expect(await call(bob, '/api/topics')).not.toContain('salaries')
    expect(await call(bob, '/api/schemas')).toMatch(/^403/)

    const cookies = await bob.context().cookies(`${deployment.url}/`)
    expect(cookies).toMatchObject([{ httpOnly: true, sameSite: 'Strict', secure: deployment.url.startsWith('https') }])
    expect(cookies[0]!.name.startsWith('__Host-')).toBe(deployment.url.startsWith('https'))
    expect([...deployment.provider.secretMethods]).toEqual([secretMethod])
    await logOut(bob)
    await expect.poll(() => deployment.provider.revoked, WAIT).toContain('bob')
    expect(await call(alice, '/api/topics')).toMatch(/^200/)
    await logOut(alice)
    expect(JSON.stringify(cookies) + deployment.output()).not.toMatch(SECRETS)
  })

  test('the session ends when the provider disables the account', async () => {
    const page = await signOn('carol')
    deployment.provider.disabledAccounts.add('carol')
    await signOnLink(page).waitFor()
    expect(await call(page, '/api/topics')).toMatch(/^401/)
  })
}

describe('the built-in console', { timeout: 240_000 }, () => {
  deploy(startBuiltInConsole)

  test('passwords work while the provider is down, and single sign-on recovers', async () => {
    deployment.provider.state.failures = Infinity
    const page = await open('/topics')
    await checkAppearance(page, 'both')
    await signOnLink(page).click()
    await page.getByText('could not be completed with the identity provider').waitFor()
    await logIn(page, 'alice', 'alice-secret')
    await page.getByRole('link', { name: 'salaries' }).waitFor()
    deployment.provider.state.failures = 0
    await expect.poll(async () => (await startLogin()).location.origin, WAIT).toBe(deployment.provider.url)
  })

  sharedTests('client_secret_post')

  test('the registry, Connect, the SQL server and the other broker receive current tokens', async () => {
    const page = await signOn('alice')
    const useServices = async (topic: string): Promise<void> => {
      await kafka.producer().send(topic, { value: null })
      const text = JSON.stringify({ type: 'record', name: topic, fields: [{ name: 'city', type: 'string' }] })
      expect(await call(page, `/api/schemas/${topic}-value/versions`, { type: 'AVRO', text })).toMatch(/^200/)
      await expect.poll(() => call(page, '/api/topics'), WAIT).toContain(topic)
      const schemaId = Number(/"id":(\d+)/.exec(await call(page, `/api/topics/${topic}/schema`))![1])
      expect(await call(page, `/api/topics/${topic}/records`, { value: '{"city":"Oslo"}', schemaId })).toMatch(/^200/)
      await expect.poll(() => call(page, `/api/topics/${topic}/export`), WAIT).toMatch(/city.*Oslo/)
      await expect.poll(() => call(page, '/api/connectors'), WAIT).toMatch(/^200/)
      await expect.poll(() => call(page, '/api/sql', { statements: 'show topics;' }), WAIT).toContain('salaries')
      await expect.poll(() => call(page, '/api/clients'), WAIT).toMatch(/"clients":\[.*"silent":\[\]/)
    }
    await useServices('arrivals')
    await outliveToken('alice')
    await useServices('departures')
    const configs = JSON.stringify(await kafka.admin().configs.describe({ type: 'broker', name: '1' }))
    expect(configs).toContain('ottla.console.oidc.issuer')
    expect(deployment.output()).not.toContain('MaxListenersExceededWarning')
    expect(configs + deployment.output()).not.toMatch(SECRETS)
  })

  test('a live SQL query continues after its access token has expired', async () => {
    await kafka.producer().send('visits', { value: '{"city":"Oslo"}' })
    const page = await signOn('alice', `/sql?q=${encodeURIComponent('select * from visits emit changes;')}`)
    await page.getByRole('button', { name: /^Run/ }).click()
    await page.getByText('restarted because its access token expired').waitFor()
    const showsNewRecord = async (): Promise<boolean> => {
      await kafka.producer().send('visits', { value: '{"city":"Lima"}' })
      return (await page.getByText('Lima').count()) > 0
    }
    await expect.poll(showsNewRecord, WAIT).toBe(true)
  })

  test('hostile callbacks open no session', async () => {
    const page = await open('/')
    let code = ''
    deployment.provider.provider.on('authorization_code.saved', ({ jti }: { jti: string }) => (code = jti))
    /** The browser lacks the login's cookie, as the victim of a forged link would, so the code stays unused. */
    const obtainCode = async (location: URL, name?: string) => {
      await page.goto(location.href)
      if (name !== undefined) await authorize(page, name)
      await page.getByText('started in another tab or browser').waitFor()
      return { code, state: location.searchParams.get('state')!, iss: deployment.provider.url }
    }
    const finish = (cookie: string, query: Record<string, string>) =>
      get(`/api/oidc/callback?${new URLSearchParams(query).toString()}`, { cookie })
    const expectFailure = async (cookie: string, query: Record<string, string>, failure: string): Promise<void> => {
      const { headers } = await finish(cookie, query)
      expect.soft(headers.get('location')).toBe(`${deployment.url}/?login_error=${failure}`)
      expect.soft(headers.get('set-cookie') ?? '').not.toMatch(/ottla-\d/)
    }
    const [own, other] = [await startLogin('//evil.example'), await startLogin()]
    const valid = await obtainCode(own.location, 'mallory')
    await expectFailure(other.cookie, valid, 'expired')
    await expectFailure(own.cookie, { ...valid, state: '' }, 'expired')
    await expectFailure(own.cookie, { ...valid, iss: 'https://evil.example' }, 'provider')
    await expectFailure(own.cookie, { ...valid, code: 'guess' }, 'provider')
    await expectFailure(own.cookie, { ...valid, error: 'access_denied', error_description: 'a\nforged' }, 'denied')
    expect(deployment.output()).not.toMatch(/^forged/m)
    // PKCE rejects a code stolen from another login, even if the nonce matches.
    other.location.searchParams.set('nonce', own.location.searchParams.get('nonce') ?? '')
    await expectFailure(own.cookie, { ...valid, code: (await obtainCode(other.location)).code }, 'provider')
    other.location.searchParams.set('nonce', 'replaced')
    await expectFailure(other.cookie, await obtainCode(other.location), 'provider')
    other.location.searchParams.delete('nonce')
    await expectFailure(other.cookie, await obtainCode(other.location), 'provider')

    const fresh = await obtainCode(own.location)
    const accepted = await finish(own.cookie, fresh)
    expect(accepted.headers.get('location')).toBe(`${deployment.url}/`)
    expect(await (await get('/api/session', { cookie: cookieIn(accepted) })).json()).toEqual({ user: 'User:mallory' })
    await expectFailure(own.cookie, fresh, 'provider')
    const claims = { sub: 'alice', iss: deployment.provider.url, aud: 'kafka', iat: 1, exp: 4e9 }
    const unsigned = [{ alg: 'none' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    expect((await get('/api/topics', { authorization: `Bearer ${unsigned.join('.')}.` })).status).toBe(401)
    expect(deployment.output()).not.toMatch(SECRETS)
  })
})

describe('`ottla console` for Apache Kafka, behind a TLS proxy', { timeout: 240_000 }, () => {
  deploy(startStandaloneConsole)
  sharedTests('client_secret_basic')

  test('the page and the log explain a token that the brokers reject', async () => {
    const page = await open('/topics', deployment.url.replace('prod', 'misconfigured'))
    await signOnLink(page).click()
    await authorize(page, 'dave')
    await page.getByText('the brokers rejected your access token').waitFor()
    expect(deployment.provider.revoked).toContain('dave')
    await checkAppearance(page, 'rejected')
    expect(await page.getByLabel('Password').count()).toBe(0)
    expect(await call(page, '/api/session', { name: 'alice', password: 'alice-secret' })).toMatch(/^401/)
    await expect.poll(deployment.output, WAIT).toMatch(/rejected an access token.*audience=billing/)
    expect(deployment.output()).not.toMatch(SECRETS)
    await page.getByRole('link', { name: 'Use another account' }).click()
    await page.getByRole('link', { name: 'Cancel' }).click()
    await page.getByText('the login was canceled').waitFor()
  })
})

function get(path: string, headers: Record<string, string> = {}): Promise<Response> {
  return fetch(deployment.url + path, { headers, redirect: 'manual' })
}

function cookieIn({ headers }: Response): string {
  return headers.get('set-cookie')?.split(';')[0] ?? ''
}

async function startLogin(next = '/'): Promise<{ cookie: string; location: URL }> {
  const response = await get(`/api/oidc/login?next=${encodeURIComponent(next)}`)
  return { cookie: cookieIn(response), location: new URL(response.headers.get('location')!) }
}
