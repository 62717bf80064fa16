/** Checks that fit every page of the console. Each one looks at the page that is open, and returns its problems. */
import type { Page } from './browser.ts'

/** Text gets a little longer or shorter when its numbers change. */
const ALLOWED_PX = 4

/** Asks the browser what has moved up or down since the page was opened. Rows do not count, because live data change their order. */
export async function jumps(page: Page): Promise<string[]> {
  return await page.evaluate<
    string[]
  >(`new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(() => {
    const observer = new PerformanceObserver(() => {})
    observer.observe({ type: 'layout-shift', buffered: true })
    resolve(observer.takeRecords().flatMap(({ sources }) => sources).flatMap(({ node, previousRect, currentRect }) => {
      if (!(node instanceof Element) || node.closest('tr') !== null) return []
      const px = Math.round(currentRect.top - previousRect.top)
      return Math.abs(px) > ${ALLOWED_PX} ? ['<' + node.localName + ' class="' + node.getAttribute('class') + '"> moves by ' + px + ' pixels'] : []
    }))
  })))`)
}

/** Finds sizes and large numbers that are rounded, and have no exact value on hover. An estimate with ≈ has no exact value. */
export async function roundedNumbers(page: Page): Promise<string[]> {
  return await page.evaluate<string[]>(`[...document.querySelectorAll('main :is(td, dd, .facts > span)')]
    .filter((one) => /\\d\\s([KMGT]B|M)\\b/.test(one.textContent) && !one.textContent.includes('≈'))
    .filter((one) => !one.matches('[title], :has([title])') && one.closest('table.settings') === null)
    .map((one) => '"' + one.textContent + '" has no exact value')`)
}
