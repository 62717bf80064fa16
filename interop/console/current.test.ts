// Pages follow the cluster without a reload, and say so when they cannot.
import { expect, test } from 'vitest'
import { replaceText, send } from './browser.ts'
import { openDevConsole } from './dev-console.ts'

const { page, kafka, run, check } = await openDevConsole('current')
const admin = kafka.admin()
page.setDefaultTimeout(15_000)

test('the failed records follow new failures', async () => {
  await admin.topics.create({ name: 'mail.dlq', partitions: 1 })
  const fail = () => kafka.producer().send('mail.dlq', { value: 'a', headers: { '__dlq.errors.message': 'no stamp' } })
  await fail()
  await page.goto('/topics/mail.dlq/failures')
  await page.getByText('1 dead letter pending').waitFor()
  await fail()
  await page.getByText('2 dead letters pending').waitFor()
  await check('failures')
})

test("the settings follow a colleague's change, and are marked while they cannot be loaded", async () => {
  await admin.topics.create({ name: 'tuned' })
  await page.goto('/topics/tuned/settings?filter=max.message.bytes')
  const row = page.getByRole('row', { name: /^max.message.bytes/ })
  await row.waitFor()
  await send(page, 'PATCH', '/api/topics/tuned/settings', { set: { 'max.message.bytes': '4321' } })
  await row.getByText('4321').waitFor()
  await page.route('**/api/topics/tuned/settings', (route) => route.abort())
  await page.getByText(/Showing data from \d\d:\d\d/).waitFor()
  expect(await row.count()).toBe(1)
  await check('stale')
  await page.unrouteAll()
})

test('a list does not show the topic that was just deleted', async () => {
  await admin.topics.create({ name: 'doomed' })
  await page.goto('/topics')
  await page.getByRole('link', { name: 'doomed' }).click()
  await page.getByRole('button', { name: 'Delete' }).click()
  await page.getByLabel('to confirm').fill('doomed')
  await page.route('**/api/topics', async () => {})
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'Topics' }).waitFor()
  expect(await page.getByRole('link', { name: 'doomed' }).count()).toBe(0)
  await page.unrouteAll()
})

test('a paused live list keeps its records when a column is added', async () => {
  await admin.topics.create({ name: 'visits', partitions: 2 })
  const visit = (city: string) => kafka.producer().send('visits', { key: city, value: JSON.stringify({ city }) })
  await visit('Before')
  await page.goto('/topics/visits?start=live')
  // The page does not tell when the search has found the end of the topic.
  const probe = () =>
    kafka
      .producer()
      .send('visits', { value: 'probe' })
      .then(() => page.getByRole('row').count())
  await expect.poll(probe, { timeout: 15_000, interval: 500 }).toBeGreaterThan(1)
  await Promise.all([visit('Oslo'), visit('Lima')])
  await expect.poll(() => page.getByRole('row', { name: /city/ }).count(), { timeout: 15_000 }).toBe(2)
  await page.getByRole('link', { name: 'Pause' }).click()
  await visit('Pune')
  await page.getByRole('button', { name: '1 new record' }).waitFor()
  await page.getByRole('row', { name: /Oslo/ }).click()
  await page.locator('.detail').getByText('city').hover()
  await page.getByRole('button', { name: 'Add column' }).click()
  await visit('Kyiv')
  await page.getByRole('button', { name: '2 new records' }).waitFor()
  const cities = async () => (await page.locator('td.chosen').allInnerTexts()).filter((text) => /\w/.test(text)).sort()
  await expect.poll(cities, { timeout: 15_000 }).toEqual(['Lima', 'Oslo'])
  await check('paused')
  await page.getByRole('button', { name: '2 new records' }).click()
  await expect.poll(cities, { timeout: 15_000 }).toEqual(['Kyiv', 'Lima', 'Oslo', 'Pune'])
})

test('the preview of a skip keeps its record when a colleague has skipped it', async () => {
  await admin.topics.create({ name: 'jobs', partitions: 1 })
  await kafka.producer().sendBatch('jobs', [{ value: 'poison' }, { value: 'good' }])
  const commit = (offset: number) => admin.groups.commit('workers', [{ topic: 'jobs', partition: 0, offset }])
  await commit(0)
  await page.goto('/groups/workers/move?topic=jobs&partition=0&to=skip')
  await page.getByText('record 0:0').waitFor()
  const colleague = kafka.consumer({ groupId: 'workers', topics: ['jobs'] })
  const running = colleague.run(() => {})
  await page.getByText('Stop the consumers first').waitFor()
  await colleague.close()
  await running
  await commit(1)
  await page.getByText('Stop the consumers first').waitFor({ state: 'detached' })
  await page.getByRole('button', { name: 'Reset offsets' }).click()
  await page.getByText('nothing was reset').waitFor()
  expect(await admin.groups.committed('workers')).toMatchObject([{ offset: 1 }])
})

test('a schema draft survives Back, until it is registered', async () => {
  await page.goto('/schemas')
  const open = () => page.getByRole('link', { name: 'Register a schema' }).first().click()
  await open()
  await replaceText(page, 'Schema', '"bytes"')
  await page.evaluate('history.back()')
  await page.getByRole('heading', { name: 'Schemas', exact: true }).waitFor()
  await open()
  await page.locator('.cm-content').getByText('"bytes"').waitFor()
  await page.getByLabel('Subject').fill('drafted')
  await page.getByText('Valid and compatible').waitFor()
  await check('draft')
  await page.getByRole('button', { name: 'Register' }).click()
  await page.getByRole('heading', { name: 'drafted' }).waitFor()
  await page.evaluate('history.back()')
  await page.locator('.cm-content').getByText('"Order"').waitFor()
})

test('a chart labels its bars with a computed key', async () => {
  await admin.topics.create({ name: 'sales' })
  await kafka.producer().sendBatch(
    'sales',
    [150, 160, 730].map((total) => ({ value: JSON.stringify({ total }) })),
  )
  await page.goto('/sql')
  for (const statement of [
    'select total / 100 as hundreds, count(*) as n from sales group by total / 100',
    'select floor(total / 100) * 100 as bucket, count(*) as n from sales group by floor(total / 100)',
  ]) {
    await run(statement)
    await page.getByRole('columnheader', { name: new RegExp(/as (\w+)/.exec(statement)![1]!, 'i') }).waitFor()
    await page.locator('.sql figure').waitFor()
    expect.soft(await page.locator('.sql figure').innerText(), statement).not.toContain('Row 1')
  }
  await check('chart')
})

test("a form's error appears beside its button", async () => {
  await admin.topics.create({ name: 'taken' })
  await page.setViewportSize({ width: 390, height: 500 })
  await page.goto('/create-topic?name=taken')
  await page.getByRole('button', { name: 'Create topic' }).click()
  await page.getByText('already exists').waitFor()
  await check('form-error')
  const top = await page.evaluate<number>(`document.querySelector('.notice').getBoundingClientRect().top`)
  expect(top).toBeGreaterThan(0)
  expect(top).toBeLessThan(500)
})
