// Every page of the console fits the screen with long names and large numbers, and shows that it is loading.
import { join } from 'node:path'
import { afterEach, beforeAll, expect, test } from 'vitest'
import { accessProblems } from './browser.ts'
import { overflowProblems, usePhoneMenu } from './checks/layout.ts'
import { openDevConsole } from './dev-console.ts'
import {
  ACTIVE_GROUP,
  CONNECTOR,
  DEAD_LETTER_TOPIC,
  exaggerateResponses,
  fillCluster,
  HELPER_TOPICS,
  SHARE_GROUP,
  SOURCE,
  STOPPED_GROUP,
  SUBJECT,
  startClients,
  TOPIC,
  TRANSACTIONAL_ID,
  USER,
} from './layout/cluster.ts'

const { addresses, page, kafka } = await openDevConsole('layout')

const PHONE = 390
const WIDTHS = [PHONE, 1280, 1440]
const HEIGHT = 800
const BUSY = 'main [aria-busy=true]'
/** About ten characters on a phone, and twenty elsewhere. */
const minColumnPx = (width: number): number => (width === PHONE ? 80 : 150)

interface Visit {
  readonly path: string
  /** Appears as soon as the page has its data. */
  readonly text: string | RegExp
  /** The headings of columns that every screen must show. The first one holds text, which needs room. */
  readonly columns?: readonly string[]
  /** True if the page is complete without any response. */
  readonly isStatic?: boolean
}

const topic = `/topics/${TOPIC}`
const VISITS: Readonly<Record<string, Visit>> = {
  overview: { path: '/', text: STOPPED_GROUP, columns: ['Consumer group', 'Time lag'] },
  topics: { path: '/topics', text: 'gdpr', columns: ['Name', 'Written', 'Time lag'] },
  records: { path: topic, text: 'paid', columns: ['Value', 'Key'] },
  record: { path: `${topic}?record=0:0`, text: 'Skip past', columns: ['Value'] },
  histogram: { path: `${topic}?chart=on`, text: /records per|No records since/ },
  write: { path: `${topic}/write`, text: 'Copies', isStatic: true },
  tombstone: { path: `${topic}/write?from=0:0&tombstone=1`, text: 'Encoding' },
  failures: { path: `/topics/${DEAD_LETTER_TOPIC}/failures`, text: 'No account', columns: ['Reason', 'Pending'] },
  'topic-overview': { path: `${topic}/overview`, text: STOPPED_GROUP },
  partitions: { path: `${topic}/partitions`, text: '9000000000000' },
  producers: { path: `${topic}/producers`, text: 'worker.', columns: ['Client id', 'Records/s'] },
  'topic-groups': { path: `${topic}/consumers`, text: STOPPED_GROUP, columns: ['Name', 'Status', 'Time lag'] },
  'topic-schema': { path: `${topic}/schema`, text: 'field_' },
  'topic-settings': { path: `${topic}/settings`, text: 'cleanup.policy' },
  'topic-access': { path: `${topic}/access`, text: 'Authorization is disabled' },
  usage: { path: `${topic}/usage`, text: 'worker.', columns: ['User', 'Action', 'Size'] },
  groups: { path: '/groups', text: ACTIVE_GROUP, columns: ['Name', 'Status', 'Time lag'] },
  group: { path: `/groups/${ACTIVE_GROUP}`, text: 'worker.', columns: ['Member', 'Lag', 'Time lag'] },
  'stopped-group': { path: `/groups/${STOPPED_GROUP}`, text: 'unassigned' },
  'share-group': { path: `/groups/${SHARE_GROUP}`, text: 'In flight', columns: ['Topic', 'Lag'] },
  members: { path: `/groups/${ACTIVE_GROUP}/members`, text: 'worker.' },
  rebalances: { path: `/groups/${ACTIVE_GROUP}/rebalances`, text: 'seen since' },
  'group-settings': { path: `/groups/${SHARE_GROUP}/settings`, text: 'share.auto.offset.reset' },
  reset: { path: `/groups/${STOPPED_GROUP}/move?to=end`, text: 'skips', columns: ['Topic', 'Effect'] },
  skip: { path: `/groups/${STOPPED_GROUP}/move?topic=${TOPIC}&partition=0&to=skip`, text: 'skips 1 record' },
  flow: { path: '/flow', text: ACTIVE_GROUP },
  'flow-tags': { path: '/flow?of=tags', text: STOPPED_GROUP },
  sql: { path: '/sql', text: 'Persistent queries' },
  schemas: { path: '/schemas', text: SUBJECT, columns: ['Subject', 'Latest version'] },
  schema: { path: `/schemas/${SUBJECT}`, text: 'field_' },
  'schema-changes': { path: `/schemas/${SUBJECT}/changes`, text: 'field_' },
  'schema-types': { path: `/schemas/${SUBJECT}/types`, text: 'field_' },
  'schema-version': { path: `/schemas/${SUBJECT}/new`, text: 'Identical to version' },
  'create-schema': { path: '/create-schema', text: 'Enter a subject', isStatic: true },
  connectors: { path: '/connectors', text: CONNECTOR, columns: ['Name', 'Status', 'Time lag'] },
  connector: { path: `/connectors/${CONNECTOR}`, text: 'Worker' },
  pipeline: { path: `/connectors/${SOURCE}/pipeline`, text: CONNECTOR, columns: ['Part', 'State', 'Delay'] },
  'connector-settings': { path: `/connectors/${CONNECTOR}/settings`, text: '/dev/null' },
  plugins: { path: '/create-connector', text: 'Reads each line of a file' },
  'create-connector': { path: '/create-connector?kind=FileStreamSink', text: 'topics' },
  clients: { path: '/clients', text: 'worker.', columns: ['Client id', 'Records/s'] },
  transactions: { path: '/transactions', text: TRANSACTIONAL_ID, columns: ['Transactional id', 'State'] },
  transaction: { path: `/transaction?id=${TRANSACTIONAL_ID}`, text: TOPIC },
  quotas: { path: '/quotas', text: USER, columns: ['Applies to', 'Limit', 'Actions'] },
  cluster: { path: '/cluster', text: 'Controllers' },
  reassign: { path: '/move-partitions', text: 'No reassignment needed' },
  mirrors: { path: '/mirrors', text: TOPIC, columns: ['Topic', 'State', 'Lag'] },
  charts: { path: '/charts', text: 'written' },
  alerts: { path: '/alerts', text: STOPPED_GROUP },
  audit: { path: '/audit', text: 'Succeeded' },
  settings: { path: '/settings?filter=retention', text: 'log.retention.hours' },
  acls: { path: '/access', text: USER, columns: ['Resource', 'User', 'Permission'] },
  users: { path: '/access/users', text: USER, columns: ['Name'] },
  'check-access': { path: `/access/check?user=${USER}&name=${TOPIC}`, text: 'has no authorizer' },
  'add-acl': { path: `/access/add?name=${TOPIC}`, text: 'Access to grant', isStatic: true },
  'create-topic': { path: '/create-topic', text: 'Retention policy', isStatic: true },
}

