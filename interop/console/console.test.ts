// A real browser goes through the console, against Ottla and against Apache Kafka.

import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { currentBundle } from '../../tools/command.mjs'
import { type Child, startChild, stopChild, until } from '../harness/process.ts'
import { freshKafka } from '../harness/targets/kafka.ts'
import { accessProblems, type Browser, launchBrowser, type Page } from './browser.ts'
import { readQuotas, readTransactions } from './checks/admin.ts'
import { useCatalog } from './checks/catalog.ts'
import { switchClusters } from './checks/clusters.ts'
import { finishProblems } from './checks/finish.ts'
import { dropOldPreview, followFlow, moveStoppedGroup, quoteGroupName, readLag } from './checks/groups.ts'
import { hangOneBroker } from './checks/hanging.ts'
import { fitOldTimestamps, usePhoneMenu } from './checks/layout.ts'
import { logInAndOut, securedProperties } from './checks/login.ts'
import { watchMembers } from './checks/members.ts'
import { markTransactions, missPartition, readPacked } from './checks/messages.ts'
import { readAlerts, readAudit, readCharts } from './checks/operation.ts'
import {
  followLive,
  readWithKeys,
  redrive,
  resendParkedRecord,
  scrollLongList,
  writeAndFind,
} from './checks/records.ts'
import { readTopicSchemas, schemaLife } from './checks/schemas.ts'
import { readTopology } from './checks/streams.ts'
import { openDotGroup, readOnPhone, shareFilter, usePalette, warnColleague } from './checks/team.ts'
import { readTopicAccess, readTopicOverview } from './checks/topic.ts'
import { writeLines, writeMadeUp, writeWithSchema } from './checks/write.ts'

const LIMIT_MS = 30_000
const WIDE = { width: 1440, height: 1000 }
const NARROW = { width: 390, height: 800 }
const permissions = ['clipboard-read', 'clipboard-write']

const command = join(await currentBundle(), 'command.js')

interface Shown {
  readonly page: Page
  /** Opens the same console in another browser. */
  readonly colleague: () => Promise<Page>
  /** Errors in the browser, also of its security policy. */
  readonly errors: string[]
}

async function open(browser: Browser, address: string): Promise<Shown> {
  const page = await browser.newPage({ baseURL: address, viewport: WIDE, reducedMotion: 'reduce', permissions })
  page.setDefaultTimeout(LIMIT_MS)
  const errors: string[] = []
  page.on('console', (message) => {
    if (message.type() === 'error') errors.push(message.text())
  })
  page.on('pageerror', (error) => errors.push(error.message))
  return { page, errors, colleague: async () => (await open(browser, address)).page }
}

/** Starts `ottla`, and resolves to what it prints when it is ready. */
async function startOttla(args: readonly string[], ready: RegExp): Promise<{ child: Child; address: string }> {
  const child = startChild(process.execPath, [command, ...args])
  const address = await until(
    `ottla ${args[0]!}`,
    LIMIT_MS,
    () => {
      if (child.ended()) throw new Error(child.output())
      return ready.exec(child.output())?.[1]
    },
    () => child.output(),
  )
  return { child, address }
}

const browser = await launchBrowser()
const ottla = await startOttla(
  ['dev', '--memory', '--json', '--kafka-port', '0', '--http-port', '0'],
  /"http":"([^"]+)"/,
)
const kafka = await freshKafka('4.4.0')
const bootstrap = /"kafka":"([^"]+)"/.exec(ottla.child.output())![1]!
const worker = /"connect":"([^"]+)"/.exec(ottla.child.output())![1]!
const registry = /"registry":"([^"]+)"/.exec(ottla.child.output())![1]!
const beside = await startOttla(
  ['console', '-b', kafka.bootstrap, '--port', '0', '--connect', worker, '--registry', registry],
  /(http:\/\/\S+)/,
)

const secured = await startOttla(['start', '-c', await securedProperties()], /(http:\/\/[^/]+)\/metrics/)

