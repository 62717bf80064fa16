/** Writes bench/results.md from the rows of one run. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { cpus, totalmem } from 'node:os'

export interface Row {
  readonly what: string
  readonly policy: string
  readonly better: 'more' | 'less'
  /** The target for the ratio of Ottla to Kafka: a minimum if more is better, else a maximum. null: no target. */
  readonly goal: number | null
  readonly kafka: readonly number[]
  readonly ottla: readonly number[]
}

/**
 * Writes the section about the broker. With `keepOthers`, rows of earlier runs stay if `rows` does not replace them.
 */
export function performancePage(file: string, rows: readonly Row[], keepOthers: boolean): void {
  const before = sectionsOf(file).find((section) => section.startsWith(`${BROKER}\n`)) ?? ''
  const table = new Map(keepOthers ? rowsOf(before) : [])
  for (const row of rows) table.set(keyOf(rowText(row)), rowText(row))
  writeSection(file, BROKER, [
    'Written by `npm run bench:features`; do not edit. Apache Kafka 4.4.0 (1 GiB heap, its own defaults) and Ottla in alternation on one',
    `machine (${cpus().length} processors, ${Math.round(totalmem() / 2 ** 30)} GiB), both used by the same client. Median of the runs, with minimum and maximum in`,
    'brackets. The ratio is Ottla to Kafka, the median of the pairs. Compare the ratios: the other numbers depend on the machine.',
    'Rows can be from different days, so do not compare the numbers of two rows. `npm run bench:features -- --only NAME` reruns a subset.',
    '',
    ...TABLE_HEAD,
    ...table.values(),
  ])
}

const TABLE_HEAD = [
  '| | Flush policy | Apache Kafka | Ottla | Ratio | Goal | Runs |',
  '| --- | --- | --- | --- | --- | --- | --- |',
]

/** Writes a section with the same columns as the one about the broker, for rows that need an explanation. */
export function writeRows(file: string, heading: string, text: readonly string[], rows: readonly Row[]): void {
  const origin = `Written by \`npm run bench:features\`; do not edit. The servers and columns are described under "Broker".`
  writeSection(file, heading, [origin, ...text, '', ...TABLE_HEAD, ...rows.map(rowText)])
}

const BROKER = '## Broker'

/** The title of the page, and then each section with its heading. */
export function sectionsOf(file: string): string[] {
  const page = existsSync(file) ? readFileSync(file, 'utf8') : '# More results'
  return page.trimEnd().split(/\n+(?=## )/)
}

/** Replaces one section of the page and keeps the others. */
export function writeSection(file: string, heading: string, lines: readonly string[]): void {
  const sections = sectionsOf(file)
  const at = sections.findIndex((section) => section.startsWith(`${heading}\n`))
  sections.splice(at < 0 ? sections.length : at, 1, [heading, '', ...lines].join('\n'))
  writeFileSync(file, `${sections.join('\n\n')}\n`)
}

function rowsOf(page: string): [key: string, text: string][] {
  const lines = page.split('\n').filter((line) => /^\| [^-|]/.test(line))
  return lines.map((line) => [keyOf(line), line])
}

/** The first two cells: what was measured, and the flush policy. */
function keyOf(row: string): string {
  return row.split('|', 3).join('|')
}

/** Ottla to Kafka: the median of the pairs. */
function ratioOf({ ottla, kafka }: Row): number {
  return median(ottla.map((value, index) => value / kafka[index]!))
}

export function rowText(row: Row): string {
  const ratio = ratioOf(row)
  return `| ${row.what} | ${row.policy} | ${spread(row.kafka)} | ${spread(row.ottla)} | ${ratioText(ratio)} | ${goalText(row, ratio)} | ${row.ottla.length} |`
}

function goalText(row: Row, ratio: number): string {
  const { goal, better } = row
  if (goal === null) return '-'
  const met = better === 'more' ? ratio >= goal : ratio <= goal
  return `${better === 'more' ? 'at least' : 'at most'} ${digits(goal)}: ${met ? 'met' : 'missed'}`
}

export function spread(values: readonly number[]): string {
  return `${digits(median(values))} [${digits(Math.min(...values))}..${digits(Math.max(...values))}]`
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = sorted.length >> 1
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
}

export function digits(value: number): string {
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2)
}

export function ratioText(ratio: number): string {
  return ratio < 0.1 ? ratio.toPrecision(2) : digits(ratio)
}

/** A whole number with thousands separators. */
export function grouped(value: number): string {
  return Math.round(value).toLocaleString('en')
}

/** A replacer for `JSON.stringify` that keeps four significant digits of fractional numbers. */
export function rounded(_key: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(4)) : value
}

export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  return [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}
