/** What the users of a console share, and the palette. Each check creates its own topics, and deletes them. */
import { accessProblems, type Page } from '../browser.ts'

async function callApi(page: Page, method: string, path: string, body: object = {}): Promise<void> {
  const options = { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  const failure = await page.evaluate<string>(
    `fetch(${JSON.stringify(`/api/${path}`)}, ${JSON.stringify(options)}).then(async (one) => ((text) => (one.ok ? '' : text))(await one.text()))`,
  )
  if (failure !== '') throw new Error(failure)
}

async function withTopics(page: Page, names: readonly string[], check: () => Promise<void>): Promise<void> {
  await page.goto('/topics?internal=1')
  for (const name of names) await callApi(page, 'POST', 'topics', { name })
  for (const name of names) await page.getByRole('link', { name, exact: true }).waitFor()
  try {
    await check()
  } finally {
    await page.goto('/topics')
    for (const name of names) await callApi(page, 'DELETE', `topics/${name}`)
  }
}

async function checkAccess(page: Page, what: string): Promise<void> {
  const problems = await accessProblems(page, what)
  if (problems.length > 0) throw new Error(problems.join('; '))
}

/** `colleague` is a page in another browser. */
export async function shareFilter(page: Page, colleague: Page): Promise<void> {
  const link = (of: Page, name: string) => of.getByRole('navigation', { name: 'Saved filters' }).getByText(name)
  await withTopics(page, ['invoices'], async () => {
    for (const [name, whom] of [
      ['Mine', 'Only me'],
      ['Ours', 'Everyone'],
    ] as const) {
      await page.goto(`/topics/invoices?filter=text-of-${name}`)
      await page.getByRole('button', { name: 'Save filter' }).click()
      await page.keyboard.type(name)
      await page.getByText(whom).click()
      await checkAccess(page, 'the dialog that saves a filter')
      await page.keyboard.press('Enter')
      await link(page, name).waitFor()
    }
    await link(page, 'Mine').waitFor()
    await checkAccess(page, 'saved filters')
    await colleague.goto('/topics/invoices')
    await link(colleague, 'Ours').click()
    if (!colleague.url().endsWith('text-of-Ours')) throw new Error('the shared filter is not in the address')
    if ((await link(colleague, 'Mine').count()) > 0) throw new Error('a colleague sees a private filter')
    await colleague.getByRole('button', { name: 'Delete filter' }).click()
    await colleague.getByText('deleted for all users').waitFor()
    await colleague.getByRole('dialog').getByRole('button', { name: 'Delete filter' }).click()
    await colleague.getByText('No saved filters').waitFor()
    await colleague.goto('about:blank')
  })
}

/** The colleague has opened the dialog before the records are redriven. */
export async function warnColleague(page: Page, colleague: Page): Promise<void> {
  const confirm = (of: Page): Promise<void> => of.getByRole('dialog').getByRole('button', { name: 'Redrive' }).click()
  await withTopics(page, ['invoices', 'invoices-dlq', 'printers.retry.0'], async () => {
    const headers = [
      { name: '__dlq.errors.group', value: 'printers' },
      { name: '__dlq.errors.topic', value: 'invoices' },
      { name: '__dlq.errors.message', value: 'no paper' },
    ]
    await callApi(page, 'POST', 'topics/invoices-dlq/records', { value: 'a', headers })
    for (const one of [page, colleague]) {
      await one.goto('/topics/invoices-dlq/failures')
      await one.getByText('1 dead letter pending').waitFor()
      await one.getByRole('button', { name: /^Redrive$/ }).click()
      await one.getByText('Sends 1 record to group printers').waitFor()
    }
    await confirm(page)
    await page.getByText('0 dead letters pending').waitFor()
    await confirm(colleague)
    await colleague.getByRole('alert').getByText('nothing was changed').waitFor()
    await colleague.getByText('None of these records is still pending').waitFor()
    await checkAccess(colleague, 'the dialog of a redrive')
    await callApi(page, 'POST', 'topics/invoices-dlq/records', { value: 'new', headers })
    // A click on the value opens a record, and its copy goes to the topic that it came from.
    await colleague.goto('/topics/invoices-dlq')
    await colleague.getByRole('cell', { name: 'new', exact: true }).click()
    await colleague.getByRole('link', { name: 'Edit and resend' }).click()
    await colleague.getByText('Every group that consumes invoices receives it again').waitFor()
    await colleague.getByRole('button', { name: 'Write', exact: true }).click()
    await colleague.getByText('Written to').waitFor()
    await colleague.goto('/topics/invoices')
    await colleague.getByRole('status').getByText('1 record').waitFor()
    await colleague.goto('/topics/invoices?filter=paper')
    await colleague.getByText('No matching records').waitFor()
    await colleague.goto('/topics/invoices-dlq/failures')
    await colleague.getByText('0 dead letters pending').waitFor()
    await colleague.getByRole('button', { name: 'Redrive all' }).click()
    if (await colleague.getByLabel('Delete the records from this topic').isChecked()) {
      throw new Error('deleting is the default')
    }
    await colleague.goto('about:blank')
    await page.goto(`/topics/printers.retry.0?filter=${encodeURIComponent("_value = 'a'")}`)
    await page.getByText('1 match').waitFor()
    await callApi(page, 'DELETE', 'topics/invoices-dlq.redriven')
    await callApi(page, 'DELETE', 'topics/_ottla-console')
  })
}

export async function readOnPhone(page: Page): Promise<void> {
  const key = '0b9f6c1e-52d7-4a38-9c41-7e2d8f03a6b5'
  const reason = 'The payment service refused the card, because its owner has not confirmed the address'
  await withTopics(page, ['cards-dlq'], async () => {
    const headers = [{ name: '__dlq.errors.message', value: reason }]
    await callApi(page, 'POST', 'topics/cards-dlq/records', { key, value: 'a', headers })
    for (const [path, text] of [
      ['', key],
      ['/failures', reason],
    ] as const) {
      await page.goto(`/topics/cards-dlq${path}`)
      await page.getByRole('cell', { name: text }).waitFor()
      await checkAccess(page, `${text} on a phone`)
      const isCut = await page.evaluate<boolean>(
        `((cell) => cell.scrollWidth > cell.clientWidth)(document.querySelector('td.cut'))`,
      )
      if (isCut) throw new Error(`a phone does not show all of ${text}`)
    }
  })
}

export async function usePalette(page: Page): Promise<void> {
  const type = async (text: string, first: string): Promise<void> => {
    await page.keyboard.press('Control+k')
    await page.keyboard.type(text)
    await page.locator('[role=option][aria-selected=true]').getByText(first).waitFor()
  }
  await withTopics(page, ['cart-a', 'cart-b'], async () => {
    await type('#cart-b', 'cart-b')
    await page.getByRole('dialog').getByText('commands').waitFor()
    await checkAccess(page, 'the palette')
    await page.keyboard.press('Enter')
    await page.goto('/topics/cart-a')
    await page.getByRole('heading', { name: 'cart-a' }).waitFor()
    for (const [text, first] of [
      ['', 'cart-b'],
      ['>cart-a', 'Write to cart-a'],
    ] as const) {
      await type(text, first)
      await page.keyboard.press('Escape')
      await page.locator('dialog').waitFor({ state: 'detached' })
    }
    await type('=2026-02-14T12:00Z', '1771070400000')
    await page.keyboard.press('Enter')
    await page.getByText('Copied 1771070400000').waitFor()
    if ((await page.evaluate('navigator.clipboard.readText()')) !== '1771070400000') throw new Error('it is not copied')
    await page.getByRole('option', { name: /Browse cart-a/ }).click()
    await page.getByLabel('Time').first().waitFor()
    if (!page.url().endsWith('start=time&at=1771070400000')) throw new Error(`the address is ${page.url()}`)
  })
}

export async function openDotGroup(page: Page): Promise<void> {
  await withTopics(page, ['dots'], async () => {
    await callApi(page, 'POST', 'groups/~../offsets', { offsets: [{ topic: 'dots', partition: 0, offset: '0' }] })
    await page.goto('/groups')
    await page.getByRole('link', { name: '..', exact: true }).click()
    await page.getByRole('heading', { name: '..', exact: true }).waitFor()
    await page.getByRole('button', { name: 'Delete' }).click()
    await page.getByLabel('to confirm').fill('..')
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
    await page.getByRole('heading', { name: 'Consumers' }).waitFor()
    await page.getByRole('link', { name: '..', exact: true }).waitFor({ state: 'detached' })
  })
}
