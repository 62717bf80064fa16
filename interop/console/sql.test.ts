// A real browser uses the SQL page of `ottla dev`.
import { expect, test } from 'vitest'
import { replaceText } from './browser.ts'
import { openDevConsole, WAIT } from './dev-console.ts'

const { page, kafka, run, check } = await openDevConsole('sql')

const REGIONS = ['EU', 'US', 'EU', 'Asia', 'EU', 'US']
const producer = kafka.producer()
const order = (region: string, total: number, timestamp = Date.now()) => ({
  value: JSON.stringify({ region, total }),
  timestamp,
})
await producer.sendBatch(
  'orders',
  Array.from({ length: 1200 }, (_, n) => order(REGIONS[n % 6]!, 10, Date.now() - (1200 - n) ** 2)),
)

const row = (name: string | RegExp): Promise<void> => page.getByRole('row', { name }).first().waitFor()

test('results follow new records, with a chart', async () => {
  await page.goto('/sql')
  await page.getByRole('button', { name: /size 10 seconds/ }).waitFor()
  await check('empty')
  await page.getByRole('button', { name: /size 10 seconds/ }).click()
  await page.getByRole('img', { name: /^records from / }).waitFor()
  await check('windows')
  await run('select * from orders')
  await page.getByText('the first 1,000 rows').waitFor()
  expect(await page.getByText('may be incomplete').count()).toBe(0)
  await run('select * from orders emit changes')
  await page.getByText('1,200 rows, showing the latest 200').waitFor()
  await producer.send('orders', order('<b>Mars</b>', 5))
  await row('<b>Mars</b> 5')
  await page.getByRole('button', { name: 'Stop' }).click()
  await page.getByText('Stopped, so the result may be incomplete').waitFor()
  await check('stopped')
  await run('select regio from orders')
  await page.getByText(/regio.*region/s).waitFor()
  await check('error')
})

test('EXPLAIN shows the optimized plan', async () => {
  await page.goto('/sql')
  await run('explain select region, sum(total) as total from orders where total > 5 group by region')
  await page.getByText(/Filter total > 5/).waitFor()
  await check('explain')
})

test('long names and many columns fit the page', async () => {
  const columns = Array.from({ length: 40 }, (_, n) => `column_${n} int`).join(', ')
  const topic = 'a-long-name-'.repeat(10)
  await run(`create stream wide (${columns}) with (kafka_topic = '${topic}', partitions = 1, value_format = 'json')`)
  await row(/^WIDE /)
  const fits = '[...document.querySelectorAll("table")].every((one) => one.getBoundingClientRect().right <= innerWidth)'
  expect(await page.evaluate(fits)).toBe(true)
})

test('a persistent query shows its lag, and a topic is deleted only after a question', async () => {
  await run(`create table sales as select region, sum(total) as total from orders group by region;
select region, count(*) as orders, sum(total) as total from orders group by region order by total desc emit changes`)
  await row('EU 600 6000')
  await producer.send('orders', order('EU', 1))
  await row('EU 601 6001')
  await row(/Running orders sales \S+ 0 /i)
  await check('groups')
  await page.setViewportSize({ width: 390, height: 800 })
  expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true)
  await page.setViewportSize({ width: 1440, height: 1000 })
  await page.getByRole('button', { name: 'Terminate' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Terminate' }).click()
  await page.getByText('No persistent queries').waitFor()

  const topics = async (): Promise<string[]> =>
    (await kafka.admin().topics.list()).map(({ name }) => name.toLowerCase())
  await page.goto(`/sql?q=${encodeURIComponent('drop table sales delete topic')}`)
  await page.getByRole('button', { name: 'Run' }).click()
  await page.getByRole('button', { name: 'Delete' }).click()
  expect(await topics()).toContain('sales')
  await page.getByLabel('Type delete to confirm').fill('delete')
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
  await expect.poll(topics, WAIT).not.toContain('sales')
})

test('a confirmation deletes the topic that it names, even after the statement was edited', async () => {
  await page.goto('/sql')
  await run(`create stream scratch (n int) with (kafka_topic = 'scratch', partitions = 1, format = 'json');
create stream keepme (n int) with (kafka_topic = 'keepme', partitions = 1, format = 'json')`)
  const topics = async (): Promise<string[]> => (await kafka.admin().topics.list()).map(({ name }) => name)
  await expect.poll(topics, WAIT).toContain('keepme')
  await run('drop stream scratch delete topic')
  await page.getByText('This deletes the topic of scratch').waitFor()
  await replaceText(page, 'Statements', 'drop stream keepme delete topic')
  await page.getByRole('button', { name: 'Delete' }).click()
  await page.getByLabel('Type delete to confirm').fill('delete')
  await check('confirm-deletion')
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
  await expect
    .poll(async () => (await topics()).filter((name) => /scratch|keepme/.test(name)), WAIT)
    .toEqual(['keepme'])
})

test('the record list decodes the keys of a windowed table', async () => {
  await page.setViewportSize({ width: 1440, height: 1000 })
  await page.goto('/sql')
  await run(`create stream visits (page string key, n int) with (kafka_topic = 'visits', partitions = 1, format = 'avro');
insert into visits (rowtime, page, n) values (979560000000, 'pricing', 1);
insert into visits (rowtime, page, n) values (979560060000, 'pricing', 1);
create table sessions as select page, count(*) as n from visits window session (5 minutes) group by page;
select page, n from sessions emit changes`)
  await row('pricing 2')
  await page.goto('/topics/SESSIONS')
  await page.getByRole('link', { name: 'Sessions', exact: true }).click()
  await row(/pricing \d+ Jan 2001 \S+ \d+ Jan 2001/)
  await check('session-keys')
  await page.locator('.records a.name').first().click()
  await page.getByText(/^Session from \d+ Jan 2001/).waitFor()
  await check('session-record')
})

test('a query shows its skipped records, and can be paused and resumed', async () => {
  const confirm = async (name: string): Promise<void> => {
    await page
      .getByRole('row', { name: /^CSAS_COPIED/ })
      .getByRole('button', { name })
      .click()
    await page.getByRole('dialog').getByRole('button', { name }).click()
  }
  await page.goto('/sql')
  await run(`create stream typed (total int) with (kafka_topic = 'orders', value_format = 'json');
set 'ottla.on.bad.record' = 'skip';
create stream copied as select * from typed`)
  await producer.send('orders', { value: 'not JSON' })
  await row(/Running orders COPIED \S+ 0 .* 1 skipped Pause/)
  await confirm('Pause')
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await producer.sendBatch('orders', [order('EU', 1), order('US', 2)])
  await row(/Paused orders COPIED \S+ 2 /)
  await check('paused')
  await page.setViewportSize({ width: 390, height: 1400 })
  await check('phone')
  await confirm('Resume')
  await page.setViewportSize({ width: 1440, height: 1000 })
  await row(/Running orders COPIED \S+ 0 /)
})
