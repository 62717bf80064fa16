// Runs in the browser, for each key of the results.
import type { Row } from '../live-page/page.ts'
import type { BoughtTogether } from './recommendations.ts'

const RECOMMENDED = 2

/** The products that people buy most often together with this one. */
export function recommended(counts: BoughtTogether): string[] {
  const byCount = Object.entries(counts).sort(([, one], [, other]) => other - one)
  return byCount.slice(0, RECOMMENDED).map(([product]) => product)
}

export function rowOf(name: string, counts: BoughtTogether): Row {
  return {
    name,
    size: Object.values(counts).reduce((sum, count) => sum + count, 0),
    text: `with ${recommended(counts).join(' and ')}`,
  }
}
