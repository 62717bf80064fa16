/** Checks that text fits its column, and that navigation fits a phone. */
import { Kafka } from '@ottla/client'
import { expect } from 'vitest'
import { accessProblems, type Page } from '../browser.ts'

/** Finds table cells whose text runs into the next column, and tabs that are off the screen. */
export async function overflowProblems(page: Page): Promise<string[]> {
  return await page.evaluate<string[]>(`[
    ...[...document.querySelectorAll('main :is(td, th):not(.dist, .axis)')]
      .filter((cell) => cell.scrollWidth > cell.clientWidth + 1 && getComputedStyle(cell).overflowX === 'visible'),
    ...[...document.querySelectorAll('.tabs a')].filter((tab) => tab.getBoundingClientRect().right > innerWidth),
  ].map((element) => '"' + element.textContent.slice(0, 60) + '" overflows')`)
}

/** The first row is from today, so it does not reveal how wide the column must be. */
export async function fitOldTimestamps(page: Page, bootstrap: string): Promise<void> {
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  await kafka.admin().topics.create({ name: 'history', partitions: 1, configs: { 'retention.ms': '-1' } })
  await kafka.producer().send('history', { value: 'old', timestamp: Date.UTC(2001, 2, 28, 12) })
  await kafka.producer().send('history', { value: 'new' })
  await page.goto('/topics/history')
  await page.getByText('Mar 2001').waitFor()
  expect(await overflowProblems(page)).toEqual([])
  await page.goto('/topics')
  await kafka.admin().topics.delete('history')
}

export async function usePhoneMenu(page: Page): Promise<void> {
  await page.goto('/cluster')
  await page.getByRole('heading', { name: 'Controllers' }).waitFor()
  await page.getByRole('button', { name: 'Menu' }).click()
  await page.locator('#menu').waitFor()
  const offScreen = await page.evaluate<number>(`[...document.querySelectorAll('#menu a')]
    .map((link) => link.getBoundingClientRect())
    .filter(({ right, bottom }) => right > innerWidth || bottom > innerHeight).length`)
  expect(offScreen).toBe(0)
  expect(await accessProblems(page, 'the menu')).toEqual([])
  await page.getByRole('link', { name: 'Quotas' }).click()
  await page.getByRole('heading', { name: 'Quotas', exact: true }).waitFor()
  await page.locator('.menu[aria-expanded="false"]').waitFor()
}
