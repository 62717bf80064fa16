/** The tables about the console. */
import type { Delays } from './console-search.ts'
import { overallRise, type Rise, typicalRise } from './pairs.ts'

const MAX_RISE = 1.05

export const SEARCH_HEAD: readonly string[] = [
  "| broker | typical round: ms without a search, and rise | all writes: ms without a search, and rise | work of the broker's main thread, without and with a search | records/s of the search |",
  '| --- | --- | --- | --- | --- |',
]

export function searchRow(name: string, { pairs: measured, busy, speed }: Delays, hasGoal: boolean): string {
  const percent = (ratio: number): string => `${ratio < 1 ? '' : '+'}${((ratio - 1) * 100).toFixed(1)}`
  const cell = ({ plain, ratio, low, high }: Rise): string => {
    const result = high > MAX_RISE && low <= MAX_RISE ? 'not decided' : verdict(high <= MAX_RISE)
    return `${plain.toFixed(2)}, ${percent(ratio)} % (${percent(low)} to ${percent(high)})${hasGoal ? `: ${result}` : ''}`
  }
  const work = `${(busy.calm * 100).toFixed(0)} %, ${(busy.searching * 100).toFixed(0)} %`
  return `| ${name} | ${cell(typicalRise(measured))} | ${cell(overallRise(measured))} | ${work} | ${thousands(speed)} |`
}

export function verdict(isMet: boolean): string {
  return isMet ? 'met' : 'missed'
}

export function thousands(count: number): string {
  return (Math.round(count / 1000) * 1000).toLocaleString('en')
}