/** Each page with a string that it shows as soon as it has its data. */
const pages: readonly (readonly [path: string, text: string | RegExp])[] = [
  ['/', 'Consumer lag'],
  ['/topics', 'demo-orders'],
  ['/topics/demo-orders', 'Partition:offset'],
  ['/topics/demo-orders?record=0:0', 'Consumer group progress'],
  ['/topics/demo-orders?chart=on', 'records per'],
  ['/topics/demo-orders/write', 'Copies'],
  ['/topics/demo-payments-dlq/failures', 'Failed records'],
  ['/topics/demo-orders/overview', 'Records since'],
  ['/topics/demo-orders/partitions', 'End offset'],
  ['/topics/demo-orders/producers', /ago$|^now$|is not available here/],
  ['/topics/demo-orders/consumers', 'demo-billing'],
  ['/topics/demo-orders/settings', 'cleanup.policy'],
  ['/topics/demo-orders/access', 'Authorization is disabled'],
  ['/groups', 'demo-billing'],
  ['/groups/demo-billing', 'Records per second'],
  ['/groups/demo-analytics/members', 'demo-shipments: 0'],
  ['/groups/demo-billing/rebalances', 'seen since'],
  ['/groups/demo-labels/settings', 'share.auto.offset.reset'],
  ['/groups/demo-billing/move', 'Stop the consumers first'],
  ['/groups/demo-analytics/move', 'Effect'],
  ['/flow', 'demo-analytics'],
  ['/flow?of=tags', 'Not shown:'],
  ['/schemas', 'demo-reviews-value'],
  ['/create-schema', 'Enter a subject to validate the schema'],
  ['/connectors', 'No connectors yet'],
  ['/create-connector', 'Reads each line of a file'],
  ['/clients', 'Clients'],
  ['/transactions', 'open transaction'],
  ['/quotas', 'No quotas yet'],
  ['/cluster', 'Controllers'],
  ['/mirrors', 'No mirrors yet'],
  ['/demo', 'The demo shop is running'],
  ['/charts', 'written'],
  ['/alerts', 'A partition has no leader'],
  ['/audit', /^Succeeded$|is not available here/],
  ['/move-partitions', 'No reassignment needed'],
  ['/cluster/1', 'log.retention.hours'],
  ['/settings?filter=retention', 'log.retention.hours'],
  ['/access', 'Authorization is disabled'],
  ['/access/users', 'No users yet'],
  ['/access/check?user=alice&name=orders', 'has no authorizer'],
  ['/access/add', 'Access to grant'],
  ['/create-topic', 'Retention policy'],
  ['/topics/%E0%A4%A', 'Page not found'],
  ['/nothing', 'Page not found'],
]

async function everyPage({ page, errors, colleague }: Shown, isChecked: boolean): Promise<void> {
  const found: string[] = []
  for (const [path, text] of pages) {
    await page.goto(path)
    await page.locator('main').getByText(text).first().waitFor()
    if (isChecked) found.push(...(await accessProblems(page, path)))
    await page.setViewportSize(NARROW)
    const extra = await page.evaluate<number>('document.documentElement.scrollWidth - innerWidth')
    if (extra > 0) found.push(`${path} is ${extra} pixels too wide for a phone`)
    await page.setViewportSize(WIDE)
  }
  if (isChecked) found.push(...(await finishProblems(await colleague(), pages, [WIDE, NARROW])))
  found.push(...errors)
  if (found.length > 0) throw new Error(`\n  ${found.join('\n  ')}`)
}

async function startDemo({ page }: Shown): Promise<void> {
  await page.goto('/')
  await page.getByRole('link', { name: 'Python' }).click()
  await page.getByText('from confluent_kafka import Producer').waitFor()
  await page.getByRole('button', { name: 'Start the demo' }).click()
  await page.getByRole('table', { name: 'Consumer groups' }).getByText('demo-analytics').waitFor()
}

