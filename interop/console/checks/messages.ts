/** The list of records in special cases. These checks write their own records, and do not need the demo. */
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { type Child, stopChild, until } from '../../harness/process.ts'
import { accessProblems, type Page } from '../browser.ts'

const LIMIT_MS = 30_000

async function checkAccess(page: Page, what: string): Promise<void> {
  const problems = await accessProblems(page, what)
  if (problems.length > 0) throw new Error(problems.join('; '))
}

function exportedCsv(page: Page): Promise<string> {
  return page.evaluate<string>(`fetch(document.querySelector('[download$=csv]').href).then((one) => one.text())`)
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
    for (const text of [/outer Aborted/, /inner Aborted/, /paid amount/, /waiting Pending/, /plain amount/]) {
      await row(text)
    }
  }
  await checkAccess(page, 'records of transactions')
  await page.getByRole('link', { name: 'Only committed' }).click()
  await page
    .locator('.progress')
    .getByText(/^1 record$/)
    .waitFor()
  await row(/paid amount/)
  const csv = await exportedCsv(page)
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

/** `startConsole` resolves to the address of a console for these brokers. */
export async function missPartition(
  page: Page,
  startConsole: (bootstrap: string) => Promise<{ child: Child; address: string }>,
): Promise<void> {
  await using server = await startKafka({ brokers: 3 })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  await kafka.admin().topics.create({ name: 'single', assignments: [[1], [2], [3]] })
  for (const partition of [0, 1, 2]) await kafka.producer().send('single', { partition, value: 'a book' })
  const { child, address } = await startConsole(server.bootstrapServers)
  try {
    await server.broker(3).kill()
    await page.goto(new URL('/topics/single?record=2:0', address).href)
    await page.getByText(/^Incomplete$/).waitFor()
    await page
      .getByText(/^Partition 2 cannot be read: .* These records are missing from the list and its export/)
      .waitFor()
    await page.locator('.progress').getByText('2 records').waitFor()
    const record = page.getByRole('complementary', { name: 'Selected record' })
    await record.getByText('Partition 2 cannot be read').waitFor()
    await checkAccess(page, 'an incomplete list')
    const file = await exportedCsv(page)
    if (file.split('a book').length !== 3) throw new Error(`the export does not have the two records: ${file}`)
    await server.broker(3).start()
    await kafka.producer().send('single', { partition: 2, value: 'a pen' })
    await until('the record opens', LIMIT_MS, async () => {
      const again = record.getByRole('button', { name: 'Try again' })
      if ((await again.count()) > 0) await again.click()
      return (await record.getByText('a book').count()) > 0 || undefined
    })
  } finally {
    await page.goto('about:blank')
    await stopChild(child)
  }
}

export async function readPacked(page: Page, bootstrap: string): Promise<void> {
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  await kafka.admin().topics.create({ name: 'packed', partitions: 1 })
  const cases = [
    ['82a26964cf0020000000000001a46974656da4626f6f6b', '9007199254740993', 'MessagePack'],
    ['a26269641b0020000000000001646974656d64626f6f6b', '9007199254740993', 'CBOR'],
    ['82a26964cf0020', 'Cannot decode as MessagePack: unexpected end of data.', 'Bytes'],
    ['dcffff'.repeat(20_000), 'the declared length exceeds the data', 'Bytes'],
    [`dd0002bf20${'01'.repeat(180_000)}`, 'Load all bytes to try MessagePack', 'Bytes'],
  ] as const
  const record = page.getByRole('complementary', { name: 'Selected record' })
  for (const [offset, [hex, text, format]] of cases.entries()) {
    await kafka.producer().send('packed', { value: Buffer.from(hex, 'hex') })
    await page.goto(`/topics/packed?record=0:${offset}`)
    await record.getByText(text).waitFor()
    await page.locator('.formats [aria-current]').getByText(format).waitFor()
    if (offset % 2 === 0) await checkAccess(page, `a value as ${format}`)
  }
  // The last value is a list with 180,000 items.
  await record.getByRole('button', { name: 'Load all' }).click()
  await record.getByRole('button', { name: 'Show more' }).waitFor()
  await kafka.admin().topics.delete('packed')
}