beforeAll(() => fillCluster(page, kafka))
afterEach(() => page.unrouteAll())

const NEXT_FRAME = 'new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))'

/** Much faster than loading the application again. The detour discards the state of the previous page. */
async function navigate(path: string): Promise<void> {
  await page.evaluate(`(async () => {
    for (const path of ['/nothing', ${JSON.stringify(path)}]) {
      history.pushState(null, '', path)
      dispatchEvent(new PopStateEvent('popstate'))
      await ${NEXT_FRAME}
    }
  })()`)
}

async function isShown(text: string | RegExp): Promise<boolean> {
  const found = page.locator('main').getByText(text).first().waitFor({ state: 'attached', timeout: 10_000 })
  return await found.then(() => true).catch(() => false)
}

async function screenshot(name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS']
  if (folder !== undefined) await page.screenshot({ path: join(folder, `layout-${name}.png`), fullPage: true })
}

/** Finds pages and panels that scroll sideways, and names and columns that are missing or too narrow to read. */
async function widthProblems(width: number, columns: readonly string[]): Promise<string[]> {
  return await page.evaluate<string[]>(`(() => {
    const problems = [document.documentElement, ...document.querySelectorAll('dialog[open], .detail')]
      .filter((box) => box.scrollWidth > box.clientWidth)
      .map((box) => box.localName + ' scrolls sideways by ' + (box.scrollWidth - box.clientWidth) + ' pixels')
    for (const text of document.querySelectorAll('main :is(.cut, .name)')) {
      const isSqueezed = text.checkVisibility() && text.scrollWidth > 0 && text.clientWidth === 0
      if (isSqueezed) problems.push('"' + text.textContent.slice(0, 60) + '" has no room')
    }
    const headings = [...document.querySelectorAll('main thead th')]
    for (const [index, name] of ${JSON.stringify(columns)}.entries()) {
      const box = headings.find((heading) => heading.textContent === name)?.getBoundingClientRect()
      if (!box?.width || box.right > innerWidth) problems.push('the column ' + name + ' is off the screen')
      else if (index === 0 && box.width < ${minColumnPx(width)}) problems.push('the column ' + name + ' is too narrow')
    }
    return problems
  })()`)
}

async function layoutProblems(name: string, columns: readonly string[] = [], widths = WIDTHS): Promise<string[]> {
  const found: string[] = []
  for (const width of widths) {
    await page.setViewportSize({ width, height: HEIGHT })
    const problems = [...(await widthProblems(width, columns)), ...(await overflowProblems(page))]
    found.push(...problems.map((problem) => `${name} at ${width} pixels: ${problem}`))
    await screenshot(`${name}-${width}`)
  }
  return found
}