async function topicLife({ page }: Shown): Promise<void> {
  await page.goto('/topics')
  await page.getByRole('link', { name: 'Create topic' }).click()
  await page.getByLabel('Name').fill('returns')
  await page.getByText('Log compaction').click()
  await page.getByText('More settings').click()
  await page.getByLabel('Settings, one per line').fill('segment.ms=2 days')
  await page.getByRole('button', { name: 'Create topic' }).click()
  await page.getByText('Compacted').waitFor()
  await page.locator('main').getByRole('link', { name: 'Settings' }).click()
  await page.getByText('172800000').waitFor()
  await page.getByRole('searchbox', { name: 'Filter by name' }).fill('max.message')
  await page
    .getByRole('row', { name: /^max.message.bytes/ })
    .getByRole('button', { name: 'Change' })
    .click()
  await page.getByLabel('New value').fill('5 KB')
  await page.getByRole('dialog').getByRole('button', { name: 'Change' }).click()
  await page.getByRole('row', { name: /5000.*this topic/ }).waitFor()
  await page.getByRole('button', { name: 'Delete' }).click()
  const confirm = page.getByRole('dialog').getByRole('button', { name: 'Delete' })
  if (!(await confirm.isDisabled())) throw new Error('a topic can be deleted without typing its name')
  const problems = await accessProblems(page, 'the dialog')
  if (problems.length > 0) throw new Error(problems.join('; '))
  await page.getByLabel('to confirm').fill('returns')
  await confirm.click()
  await page.getByRole('heading', { name: 'Topics', exact: true }).waitFor()
  await page.getByRole('link', { name: 'returns' }).waitFor({ state: 'detached' })
}

/** The file does not exist, so the connector waits for it and writes no topic. */
async function connectorLife({ page }: Shown): Promise<void> {
  await page.goto('/connectors')
  await page.getByRole('link', { name: 'Create connector' }).click()
  await page.getByRole('link', { name: 'FileStreamSource' }).click()
  await page.getByRole('button', { name: 'Create connector' }).click()
  await page.getByText('This field is required.').first().waitFor()
  const problems = await accessProblems(page, 'the form of a connector')
  await page.getByLabel('name').first().fill('lines')
  await page.getByRole('textbox', { name: 'file', exact: true }).fill(import.meta.filename)
  await page.getByLabel('topic').first().fill('lines')
  await page.getByText('This field is required.').first().waitFor({ state: 'detached' })
  await page.getByRole('button', { name: 'Create connector' }).click()
  await page.getByRole('heading', { name: 'lines' }).waitFor()
  await page.getByRole('table', { name: 'Tasks' }).getByText('Running').waitFor()
  problems.push(...(await accessProblems(page, 'a connector')))
  for (const [button, state] of [
    ['Pause', 'Paused'],
    ['Resume', 'Running'],
  ] as const) {
    await page.getByRole('button', { name: button }).click()
    await page.getByRole('dialog').getByRole('button', { name: button }).click()
    await page.getByRole('table', { name: 'Tasks' }).getByText(state).waitFor()
  }
  await page.locator('main').getByRole('link', { name: 'Settings' }).click()
  await page.getByText(import.meta.filename).waitFor()
  await page.getByRole('button', { name: 'Delete' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
  await page.getByText('No connectors yet').waitFor()
  if (problems.length > 0) throw new Error(problems.join('; '))
}

/** Nothing here uses the mouse. */
async function onlyKeys({ page }: Shown): Promise<void> {
  await page.goto('/')
  await page.getByRole('heading', { name: 'Consumer lag' }).waitFor()
  await page.keyboard.press('g')
  await page.keyboard.press('t')
  await page.getByRole('link', { name: 'demo-shipments' }).waitFor()
  await page.keyboard.press('/')
  await page.keyboard.type('order')
  await page.getByRole('link', { name: 'demo-shipments' }).waitFor({ state: 'detached' })
  await until('the filter is in the address', LIMIT_MS, () => page.url().endsWith('?filter=order') || undefined)
  await page.keyboard.press('Escape')
  await page.keyboard.press('j')
  await page.locator('a:focus[href="/topics/demo-orders"]').waitFor()
  if (!page.url().endsWith('?filter=order')) throw new Error('Escape has erased the filter')
  await page.keyboard.press('Control+k')
  await page.keyboard.type('demo-ship')
  await page.getByRole('option', { name: /demo-shipping/ }).waitFor()
  await page.keyboard.press('ArrowDown')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'demo-ship' }).waitFor()
}

