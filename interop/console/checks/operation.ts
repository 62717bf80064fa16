// What a person does with charts, alerts and the audit log. The demo must run, and the topic `returns` was created and
// deleted.
import { accessProblems, type Page } from '../browser.ts'

export async function readCharts(page: Page): Promise<void> {
  await page.goto('/charts')
  await page.getByRole('img', { name: /^Throughput in records: [1-9].* written/ }).waitFor()
  await page.getByRole('group', { name: /Charts/ }).press('ArrowLeft')
  await page
    .getByText(/^at \d\d:\d\d/)
    .first()
    .waitFor()
}

/** The step before has written a record to the dead letter topic. */
export async function readAlerts(page: Page): Promise<void> {
  await page.goto('/alerts')
  const alert = page
    .getByRole('table', { name: 'Alerts' })
    .getByRole('link', { name: /demo-payments-dlq has \d+ dead letter/ })
  await alert.waitFor()
  await page.getByRole('link', { name: 'after 5 min' }).click()
  await page.getByText('--after 5m').waitFor()
  await page.goto('/')
  await page.getByRole('link', { name: 'Review records' }).first().click()
  await page.getByRole('table', { name: 'Reasons' }).waitFor()
}

export async function readAudit(page: Page): Promise<void> {
  await page.goto('/audit')
  await page.getByRole('searchbox').fill('returns')
  // The older entry is the dry run of the preview.
  await page.getByRole('link', { name: 'Change settings' }).first().click()
  await page.getByRole('complementary', { name: 'Selected entry' }).getByText('IncrementalAlterConfigs').waitFor()
  const problems = await accessProblems(page, 'an entry of the audit log')
  if (problems.length > 0) throw new Error(problems.join('; '))
  await page.getByRole('link', { name: 'Denied' }).click()
  await page.getByText('No matching entries').waitFor()
}