test('every page fits the screen with long names and large numbers', async () => {
  await startClients(addresses.kafka)
  await exaggerateResponses(page, () => false)
  await page.goto('/')
  const found: string[] = []
  for (const [name, { path, text, columns }] of Object.entries(VISITS)) {
    await navigate(path)
    if (!(await isShown(text))) found.push(`${name} does not show its data`)
    await page.locator(BUSY).first().waitFor({ state: 'detached' })
    found.push(...(await layoutProblems(name, columns)))
  }
  expect(found).toEqual([])
})

test('the selection bar and the dialogs fit the screen', async () => {
  const found: string[] = []
  await page.setViewportSize({ width: 1280, height: HEIGHT })
  for (const [list, name] of [
    ['topics', TOPIC],
    ['groups', STOPPED_GROUP],
  ] as const) {
    await page.goto(`/${list}`)
    await page.getByLabel(`Select ${name}`).click()
    found.push(...(await layoutProblems(`${list}-selection`)))
    await page.locator('.selection').getByRole('button', { name: 'Delete' }).click()
    found.push(...(await layoutProblems(`${list}-dialog`)))
  }
  await page.goto(topic)
  await page.getByRole('button', { name: 'Use .proto files' }).click()
  const buffer = Buffer.from(`syntax = "proto3"; package a${USER}; message Order { string id = 1; }`)
  await page
    .getByRole('dialog')
    .locator('[type=file]')
    .setInputFiles({ name: 'a.proto', mimeType: 'text/plain', buffer })
  await page.getByRole('dialog').getByText('Not Protobuf').first().waitFor({ state: 'attached' })
  expect([...found, ...(await layoutProblems('proto-dialog'))]).toEqual([])
})

test('the header fits a long user name, the role and the read-only badge', async () => {
  await exaggerateResponses(page, () => true)
  await page.goto('/topics')
  await page.getByText('Read-only').first().waitFor()
  const found: string[] = []
  for (const width of [PHONE, 800, 1100, 1280]) {
    found.push(...(await layoutProblems('header', ['Name', 'Time lag'], [width])))
    const cut = await page.evaluate<string[]>(`[...document.querySelectorAll('.top > *')]
      .filter((item) => item.scrollHeight > item.clientHeight + 1 || item.scrollWidth > item.clientWidth + 1)
      .map((item) => item.textContent)`)
    found.push(...cut.map((text) => `"${text}" does not fit at ${width} pixels`))
  }
  expect(found).toEqual([])
})

test('the navigation is grouped, and fits the height of a laptop and of a phone', async () => {
  await page.setViewportSize({ width: 1280, height: HEIGHT })
  await page.goto('/topics')
  await page.getByRole('link', { name: TOPIC }).waitFor()
  const menu = page.getByRole('navigation', { name: 'Main' })
  expect(await menu.getByRole('link').count()).toBe(17)
  expect(await menu.getByRole('list', { name: 'Administration' }).getByRole('link').count()).toBeGreaterThan(1)
  expect(await page.evaluate<number>(`document.querySelector('.rail').scrollHeight`)).toBe(HEIGHT)
  expect(await accessProblems(page, 'the topics')).toEqual([])
  await page.setViewportSize({ width: PHONE, height: HEIGHT })
  await page.getByRole('button', { name: 'Menu' }).click()
  await screenshot(`menu-${PHONE}`)
  await usePhoneMenu(page)
})

test('the topic list hides helper topics, and says when the filter matches them', async () => {
  await page.setViewportSize({ width: PHONE, height: HEIGHT })
  await page.goto('/topics')
  await page.getByRole('link', { name: DEAD_LETTER_TOPIC }).waitFor()
  for (const name of HELPER_TOPICS) expect(await page.getByRole('link', { name }).count(), name).toBe(0)
  await page.getByRole('searchbox').fill('totals')
  await page.getByText('3 internal topics match').waitFor()
  await screenshot(`hidden-matches-${PHONE}`)
  await page.getByRole('link', { name: 'Show internal topics' }).click()
  await page.getByRole('link', { name: 'totals-store-changelog' }).click()
  await page.getByRole('button', { name: 'Delete', exact: true }).waitFor()
})

async function isLoadingShown(): Promise<boolean> {
  const indicator = page.locator(BUSY).first()
  return await indicator.waitFor({ timeout: 3000 }).then(
    () => true,
    () => false,
  )
}

test('every page shows that it is waiting for its data', async () => {
  await page.setViewportSize({ width: 1280, height: HEIGHT })
  await page.route('**/api/**', async () => {})
  await page.goto('/')
  const blank: string[] = []
  for (const [name, { path, text, isStatic = false }] of Object.entries(VISITS)) {
    await navigate(path)
    // The placeholder for a page's code must not pass for the page's own.
    await page.locator('main h1').waitFor()
    if (!(await (isStatic ? isShown(text) : isLoadingShown()))) blank.push(name)
    if (name === 'flow' || name === 'group') await screenshot(`${name}-loading`)
  }
  expect(blank).toEqual([])
})

test('a page shows that it is waiting for its code', async () => {
  await page.goto('/topics')
  await page.route('**/assets/**', async () => {})
  await navigate('/flow')
  expect(await isLoadingShown()).toBe(true)
})
