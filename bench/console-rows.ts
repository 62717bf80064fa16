/** The tables about the console. */
import { RECORDS } from './console-node.ts'
import type { Delays } from './console-search.ts'
import { type Rise, typicalRise } from './pairs.ts'
import { median } from './report.ts'

const MAX_RISE = 1.05

export const SEARCH_HEAD: readonly string[] = [
  '| broker | p99 without a search, ms | whole search, compared with the other broker | whole search, compared with its rests | first second, compared with the other broker | records/s of the search |',
  '| --- | --- | --- | --- | --- | --- |',
]

export function searchRow(name: string, searches: readonly Delays[]): string {
  const rises = [
    searches.map(({ whole }) => whole),
    searches.map(({ whole, resting }) => ({ changed: whole.changed, plain: resting })),
    searches.map(({ firstSecond }) => firstSecond),
  ].map(typicalRise)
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
