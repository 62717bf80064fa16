// The catalog, and the way of a tagged field through a real query of SQL.
import { execFileSync } from 'node:child_process'
import { RegistryClient } from '@ottla/schema'
import { startChild, stopChild } from '../../harness/process.ts'
import { accessProblems, type Page } from '../browser.ts'

/** `command` is the file of `ottla`. */
export async function useCatalog(page: Page, command: string, brokers: string, registry: string): Promise<void> {
  const [cluster, services] = [
    ['-b', brokers],
    ['-b', brokers, '-r', registry],
  ]
  const ottla = (args: readonly string[], input = ''): unknown =>
    execFileSync(process.execPath, [command, ...args], { input })
  const fields = [{ name: 'email', type: 'string', 'confluent:tags': ['PII'] }]
  const schema = JSON.stringify({ type: 'record', name: 'Person', fields })
  await new RegistryClient(registry).call('POST', '/subjects/people-value/versions', { schema })
  ottla(['topic', 'create', 'people', ...cluster])
  ottla(['produce', 'people', ...services], '{"email":"ada@example.com"}\n')
  const query = startChild(process.execPath, [
    command,
    'sql',
    '--unmask',
    ...services,
    'create stream mails as select email from people',
  ])
  try {
    await page.goto('/topics/people')
    // axe cannot check a page whose rows are still arriving.
    await page.getByRole('table', { name: 'Records' }).getByRole('link').first().waitFor()
    await page.getByRole('button', { name: 'Edit description' }).click()
    await page.getByLabel('Owner').fill('team-crm')
    await page.getByRole('textbox', { name: 'Description' }).fill('Everybody who has an account.')
    await page.getByLabel('Tags').fill('gdpr, core')
    const problems = await accessProblems(page, 'the form of the catalog')
    await page.getByRole('dialog').getByRole('button', { name: 'Edit description' }).click()
    await page.getByRole('link', { name: 'gdpr' }).waitFor()
    problems.push(...(await accessProblems(page, 'a topic with an owner')))
    await page.getByRole('link', { name: 'gdpr' }).click()
    await page.getByRole('row', { name: /people team-crm, core, gdpr/ }).waitFor()
    await page.keyboard.press('Control+k')
    await page.keyboard.type('crm account')
    await page.getByRole('option', { name: /^people/ }).waitFor()
    await page.goto('/flow')
    await page.getByRole('link', { name: /^sql-mails-\w+ SQL,/ }).waitFor()
    await page.getByRole('link', { name: 'Tagged fields' }).click()
    await page.getByText('Known: this topic contains Person.email (not encrypted).').waitFor()
    await page.getByText('Known: this SQL query reads people.').waitFor()
    await page.getByRole('link', { name: 'mails possible' }).waitFor()
    problems.push(...(await accessProblems(page, 'tagged fields')))
    if (problems.length > 0) throw new Error(problems.join('; '))
  } catch (error) {
    throw query.ended() ? new Error(`the query has ended: ${query.output()}`, { cause: error }) : error
  } finally {
    await stopChild(query)
  }
}