async function stopDemo({ page }: Shown): Promise<void> {
  await page.goto('/')
  await page.getByRole('button', { name: 'Stop and delete it' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Stop and delete it' }).click()
  await page.getByText('ready for your first topic').waitFor()
  await page.goto('/schemas')
  await page.getByText('No schemas yet').waitFor()
  await page.goto('/groups')
  await page.getByText('No consumer groups yet').waitFor()
  await page.goto('/')
  await page.getByText('ready for your first topic').waitFor()
}

async function chooseZone(): Promise<void> {
  const page = await browser.newPage({ baseURL: ottla.address, timezoneId: 'UTC' })
  await page.goto('/topics')
  await page.getByLabel('Time zone').selectOption('utc')
  await page.goto('about:blank')
}

async function onPhone(page: Page, check: (page: Page) => Promise<void>): Promise<void> {
  await page.setViewportSize(NARROW)
  try {
    await check(page)
  } finally {
    await page.setViewportSize(WIDE)
  }
}

async function withConsole(brokers: string, use: (page: Page) => Promise<void>): Promise<void> {
  const { child, address } = await startOttla(['console', '-b', brokers, '--port', '0'], /(http:\/\/\S+)/)
  try {
    await use((await open(browser, address)).page)
  } finally {
    await stopChild(child)
  }
}

const shown = { Ottla: await open(browser, ottla.address), 'Apache Kafka': await open(browser, beside.address) }

describe.each(['Ottla', 'Apache Kafka'] as const)('%s', (name) => {
  const one = shown[name]
  test('the first page has examples and starts the demo', () => startDemo(one))
  // The pages are the same for both, so one check of their access and their layout is enough.
  test('every page shows its data and works on a phone', () => everyPage(one, name === 'Ottla'))
  test('a topic is created, changed and deleted', () => topicLife(one))
  test('records are written, found and written again', () => writeAndFind(one.page))
  test('a resent dead letter returns to its topic with its null headers', () => resendParkedRecord(one.page))
  test('a new record gets the schema of the demo by default', () => writeWithSchema(one.page))
  test('generated records match the schema of the demo', () => writeMadeUp(one.page))
  test('the lines of a file are written, but only to a topic of the demo', () => writeLines(one.page))
  test('the topics of the demo show their schemas', () => readTopicSchemas(one.page))
  test('new records appear by themselves', () => followLive(one.page))
  test('the keys open a large record, and its copy is whole', () => readWithKeys(one.page))
  test('a dead letter is redriven to its original topic', () => redrive(one.page))
  test('an alert names the failed records', () => readAlerts(one.page))
  test('the charts show the records of the demo', () => readCharts(one.page))
  test('a long list has the right rows after a jump', () => scrollLongList(one.page, 'long-list'))
  test('a long list also has them on a phone', () => onPhone(one.page, (page) => scrollLongList(page, 'phone-list')))
  test('a phone shows whole keys and reasons', () => onPhone(one.page, readOnPhone))
  test('the preview of a reset belongs to the form', () => dropOldPreview(one.page))
  test('the command for a reset has the group in quotes', () => quoteGroupName(one.page))
  test('a stopped group is moved, and shows its next records', () => moveStoppedGroup(one.page))
  test('a group shows its type and earlier values', () => readLag(one.page, name === 'Ottla'))
  test('the overview of a topic shows its load and its users', () => readTopicOverview(one.page, name === 'Ottla'))
  test('the flow follows one topic', () => followFlow(one.page))
  test('a colleague sees a shared filter', async () => await shareFilter(one.page, await one.colleague()))
  test('a colleague does not send failed records twice', async () =>
    await warnColleague(one.page, await one.colleague()))
  test('a group with the name .. is opened and deleted', () => openDotGroup(one.page))
  test('the keyboard is enough', () => onlyKeys(one))
  test('the demo leaves nothing behind', () => stopDemo(one))
})

afterAll(async () => {
  await browser.close()
  await Promise.all([stopChild(ottla.child), stopChild(secured.child), stopChild(beside.child), kafka.kill()])
})

test('a connector is created, paused and deleted', () => connectorLife(shown.Ottla))
test('a schema is registered, refused, compared and deleted', () => schemaLife(shown.Ottla.page))
test('the audit log has the changes of a topic', () => readAudit(shown.Ottla.page))
test('messages: Ottla: records of transactions are marked', () => markTransactions(shown.Ottla.page, bootstrap))
test('messages: Apache Kafka: records of transactions are marked', () =>
  markTransactions(shown['Apache Kafka'].page, kafka.bootstrap))
test('messages: the list and a record name a partition without a leader', async () =>
  await missPartition((await open(browser, ottla.address)).page, (brokers) =>
    startOttla(['console', '-b', brokers, '--port', '0'], /(http:\/\/\S+)/),
  ))
test('messages: a record shows MessagePack and CBOR', () => readPacked(shown.Ottla.page, bootstrap))
test('admin: Ottla: an open transaction shows what it blocks', () => readTransactions(shown.Ottla.page, bootstrap))
test('admin: Apache Kafka: an open transaction shows what it blocks', () =>
  readTransactions(shown['Apache Kafka'].page, kafka.bootstrap))
test('admin: Ottla: thousands of quotas are listed', () => readQuotas(shown.Ottla.page, bootstrap))
test('admin: Apache Kafka: thousands of quotas are listed', () =>
  readQuotas(shown['Apache Kafka'].page, kafka.bootstrap))
test('layout: timestamps from earlier years fit their column', () => fitOldTimestamps(shown.Ottla.page, bootstrap))
test('layout: the menu shows every page on a phone', () => onPhone(shown.Ottla.page, usePhoneMenu))
test('every connector plugin has its own description', async () => {
  const { page } = shown.Ottla
  await page.goto('/create-connector')
  await page.getByRole('row', { name: /^IcebergSink Sink/ }).waitFor()
  const rows = await page.evaluate<string[][]>(
    `[...document.querySelectorAll('tbody tr')].map((row) => [...row.cells].map((cell) => cell.textContent))`,
  )
  const texts = rows.map((cells) => cells[2])
  expect(rows.filter(([, , text]) => text === '' || texts.indexOf(text) !== texts.lastIndexOf(text))).toEqual([])
})
test('a browser in UTC also has the choice of the time zone', () => chooseZone())
test('the palette has prefixes, recent choices and times', () => usePalette(shown.Ottla.page))
test('Ottla: groups show their members, rebalances and settings', () => watchMembers(shown.Ottla.page, bootstrap, true))
test('Apache Kafka: groups show their members, rebalances and settings', () =>
  watchMembers(shown['Apache Kafka'].page, kafka.bootstrap, false))
test('a streams application shows its steps', () => readTopology(shown.Ottla.page, bootstrap))
test('catalog: a topic is described and found, and Flow follows its tagged field', () =>
  useCatalog(shown.Ottla.page, command, bootstrap, registry))
test('catalog: the same with Apache Kafka', () =>
  useCatalog(shown['Apache Kafka'].page, command, kafka.bootstrap, registry))
test('users see only what they may, after a login', async () =>
  await logInAndOut((await open(browser, secured.address)).page))
test('a topic shows who may use it, and through which rule', async () =>
  await readTopicAccess((await open(browser, secured.address)).page))
test('one console shows several clusters', async () => {
  const args = ['dev', '--memory', '--json', '--kafka-port', '0', '--http-port', '0', '--topic', 'only-here']
  const main = await startOttla(args, /"kafka":"([^"]+)"/)
  const schemas = /"registry":"([^"]+)"/.exec(main.child.output())![1]!
  const clusters = [`main=${main.address}`, `other=${kafka.bootstrap}`, 'down=127.0.0.1:1'].flatMap((one) => [
    '-b',
    one,
  ])
  const all = await startOttla(
    ['console', ...clusters, '--registry', `main=${schemas}`, '--port', '0'],
    /(http:\/\/[^/]+)\//,
  )
  try {
    await switchClusters((await open(browser, all.address)).page)
  } finally {
    await Promise.all([stopChild(all.child), stopChild(main.child)])
  }
})
test('a banner names a broker that hangs, until it responds again', () => hangOneBroker(withConsole))

test('a cluster that does not respond is named, and the last numbers stay', async () => {
  await shown['Apache Kafka'].page.goto('/')
  await shown['Apache Kafka'].page.locator('h1.sentence:not(.dim)').waitFor()
  await kafka.kill()
  await shown['Apache Kafka'].page.getByText(/No broker has responded since/).waitFor()
  await shown['Apache Kafka'].page.goto('/topics')
  await shown['Apache Kafka'].page.getByText('The data on this page is out of date.').waitFor()
})
