// Checks of the tabs of a topic.
import type { Page } from './browser.ts'

/** It needs the demo. Only a console inside a broker knows the producers. */
export async function readTopicOverview(page: Page, isInBroker: boolean): Promise<void> {
  await page.goto('/topics/demo-orders')
  await page.locator('main').getByRole('link', { name: 'Overview' }).click()
  await page.getByRole('img', { name: /^[1-9].* records per second are written now, and [\d<].* are read/ }).waitFor()
  await page.getByRole('img', { name: /^Records per .* The most are/ }).waitFor()
  await page.getByText(/^Records since .* Partition \d+ has the most/).waitFor()
  await page.getByRole('region', { name: 'Who reads' }).getByRole('link', { name: 'demo-billing' }).waitFor()
  await page
    .getByRole('region', { name: 'Who writes' })
    .getByText(isInBroker ? /^demo-/ : 'Only the console inside a broker')
    .first()
    .waitFor()
  await page.getByRole('link', { name: 'Size' }).click()
  await page.goto(page.url())
  await page
    .getByRole('list', { name: 'Load of the partitions' })
    .getByText(/^#0 .*B$/)
    .waitFor()
}
