/**
 * Writes the top of docs/performance.md from the tables below it: a chart of the brokers' rows that have a goal, and
 * three sentences.
 */
import { writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { type Bar, chartOf } from './chart.ts'
import { sectionsOf } from './report.ts'

/** The name, the flush policy, the ratio and the goal of a row. */
const ROW = /^\| (.+?) \| (.+?) \| .+? \| .+? \| ([\d.]+) \| at (least|most) ([\d.]+): (met|missed) \|/gm

export function writeSummary(page: string): void {
  const sections = sectionsOf(page).slice(1)
  const ofBrokers = sections.filter((section) => section.includes('| flush policy |'))
  const bars = Array.from(ofBrokers.join('\n').matchAll(ROW), barOf)
  if (bars.length === 0) return
  const picture = page.replace(/(\.md)?$/, '.svg')
  writeFileSync(picture, chartOf(bars))
  const byLead = bars.toSorted((a, b) => a.lead - b.lead)
  const [worst, best] = [byLead[0]!, byLead.at(-1)!]
  const top = [
    '# Performance: throughput, latency and memory',
    '',
    `![How many times better Ottla is than Apache Kafka. The tables below have the same numbers.](${basename(picture)})`,
    '',
    `Ottla is ahead of Apache Kafka in ${bars.filter(({ lead }) => lead > 1).length} of these ${bars.length} measurements, and meets its own goal in ${bars.filter(({ isMet }) => isMet).length}.`,
    `Its best result is "${best.label}", where it is ${best.lead.toFixed(1)} times as good.`,
    `Its worst result is "${worst.label}", where it is ${worst.lead.toFixed(2)} times as good.`,
  ]
  writeFileSync(page, `${[top.join('\n'), ...sections].join('\n\n')}\n`)
}

function barOf([, what, policy, ratio, direction, goal, verdict]: RegExpExecArray): Bar {
  const asLead = (text: string): number => (direction === 'least' ? Number(text) : 1 / Number(text))
  const name = what!.replace(/ \(.*\)$/, '')
  const label = policy!.includes('flush') ? `${name}, with flush` : name
  return { label, lead: asLead(ratio!), goal: asLead(goal!), isMet: verdict === 'met' }
}
