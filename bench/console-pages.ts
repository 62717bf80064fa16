/** Measures the pages of the console in a browser. */
import { gzipSync } from 'node:zlib'
import type { Kafka } from '@ottla/client'
import type { Page } from '../interop/console/browser.ts'
import { type ConsoleNode, RECORDS, withSeparateConsole } from './console-node.ts'
import { median } from './report.ts'

export const TOPICS = 10_000
export const LISTED = { topics: 5000, groups: 2000 } as const
export const ATTEMPTS = 5
/** About one step of a mouse wheel. */
export const WHEEL_PX = 120
/** A function for the page. It waits until the browser has drawn the next frame. */
const AFTER_PICTURE = '() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))'

/** Returns the compressed JavaScript in KB. */
export async function sizeOfFirstPage(address: string): Promise<number> {
  const html = await (await fetch(address)).text()
  const scripts = Array.from(html.matchAll(/(?:src|href)="([^"]+\.js)"/g), ([, path]) => path!)
  const sizes = await Promise.all(
    scripts.map(async (path) => gzipSync(Buffer.from(await (await fetch(address + path)).arrayBuffer())).length),
  )
  return sizes.reduce((total, one) => total + one, 0) / 1000
}

/** Returns the frames per second for both speeds, and the most rows that the page had. */
export async function scrollRecords(page: Page): Promise<{ wheel: number; drag: number; rows: number }> {
  await page.goto('/topics/events')
  await page.getByRole('table', { name: 'Records' }).getByRole('link').first().waitFor()
  const { wheel, drag, rows } = await page.evaluate<{ wheel: number[]; drag: number[]; rows: number }>(`(async () => {
    const frame = ${AFTER_PICTURE}
    const loaded = () => Number(document.querySelector('table.records').getAttribute('aria-rowcount')) - 1
    // A picture counts only if the middle of the window has the row that belongs there.
    const isRight = () => {
      const row = document.elementFromPoint(innerWidth / 2, innerHeight / 2).closest('tr[aria-rowindex]')
      const above = innerHeight / 2 - document.querySelector('table.records').getBoundingClientRect().top
      return row !== null && Math.abs(above / row.offsetHeight - row.ariaRowIndex) < 2
    }
    while (loaded() < ${RECORDS}) {
      scrollTo(0, document.documentElement.scrollHeight)
      await frame()
    }
    scrollTo(0, 0)
    await frame()
    const [wheel, drag] = [[], []]
    let rows = 0
    for (const [speeds, pixels] of [[wheel, ${WHEEL_PX}], [drag, 1500]]) {
      while (speeds.length < ${ATTEMPTS}) {
        const begin = performance.now()
        let frames = 0
        while (performance.now() - begin < 1000) {
          scrollBy(0, pixels)
          await frame()
          if (isRight()) frames++
          rows = Math.max(rows, document.querySelectorAll('table.records tr[aria-rowindex]').length)
        }
        speeds.push(frames / ((performance.now() - begin) / 1000))
      }
    }
    return { wheel, drag, rows }
  })()`)
  return { wheel: median(wheel), drag: median(drag), rows }
}

/** Returns the ms from opening a page to its first row. `cold` is the first page of a console that has just started. */
export async function openLists(page: Page, node: ConsoleNode): Promise<Record<'cold' | 'topics' | 'groups', number>> {
  await createLaggingGroups(node.kafka)
  const open = async (url: string, firstRow: RegExp): Promise<number> => {
    const begin = performance.now()
    await page.goto(url)
    await page.locator('tbody .name').getByText(firstRow).first().waitFor()
    return performance.now() - begin
  }
  const attempts: Record<'cold' | 'topics' | 'groups', number>[] = []
  while (attempts.length < ATTEMPTS) {
    const measure = async (url: string) => ({
      cold: await open(`${url}/topics`, /^listed-/),
      topics: await open(`${url}/topics`, /^listed-/),
      groups: await open(`${url}/groups`, /^reader-/),
    })
    attempts.push(await withSeparateConsole(node, measure))
  }
  const medianOf = (name: keyof (typeof attempts)[number]): number => median(attempts.map((times) => times[name]))
  return { cold: medianOf('cold'), topics: medianOf('topics'), groups: medianOf('groups') }
}

async function createLaggingGroups(kafka: Kafka): Promise<void> {
  const { topics, groups } = kafka.admin()
  const producer = kafka.producer()
  for (let first = 0; first < LISTED.topics; first += 500) {
    const names = Array.from({ length: 500 }, (_, index) => `listed-${first + index}`)
    await topics.create(names.map((name) => ({ name, partitions: 1 })))
    await Promise.all(names.map((name) => producer.send(name, { value: 'a' })))
  }
  for (let index = 0; index < LISTED.groups; index++) {
    await groups.commit(`reader-${index}`, { topic: `listed-${index}`, partition: 0, offset: 0 })
  }
}

/** Returns the longest time in ms from a key to the next frame. */
export async function filterTopics(page: Page, kafka: Kafka): Promise<number> {
  const names = Array.from({ length: TOPICS }, (_, n) => ({ name: `team-${n % 97}.stream-${n}`, partitions: 1 }))
  for (let at = 0; at < names.length; at += 500) await kafka.admin().topics.create(names.slice(at, at + 500))
  await page.goto('/topics')
  await page
    .getByText(/10,00\d/)
    .first()
    .waitFor()
  const keys = await page.evaluate<number[][]>(`(async () => {
    const frame = ${AFTER_PICTURE}
    const field = document.querySelector('input.filter')
    const text = 'stream-9'
    const times = []
    for (let length = 1; length <= text.length; length++) {
      const attempts = []
      for (let round = 0; round < ${ATTEMPTS}; round++) {
        field.value = text.slice(0, length - 1)
        field.dispatchEvent(new Event('input', { bubbles: true }))
        await frame()
        const begin = performance.now()
        field.value = text.slice(0, length)
        field.dispatchEvent(new Event('input', { bubbles: true }))
        await frame()
        attempts.push(performance.now() - begin)
      }
      times.push(attempts)
    }
    return times
  })()`)
  return Math.max(...keys.map(median))
}
