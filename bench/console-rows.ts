/** The tables about the console. */
import { RECORDS } from './console-node.ts'
import type { Delays } from './console-search.ts'
import { type Rise, typicalRise } from './pairs.ts'
import { median } from './report.ts'

const MAX_RISE = 1.05

export const SEARCH_HEAD: readonly string[] = [
  '| broker | p99 in the rests, ms | whole search, compared with its rests | the same, compared with a time without a search | first second, compared with the rests | records/s of the search |',
  '| --- | --- | --- | --- | --- | --- |',
]

export function searchRow(name: string, searches: readonly Delays[]): string {
  const riseOf = (changed: 'all' | 'firstSecond', plain: 'resting' | 'calm'): Rise =>
    typicalRise(searches.map((one) => ({ changed: one[changed], plain: one[plain] })))
  const rises = [riseOf('all', 'resting'), riseOf('all', 'calm'), riseOf('firstSecond', 'resting')]
  const cells = rises.map((rise) => {
    const result = rise.high > MAX_RISE && rise.low <= MAX_RISE ? 'not decided' : verdict(rise.high <= MAX_RISE)
    return `${inPercent(rise)}: ${result}`
  })
  const speed = (RECORDS / median(searches.map(({ ms }) => ms))) * 1000
  return `| ${name} | ${rises[0]!.plain.toFixed(2)} | ${cells.join(' | ')} | ${thousands(speed)} |`
}

export function inPercent({ ratio, low, high }: Rise): string {
  const percent = (one: number): string => `${one < 1 ? '' : '+'}${((one - 1) * 100).toFixed(1)}`
  return `${percent(ratio)} % (${percent(low)} to ${percent(high)})`
}

export function verdict(isMet: boolean): string {
  return isMet ? 'met' : 'missed'
}

export function thousands(count: number): string {
  return (Math.round(count / 100) * 100).toLocaleString('en')
}
