/** The pages for quotas and open transactions. These checks do not need the demo. */
import { Kafka } from '@ottla/client'
import { controller } from '@ottla/client/internal'
import { AlterClientQuotasRequestType } from '@ottla/protocol'
import { expect } from 'vitest'
import { type Page, send } from '../browser.ts'
import { problemsOf } from './schemas.ts'

export async function readQuotas(page: Page, bootstrap: string): Promise<void> {
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  const { quotas } = kafka.admin()
  await quotas.set({ user: 'alice', 'client-id': null }, { producer_byte_rate: 5_000_000, request_percentage: 12.5 })
  await quotas.set({ ip: '10.0.0.1' }, { connection_creation_rate: 20 })
  await page.goto('/quotas')
  await page.getByRole('row', { name: 'user alice, default client id Produce producer_byte_rate 5 MB/s' }).waitFor()
  await page.getByRole('row', { name: /^IP address 10.0.0.1 .* 20\/s Change Remove$/ }).waitFor()
  expect(await problemsOf(page, 'quotas')).toEqual([])

  // One request, because Apache Kafka would commit each `quotas.set` separately.
  const entries = Array.from({ length: 2100 }, (_, index) => ({
    entity: [{ entityType: 'user', entityName: `tenant-${index}`, unknownTags: null }],
    ops: [{ key: 'consumer_byte_rate', value: 2000, remove: false, unknownTags: null }],
    unknownTags: null,
  }))
  await kafka.engine.call(AlterClientQuotasRequestType, AlterClientQuotasRequestType.create({ entries }), controller)
  await page.locator('table[aria-rowcount="2104"]').waitFor()
  expect(await page.getByRole('row').count()).toBeLessThan(100)
  await page.getByRole('searchbox').fill('tenant-699 consume')
  await page.getByRole('row', { name: /^user tenant-699 .* 2 KB\/s Change Remove$/ }).waitFor()
}

export async function readTransactions(page: Page, bootstrap: string): Promise<void> {
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  await kafka.admin().topics.create({ name: 'ledger', partitions: 2 })
  const transactionalId = 'billing/eu #1 0b9f6c1e-52d7-4a38-9c41-7e2d8f03a6b5'
  const transaction = await kafka.producer({ transactionalId, transactionTimeoutMs: 600_000 }).beginTransaction()
  await kafka.producer().send('ledger', { partition: 1, value: 'readable' })
  await transaction.send('ledger', { partition: 1, value: 'uncommitted' })
  await kafka.producer().send('ledger', { partition: 1, value: 'blocked' })
  await page.goto('/transactions')
  await send(page, 'POST', '/api/groups/auditors/offsets', {
    offsets: [{ topic: 'ledger', partition: 1, offset: '1' }],
  })
  await page.getByRole('row', { name: /^billing.* Ongoing \d+ ledger 1 .* of 10 min$/ }).waitFor()
  expect(await problemsOf(page, 'transactions')).toEqual([])

  await page.getByRole('link', { name: transactionalId }).click()
  await page.getByRole('row', { name: 'ledger auditors 1 1 2', exact: true }).waitFor()
  await page.getByText(`txn describe '${transactionalId}'`).waitFor()
  expect(await problemsOf(page, 'a transaction')).toEqual([])
  const detailUrl = page.url()
  await page.getByRole('link', { name: 'ledger' }).click()
  await page.getByRole('row', { name: /1:1 .*Pending.*uncommitted/ }).waitFor()

  await transaction.commit()
  await page.goto(detailUrl)
  await page.getByText('No transaction is open').waitFor()
  await page.goto('/transactions')
  await page.getByText('No open transactions found').waitFor()
  await kafka.admin().groups.delete('auditors')
  await kafka.admin().topics.delete('ledger')
}
