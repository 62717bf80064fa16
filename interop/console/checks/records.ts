/** What a person does with records in the console. The demo must run. */
import { expect } from 'vitest'
import type { Page } from '../browser.ts'

/** A value that would run code if the page took it for HTML. */
const MARKUP = '<img src=x onerror="document.title = \'broken\'">'

async function writeTo(page: Page, topic: string, fields: Readonly<Record<string, string>>): Promise<void> {
  await page.goto(`/topics/${topic}/write`)
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(label).first().fill(value)
}

export async function writeAndFind(page: Page): Promise<void> {
  await writeTo(page, 'demo-orders', {
    Key: 'browser-test',
    Value: JSON.stringify({ number: '{{seq}}', note: MARKUP }),
    Copies: '3',
  })
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('3 records written').waitFor()
  await page.goto('/topics/demo-orders')
  await askForStart(page)
  await page.getByRole('searchbox').fill("_key = 'browser-test' and number::int > 1")
  await page.keyboard.press('Enter')
  await page.getByText('2 matches').waitFor()
  await page.getByRole('button', { name: 'Save filter' }).click()
  await page.keyboard.type('Test records')
  await page.keyboard.press('Enter')
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await page.goto('/topics/demo-orders')
  await page.getByRole('navigation', { name: 'Saved filters' }).getByRole('link').click()
  await page.getByText('2 matches').waitFor()
  const csv = await page.evaluate<string>(
    `fetch(document.querySelector('[download$=csv]').href).then((one) => one.text())`,
  )
  if (csv.split(',browser-test,').length !== 3) throw new Error(`the export does not have the two records: ${csv}`)
  await page.getByRole('table', { name: 'Records' }).getByRole('link').first().click()
  const record = page.getByRole('complementary', { name: 'Selected record' })
  await record.getByText('onerror').waitFor()
  await record.getByRole('link', { name: 'Edit and resend' }).click()
  await page.getByText('A copy of record').waitFor()
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('Written to').waitFor()
  if ((await page.evaluate<string>('document.title')) === 'broken') {
    throw new Error('a value of a record was taken for HTML')
  }
}

/**
 * Only its headers identify the record as a dead letter, and one of the other headers is null. The default partitioner
 * would put its key into partition 0.
 */
export async function resendParkedRecord(page: Page): Promise<void> {
  const call = (method: string, path: string, body?: object): Promise<unknown> =>
    page.evaluate(`fetch('/api/topics${path}', {
      method: '${method}', headers: { 'content-type': 'application/json' }, body: ${JSON.stringify(JSON.stringify(body))},
    }).then((response) => response.json())`)
  await page.goto('/topics')
  await call('POST', '', { name: 'invoices', partitions: 4 })
  await call('POST', '', { name: 'parked', partitions: 1 })
  const headers = [
    { name: 'trace' },
    { name: '__connect.errors.topic', value: 'invoices' },
    { name: '__connect.errors.partition', value: '3' },
  ]
  await call('POST', '/parked/records', { key: 'a', value: 'late', headers })
  await page.goto('/topics/parked/write?from=0:0')
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('Written to').waitFor()
  expect(await call('GET', '/invoices/records/3/0')).toMatchObject({ headers: [{ name: 'trace', value: null }] })
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('has already been redriven or resent').waitFor()
  await page.getByLabel('Allow a duplicate').click()
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByRole('link', { name: '3:1' }).waitFor()
  for (const name of ['invoices', 'parked', 'parked.redriven']) await call('DELETE', `/${name}`)
}

/** A start that needs a value asks for it, and shows no error meanwhile. */
async function askForStart(page: Page): Promise<void> {
  const start = page.getByRole('combobox', { name: 'Start' })
  for (const [value, name] of [
    ['time', 'Choose a time'],
    ['group', 'Choose a group'],
    ['offset', 'Enter an offset'],
  ] as const) {
    await start.selectOption(value)
    await page.getByRole('heading', { name }).waitFor()
  }
  await page.getByRole('textbox', { name: 'Offset' }).fill('0')
  await page.keyboard.press('Enter')
  await page.getByRole('table', { name: 'Records' }).getByRole('link').first().waitFor()
  await start.selectOption('')
}

/**
 * Only a part of a long list is in the page. After jumps and after small steps, this part must fill the window at once,
 * and soon have the right rows.
 */
