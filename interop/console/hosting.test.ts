// A team uses a hosted console for Ottla and Apache Kafka. With SCREENSHOTS=folder, it saves pictures.
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, describe, expect, onTestFailed, onTestFinished, test } from 'vitest'
import { launchBrowser, type Page } from './browser.ts'
import { hostConsole } from './hosting/deployment.ts'
import { changeSeveral, decodeAndDeleteKey, resendTransformedRecord, skipBadRecord } from './hosting/incidents.ts'

const WAIT = { timeout: 60_000, interval: 250 }
const stack = new AsyncDisposableStack()
afterAll(() => stack.disposeAsync(), 120_000)
const hosted = await hostConsole(stack)
const browser = stack.adopt(await launchBrowser(), (launched) => launched.close())
const connect = (brokers: string): Kafka =>
  stack.use(new Kafka({ brokers: [brokers], logger: 'error', missingTopicTimeoutMs: 10_000 }))
const clients = { ottla: connect(hosted.brokers.ottla), kafka: connect(hosted.brokers.kafka) }
await clients.ottla.producer().send('orders', { value: '{"total":5}' })
hosted.groups.set('vera', ['developers']).set('ed', ['developers', 'on-call']).set('ada', ['platform'])

const urlOf = (cluster: string): string => `${hosted.url}/clusters/${cluster}`
const signOnLink = (page: Page) => page.getByRole('link', { name: 'Continue with single sign-on' })

async function open(url: string): Promise<Page> {
  const page = await browser.newPage({ ignoreHTTPSErrors: true, reducedMotion: 'reduce' })
  onTestFinished(() => page.close())
  onTestFailed(() => void process.stderr.write(`${page.url()}\n${hosted.output()}`))
  page.setDefaultTimeout(30_000)
  await page.route('https://fonts.googleapis.com/**', (route) => route.abort())
  await page.goto(url)
  return page
}

/** The first login of a console asks for consent twice, because it learns only then that the provider needs it. */
async function consent(page: Page): Promise<void> {
  for (;;) {
    await page.locator('form[action*="/interaction/"], .frame, .login').first().waitFor()
    if (page.url().startsWith(hosted.url)) return
    const before = page.url()
    await page.getByRole('button', { name: 'Continue' }).click()
    await expect.poll(() => page.url(), WAIT).not.toBe(before)
  }
}

async function signOn(name: string, cluster: string, path = '/topics'): Promise<Page> {
  const page = await open(urlOf(cluster) + path)
  await signOnLink(page).click()
  await page.locator('[name=login]').fill(name)
  await page.locator('[name=password]').fill('any')
  await page.getByRole('button', { name: 'Sign-in' }).click()
  await page.getByRole('button', { name: 'Continue' }).waitFor()
  await consent(page)
  return page
}

