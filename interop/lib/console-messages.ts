/** The list of records in special cases. These checks write their own records, and do not need the demo. */
import { Kafka } from '@ottla/client'
import { accessProblems, type Page } from './browser.ts'
import { until } from './process.ts'

const LIMIT_MS = 30_000

async function checkAccess(page: Page, what: string): Promise<void> {
  const problems = await accessProblems(page, what)
  if (problems.length > 0) throw new Error(problems.join('; '))
}

export async function markTransactions(page: Page, bootstrap: string): Promise<void> {
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  await kafka.admin().topics.create({ name: 'transfers', partitions: 1 })
  const begin = async (transactionalId: string, key: string) => {
    const transaction = await kafka.producer({ transactionalId }).beginTransaction()
    await transaction.send('transfers', { key, value: '{"amount":120}' })
    return transaction
  }
  const row = (text: RegExp): Promise<void> => page.getByRole('row', { name: text }).waitFor()
  // The first transaction ends last. Apache Kafka then lists it last, too.
  const outer = await begin('a', 'outer')
  await (await begin('b', 'inner')).abort()
  await (await begin('c', 'paid')).commit()
  await outer.abort()
  const open = await begin('d', 'waiting')
  await kafka.producer().send('transfers', { key: 'plain', value: '{"amount":5}' })
  await using consumer = kafka.consumer({
    topics: ['transfers'],
    autoOffsetReset: 'earliest',
    isolationLevel: 'read_committed',
  })
  // This also waits until the broker has the ends of the transactions.
  for await (const { key } of consumer) {
    if (String(key) !== 'paid') throw new Error(`a consumer with read_committed gets the record ${String(key)}`)
    break
  }
  for (const start of ['oldest', '']) {
    await page.goto(`/topics/transfers?start=${start}`)
    for (const text of [/outer Aborted/, /inner Aborted/, /paid amount/, /waiting Pending/, /plain amount/])
      await row(text)
  }
  await checkAccess(page, 'records of transactions')
  await page.getByRole('link', { name: 'Only committed' }).click()
  await page
    .locator('.progress')
    .getByText(/^1 record$/)
    .waitFor()
  await row(/paid amount/)
  const csv = await page.evaluate<string>(
    `fetch(document.querySelector('[download$=csv]').href).then((one) => one.text())`,
  )
  if (!/^[^\n]*\n[^\n]*,paid,[^\n]*,committed\r\n$/.test(csv)) throw new Error(`the export has other records: ${csv}`)
  await page.goto('/topics/transfers?start=live')
  // The page does not show when the live search has begun.
  await until('a pending record appears', LIMIT_MS, async () => {
    await open.send('transfers', { key: 'late', value: '{"amount":7}' })
    return (await page.getByRole('row', { name: /late Pending/ }).count()) > 0 || undefined
  })
  await open.abort()
  await page
    .getByRole('row', { name: /late Aborted/ })
    .first()
    .waitFor()
  await kafka.admin().topics.delete('transfers')
}