export async function scrollLongList(page: Page, key: string): Promise<void> {
  await writeTo(page, 'demo-shipments', { Key: key, Value: '{"number":"{{seq}}"}', Copies: '600' })
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('600 records written').waitFor()
  await page.goto(`/topics/demo-shipments?filter=${key}`)
  await page.getByRole('table', { name: 'Records' }).getByRole('link').first().waitFor()
  const problem = await page.evaluate<string | null>(`(async () => {
    const table = document.querySelector('table.records')
    const until = async (holds) => {
      for (const end = performance.now() + 30_000; performance.now() < end; await new Promise(requestAnimationFrame)) if (holds()) return true
      return false
    }
    if (!(await until(() => (scrollBy(0, 5000), table.ariaRowCount === '601')))) return 'the list does not get all records'
    const rows = () => [...table.querySelectorAll('tr[aria-rowindex]')]
    const isFilled = () => rows()[0].getBoundingClientRect().top <= 0 && rows().at(-1).getBoundingClientRect().bottom >= innerHeight
    const isInPlace = (row) => {
      const { top, height } = row.getBoundingClientRect()
      return Math.abs(top - table.getBoundingClientRect().top - table.tHead.offsetHeight - (row.ariaRowIndex - 2) * height) < 1
    }
    const isRight = () => {
      const sums = new Set(rows().map((row) => Number(row.ariaRowIndex) + Number(/\\d+/.exec(row.lastChild.textContent))))
      return sums.size === 1 && isFilled() && rows().every(isInPlace)
    }
    scrollTo(0, 12_000)
    await until(isRight)
    for (const top of [3000, 9017, 9200, 8900, 15_000]) {
      scrollTo(0, top)
      if (!isFilled()) return 'the window is empty until the page has drawn the rows at ' + top + ' pixels'
      if (!(await until(isRight))) return 'the right rows do not fill the window at ' + top + ' pixels'
    }
    return null
  })()`)
  if (problem !== null) throw new Error(problem)
}

export async function followLive(page: Page): Promise<void> {
  await page.goto('/topics/demo-orders')
  await page.getByRole('link', { name: 'Follow live' }).click()
  await page.getByRole('table', { name: 'Records' }).getByRole('link').first().waitFor()
  await page.getByRole('link', { name: 'Pause' }).click()
  await page.getByRole('button', { name: /new record/ }).waitFor()
  await page.getByRole('link', { name: 'Resume' }).click()
  await page.getByRole('button', { name: /new record/ }).waitFor({ state: 'detached' })
  await page.keyboard.press('j')
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: /new record/ }).waitFor()
}

/** Opens a large record with the keys, and copies it. */
export async function readWithKeys(page: Page): Promise<void> {
  const value = `${'x'.repeat(100_000)} number {{seq}}`
  await writeTo(page, 'demo-shipments', { Key: 'large', Value: value, Copies: '2' })
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('2 records written').waitFor()
  await page.goto(`/topics/demo-shipments?filter=${encodeURIComponent("_key = 'large'")}`)
  await page.getByText('2 matches').waitFor()
  const press = async (keys: readonly string[], expected: string): Promise<void> => {
    for (const key of keys) await page.keyboard.press(key)
    await page.locator(expected).waitFor()
  }
  const row = (at: number): string => `.records tr[aria-rowindex="${at + 1}"]`
  await press(['j', 'Enter'], '.detail:focus')
  await press(['j'], `${row(2)}[aria-current]`)
  await press(['ArrowUp'], `${row(1)}[aria-current]`)
  await page.getByRole('button', { name: 'Copy value' }).click()
  await page.getByRole('button', { name: 'Copied', exact: true }).waitFor()
  const copied = await page.evaluate<string>('navigator.clipboard.readText()')
  if (!copied.endsWith(' number 2')) throw new Error(`the copy has only ${copied.length} characters`)
  await press(['ArrowDown', 'Escape'], `${row(2)} a:focus`)
  await press(['?'], 'dialog[aria-label="Keyboard shortcuts"]')
  await press(['Escape'], `${row(2)} a:focus`)
}

export async function redrive(page: Page): Promise<void> {
  await writeTo(page, 'demo-payments-dlq', { Key: 'redriven', Value: '{"from":"the browser"}' })
  await page.getByRole('button', { name: 'Add a header' }).click()
  await page.getByRole('button', { name: 'Add a header' }).click()
  const headers = [
    ['__dlq.errors.topic', 'demo-orders'],
    ['__dlq.errors.message', 'the printer is on fire'],
  ]
  for (const [at, [name, value]] of headers.entries()) {
    await page.getByLabel(`Name of header ${at + 1}`).fill(name!)
    await page.getByLabel(`Value of header ${at + 1}`).fill(value!)
  }
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('Written to').waitFor()
  await page.goto('/topics/demo-payments-dlq/failures')
  await page
    .getByRole('row', { name: /the printer is on fire/ })
    .getByRole('button')
    .click()
  await page.getByLabel('Write to the original topic instead').click()
  await page.getByText(/Every group that consumes demo-orders receives them again.*demo-billing/).waitFor()
  await page.getByRole('dialog').getByRole('button', { name: 'Redrive' }).click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await page
    .getByRole('row', { name: /the printer is on fire.* 0 1 / })
    .locator('button:focus')
    .waitFor()
  await page.goto(`/topics/demo-orders?filter=${encodeURIComponent("_key = 'redriven'")}`)
  await page.getByText('1 match').waitFor()
}
