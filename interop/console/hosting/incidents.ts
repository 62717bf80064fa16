// The tasks of an incident, performed by clicking. A client then checks their effect in the cluster.
import type { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { expect } from 'vitest'
import { accessProblems, type Page } from '../browser.ts'

export interface Incident {
  readonly page: Page
  /** The URL of the cluster's overview, without a trailing slash. */
  readonly url: string
  readonly kafka: Kafka
}

const WAIT = { timeout: 30_000 }

async function createTopics(kafka: Kafka, names: readonly string[], partitions = 1): Promise<void> {
  await kafka.admin().topics.create(names.map((name) => ({ name, partitions })))
}

async function committed(kafka: Kafka, group: string): Promise<number[]> {
  const offsets = await kafka.admin().groups.committed(group)
  return offsets.toSorted((a, b) => a.partition - b.partition).map(({ offset }) => offset)
}

export async function skipBadRecord({ page, url, kafka }: Incident): Promise<void> {
  await createTopics(kafka, ['invoices'], 2)
  const timestamp = Date.now() - 1_800_000
  const records = [0, 0, 0, 1, 1, 1].map((partition) => ({ value: 'a', partition, timestamp }))
  await kafka.producer().sendBatch('invoices', records)
  await kafka.admin().groups.commit(
    'mailer',
    [0, 1].map((partition) => ({ topic: 'invoices', partition, offset: 1 })),
  )
  await page.goto(`${url}/`)
  await page.getByText(/has no active members and a lag of 4 records, the oldest from 3\d min ago/).waitFor()
  await page.getByRole('link', { name: 'mailer', exact: true }).click()
  await page.getByRole('link', { name: 'Skip the next record of partition 1' }).click()
  await page.getByRole('link', { name: 'record 1:1' }).waitFor()
  await page.getByRole('button', { name: 'Reset offsets' }).click()
  await expect.poll(() => committed(kafka, 'mailer'), WAIT).toEqual([1, 2])
  await page.getByRole('link', { name: 'Reset partition 0' }).click()
  await page.getByText('replays 1 record').waitFor()
  await page.getByRole('button', { name: 'Reset offsets' }).click()
  await expect.poll(() => committed(kafka, 'mailer'), WAIT).toEqual([0, 2])
  await page.goto(`${url}/topics/invoices?record=0:1`)
  await page.getByRole('link', { name: 'Skip past this record for mailer' }).click()
  await page.getByText('skips 2 records').waitFor()
}

export async function changeSeveral({ page, url, kafka }: Incident): Promise<void> {
  await createTopics(kafka, ['old-a', 'old-b', 'kept'])
  await kafka.producer().send('old-a', { value: 'a' })
  for (const group of ['batch-a', 'batch-b']) {
    await kafka.admin().groups.commit(group, { topic: 'old-a', partition: 0, offset: Number(group === 'batch-b') })
  }
  const dialog = page.getByRole('dialog')
  const confirm = async (label: string, result: string): Promise<void> => {
    await dialog.getByRole('button', { name: label }).click()
    await dialog.getByText(result).waitFor()
    await dialog.getByRole('button', { name: 'Close' }).click()
  }
  await page.goto(`${url}/groups?filter=batch`)
  for (const group of ['batch-a', 'batch-b']) await page.getByLabel(`Select ${group}`).click()
  await page.getByRole('button', { name: 'Reset offsets' }).click()
  await page.getByLabel('Reset to').selectOption('end')
  await dialog.getByText('skips 1 record').waitFor()
  await dialog.getByText('Left out: its offsets would not change').waitFor()
  expect(await accessProblems(page, 'the preview')).toEqual([])
  await confirm('Reset offsets', '1 of 1 done')
  expect(await committed(kafka, 'batch-a')).toEqual([1])

  await page.goto(`${url}/topics`)
  for (const topic of ['kept', 'old-a', 'old-b']) await page.getByLabel(`Select ${topic}`).click()
  // A selected topic that the filter hides must not be affected.
  await page.getByRole('searchbox').fill('old-')
  await page.getByRole('button', { name: 'Change a setting' }).click()
  await page.getByLabel('New value').fill('2 days')
  await expect.poll(() => dialog.getByText('→ 2 days').count(), WAIT).toBe(2)
  await confirm('Change a setting', '2 of 2 done')
  const retention = () => kafka.admin().configs.describe({ type: 'topic', name: 'old-b' }, { keys: ['retention.ms'] })
  await expect.poll(retention, WAIT).toMatchObject([{ entries: [{ value: '172800000' }] }])
  await page.getByRole('button', { name: 'Delete' }).click()
  await dialog.getByText('read by 2 groups').waitFor()
  expect(await dialog.getByRole('button', { name: 'Delete' }).isDisabled()).toBe(true)
  await page.getByLabel('to confirm').fill('2')
  await confirm('Delete', '2 of 2 done')
  const names = async () => (await kafka.admin().topics.list()).map(({ name }) => name)
  await expect.poll(async () => (await names()).filter((name) => /^old-|^kept/.test(name)), WAIT).toEqual(['kept'])
}

export async function decodeAndDeleteKey({ page, url, kafka }: Incident): Promise<void> {
  await createTopics(kafka, ['customers'], 3)
  const key = Buffer.from('0807', 'hex')
  await kafka.producer().send('customers', { key, value: Buffer.from('0a04676f6c64', 'hex'), partition: 2 })
  await page.goto(`${url}/topics/customers`)
  await page.getByRole('button', { name: 'Use .proto files' }).click()
  const schema = 'syntax = "proto3"; message Customer { string tier = 1; } message Key { int32 id = 1; }'
  await page
    .locator('[type=file]')
    .setInputFiles({ name: 'a.proto', mimeType: 'text/plain', buffer: Buffer.from(schema) })
  await page.getByRole('dialog').locator('[name=key]').selectOption('Key')
  await page.getByRole('dialog').getByRole('button', { name: 'Use .proto files' }).click()
  await page.getByRole('table', { name: 'Records' }).getByText('tier').waitFor()
  await page.goto(`${url}/topics/customers?record=2:0`)
  await page.getByText('Protobuf message Customer').waitFor()
  await page.getByRole('link', { name: 'Write a tombstone' }).click()
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByRole('link', { name: '2:1' }).waitFor()
  for await (const record of kafka.consumer({ topics: ['customers'], autoOffsetReset: 'earliest' })) {
    if (record.offset === 1) return expect(record).toMatchObject({ key, value: null, partition: 2 })
  }
}

/** The schema's rule stands in for encryption. It appends a mark on every write, so a second application shows. */
export async function resendTransformedRecord({ page, url, kafka }: Incident, registry: string): Promise<void> {
  await createTopics(kafka, ['cards'])
  const schema = JSON.stringify({ type: 'record', name: 'Card', fields: [{ name: 'holder', type: 'string' }] })
  const rule = { name: 'mark', kind: 'TRANSFORM', mode: 'WRITE', type: 'CEL_FIELD', expr: "value + '!'" }
  const version = { schema, ruleSet: { domainRules: [rule] } }
  await new RegistryClient(registry).request('registered', 'POST', '/subjects/cards-value/versions', version)
  const value = page.getByRole('textbox', { name: /^Value/ })
  const write = (): Promise<void> => page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.goto(`${url}/topics/cards/write`)
  await value.fill('{"holder":"Ada"}')
  await write()
  await page.getByRole('link', { name: '0:0' }).waitFor()
  await page.goto(`${url}/topics/cards/write?from=0:0`)
  await write()
  await page.getByRole('link', { name: '0:1' }).waitFor()
  await value.fill('{"holder":"Eve!"}')
  await write()
  await page.getByText('would transform an edited copy again').waitFor()
  expect(await kafka.admin().offsets.list('cards', 'end')).toMatchObject([{ offset: 2 }])
  for await (const record of kafka.consumer({ topics: ['cards'], autoOffsetReset: 'earliest' })) {
    expect(record.value!.toString()).toMatch(/Ada!$/)
    if (record.offset === 1) return
  }
}
