// Builds the documentation site and checks its search and accessibility. SCREENSHOTS=folder saves pictures.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { accessProblems, launchBrowser } from '../console/browser.ts'
import { rootDir } from '../harness/cache.ts'
import { startChild, stopChild, until } from '../harness/process.ts'

const WAIT = { timeout: 60_000 }
const siteDir = join(rootDir, 'tools', 'site')

const build = startChild(process.execPath, ['build.ts'], { NODE_ENV: 'production' }, siteDir)
if ((await build.exited) !== 0) throw new Error(build.output())
const port = await freePort()
const origin = `http://127.0.0.1:${port}`
const preview = ['preview', '--host=127.0.0.1', `--port=${port}`, '--outDir', join(rootDir, 'dist', 'site')]
const server = startChild(process.execPath, ['node_modules/vite/bin/vite.js', ...preview], {}, siteDir)
await until('the site is served', WAIT.timeout, () => fetch(origin).catch(() => undefined))
const browser = await launchBrowser()
afterAll(() => Promise.all([browser.close(), stopChild(server)]))
const page = await browser.newPage({ viewport: { width: 1440, height: 1100 }, reducedMotion: 'reduce' })
page.setDefaultTimeout(WAIT.timeout)

async function open(path: string): Promise<void> {
  await page.goto(`${origin}/${path}.html`)
  await expect.poll(() => page.evaluate('"__vue_app__" in document.querySelector("#app")'), WAIT).toBe(true)
}

test('the index links to every page', () => {
  const index = readFileSync(join(rootDir, 'docs', 'README.md'), 'utf8')
  const pages = globSync('**/*.md', { cwd: join(rootDir, 'docs'), exclude: ['README.md', 'design/*'] })
  expect(pages.filter((path) => !index.includes(`(${path})`))).toEqual([])
})

test.each([
  ['exactly once', /applications\/produce|process\/streams/],
  ['consumer lag', /operate\/command-line/],
  ['SASL', /operate\/security|managed-kafka/],
  ['CDC', /integrate\/databases/],
  ['MSK', /managed-kafka.html#amazon-msk/],
  ['Confluent Cloud', /managed-kafka.html#confluent-cloud/],
  ['Event Hubs', /managed-kafka.html#azure-event-hubs/],
  ['max.poll.records', /applications\/consume/],
  ['graceful shutdown', /applications\/production/],
  ['rack awareness', /operate\/cluster/],
  ['sizing', /reference\/sizing/],
  ['SSO', /operate\/console/],
  ['health check', /applications\/production|operate\/monitor/],
  ['headers', /recipes.html#.*headers/],
  ['How can I send large messages with Kafka (over 15MB)?', /recipes.html#.*large/],
  ['Support delay consumer', /recipes.html#.*delay/],
  ['How to consume all messages on topic and then exit', /recipes.html#.*(replay|exit)/],
  ['request reply', /recipes.html#request-reply/],
  ['poison pill', /applications\/failures/],
  ['ECONNREFUSED', /operate\/troubleshooting/],
  ['The coordinator is not aware of this member', /operate\/troubleshooting/],
  ['mock Kafka in Jest', /applications\/testing/],
  ['bun', /start\/maturity/],
  ['redpanda', /start\/alternatives/],
  ['rsyslog', /integrate\/logs/],
])('a search for "%s" finds its guide among the first three results', async (query, guide) => {
  await open('docs/index')
  await page.evaluate('sessionStorage.clear()')
  await page.getByRole('button', { name: /^Search/ }).click()
  await page.locator('#localsearch-input').fill(query)
  await page.locator('a.result').first().waitFor()
  const links = await page.evaluate<string[]>(
    'Array.from(document.querySelectorAll("a.result"), (link) => link.getAttribute("href"))',
  )
  expect(links.slice(0, 3).join(' ')).toMatch(guide)
})

test.each([
  'index',
  'overview',
  'ARCHITECTURE',
  'docs/applications/consume',
  'docs/start/alternatives',
  'docs/applications/recipes',
  'docs/reference/errors',
  'reference/web',
])('%s passes axe', async (path) => {
  await open(path)
  expect.soft(await accessProblems(page, path)).toEqual([])
  const folder = process.env['SCREENSHOTS']
  if (folder === undefined) return
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    await page.screenshot({ path: join(folder, `${path.replaceAll('/', '-')}-${colorScheme}.png`) })
  }
})