/** Resolves to the status and the body. */
function call(page: Page, url: string, method = 'GET', body: object = {}): Promise<string> {
  const sent = { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  const args = JSON.stringify([url, { method, ...(method !== 'GET' && sent) }])
  return page.evaluate(`fetch(...${args}).then(async (response) => response.status + ' ' + await response.text())`)
}

async function screenshot(page: Page, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS']
  if (folder !== undefined) await page.screenshot({ path: join(folder, `hosting-${name}.png`) })
}

describe('behind nginx, below a base path', { timeout: 180_000 }, () => {
  test('a viewer keeps the requested page, sees live records, and stays logged in by refreshing', async () => {
    const page = await signOn('vera', 'ottla', '/topics/orders?start=live')
    expect(page.url()).toBe(`${urlOf('ottla')}/topics/orders?start=live`)
    await page.getByRole('button', { name: /Dr. VERA viewer/ }).waitFor()
    const showsNewRecord = async (): Promise<boolean> => {
      await clients.ottla.producer().send('orders', { value: '{"city":"Lima"}' })
      return (await page.getByText('Lima').count()) > 0
    }
    await expect.poll(showsNewRecord, WAIT).toBe(true)
    expect(await page.getByRole('button', { name: 'Write a record' }).isDisabled()).toBe(true)
    await screenshot(page, 'viewer')
    const links = await page.evaluate<string[]>('[...document.links].map(({ href }) => href)')
    expect(links.filter((href) => !href.startsWith(`${urlOf('ottla')}/`))).toEqual([])
    await expect.poll(hosted.refreshCount, WAIT).toBeGreaterThanOrEqual(3)
    await page.getByRole('link', { name: /^Flow/ }).click()
    await page.getByRole('heading', { name: 'Flow' }).waitFor()
    expect(page.url()).toBe(`${urlOf('ottla')}/flow`)
    expect(await call(page, `${urlOf('ottla')}/api/topics/orders`, 'DELETE')).toMatch(/^403.*ROLE_REQUIRED/)
    await expect.poll(hosted.output, WAIT).toMatch(/refused.*User:vera.*orders/)
    await page.getByLabel('Cluster').selectOption('kafka')
    await signOnLink(page).waitFor()
    expect(page.url()).toBe(`${urlOf('kafka')}/flow`)
  })

  test('the pages also load from a proxy that removes the base path', async () => {
    await signOnLink(await open(`${hosted.strippedUrl}/`)).waitFor()
  })

  test('an account without a role is told so, and gets no session', async () => {
    const page = await signOn('nobody', 'ottla')
    await page.getByText('Your account has no role in this console').waitFor()
    await screenshot(page, 'no-role')
    expect(await call(page, `${urlOf('ottla')}/api/topics`)).toMatch(/^401/)
  })

  test('a session ends when its user leaves the group', async () => {
    hosted.groups.set('leaver', ['platform'])
    const page = await signOn('leaver', 'ottla')
    await page.getByRole('link', { name: 'orders' }).waitFor()
    hosted.groups.set('leaver', [])
    page.setDefaultTimeout(90_000)
    await signOnLink(page).waitFor()
  })

  test('a new login ends the session that it replaces', async () => {
    const page = await signOn('vera', 'ottla')
    const [first] = await page.context().cookies(`${urlOf('ottla')}/`)
    const other = await open(`${urlOf('ottla')}/`)
    await other.context().addCookies([first!])
    expect(await call(other, `${urlOf('ottla')}/api/topics`)).toMatch(/^200/)
    await page.goto(`${urlOf('ottla')}/api/oidc/login`)
    await consent(page)
    expect(await call(page, `${urlOf('ottla')}/api/topics`)).toMatch(/^200/)
    expect(await call(other, `${urlOf('ottla')}/api/topics`)).toMatch(/^401/)
  })

  test('polls are not reported as activity, but input is', async () => {
    const page = await signOn('vera', 'ottla')
    await page.getByRole('link', { name: 'orders' }).waitFor()
    const requests: boolean[] = []
    await page.route('**/api/**', async (route) => {
      requests.push('ottla-activity' in route.request().headers())
      await route.continue()
    })
    await expect.poll(() => requests.length, WAIT).toBeGreaterThan(6)
    expect(requests.slice(-3)).not.toContain(true)
    requests.length = 0
    await page.keyboard.press('Shift')
    await expect.poll(() => requests, WAIT).toContain(true)
  })

  test('a read-only cluster rejects the changes of an admin, also through SQL and Connect', async () => {
    const page = await signOn('ada', 'prod')
    await page.getByText('Read-only').waitFor()
    await screenshot(page, 'read-only')
    const api = `${urlOf('prod')}/api`
    const select = await call(page, `${api}/sql`, 'POST', { statements: 'select count(*) as n from orders' })
    expect(select).toMatch(/^200.*"isCaughtUp":true/s)
    expect(await call(page, `${api}/connectors`)).toMatch(/^200/)
    for (const [path, body] of [
      ['/sql', { statements: 'create stream copy as select * from orders' }],
      ['/connectors', { name: 'file', settings: { 'connector.class': 'FileStreamSource' } }],
      ['/topics/orders/records', { value: 'a' }],
    ] as const) {
      expect(await call(page, api + path, 'POST', body)).toMatch(/^403.*READ_ONLY/)
    }
  })

  test('an editor can resend a transformed record only unchanged', async () => {
    const incident = { page: await signOn('ed', 'ottla'), url: urlOf('ottla'), kafka: clients.ottla }
    await resendTransformedRecord(incident, hosted.registry)
  })

  describe.each(['ottla', 'kafka'] as const)('an editor in the cluster %s', (cluster) => {
    test('skips a record, changes several topics and groups, and deletes a Protobuf key', async () => {
      const incident = { page: await signOn('ed', cluster), url: urlOf(cluster), kafka: clients[cluster] }
      await skipBadRecord(incident)
      await changeSeveral(incident)
      await decodeAndDeleteKey(incident)
      const audited = hosted
        .output()
        .split('\n')
        .filter((line) => line.includes('DELETE /api/topics/{topic}'))
      expect(audited.at(-1)).toMatch(/User:ed.*old-[ab].*Dr. ED/)
    })
  })
})
