// One console with the clusters `main`, `other` and `down`. Only `main` has a registry, and the topic `only-here`.

import { accessProblems, type Page } from '../browser.ts'

export async function switchClusters(page: Page): Promise<void> {
  const expectPath = (path: string): void => {
    if (!page.url().endsWith(path)) throw new Error(`the address is ${page.url()}, and not ${path}`)
  }
  await page.goto('/topics')
  await page.getByRole('link', { name: 'only-here' }).click()
  await page.getByRole('heading', { name: 'only-here' }).waitFor()
  expectPath('/clusters/main/topics/only-here')
  const links = await page.evaluate<string[]>('[...document.links].map((link) => link.pathname)')
  const outside = links.filter((path) => !path.startsWith('/clusters/main/'))
  if (outside.length > 0) throw new Error(`these links do not name the cluster: ${outside.join(' ')}`)
  const problems = await accessProblems(page, 'several clusters')
  if (problems.length > 0) throw new Error(problems.join('\n'))

  const choose = (name: string): Promise<unknown> => page.getByRole('combobox', { name: 'Cluster' }).selectOption(name)
  await choose('down')
  await page
    .getByText(/127\.0\.0\.1:1\b/)
    .first()
    .waitFor()
  expectPath('/clusters/down/topics')
  await page.goto('/clusters/other/schemas')
  await page.getByRole('heading', { name: 'No schema registry' }).waitFor()
  await choose('main')
  await page.getByRole('heading', { name: 'No schemas yet' }).waitFor()
}
