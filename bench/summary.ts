/** Writes docs/performance.md and its chart from the rows of one run. */
import { writeFileSync } from 'node:fs'
import { cpus, totalmem } from 'node:os'
import { basename } from 'node:path'
import { type Bar, chartOf } from './chart.ts'
import { digits, isOverloaded, median, type Row, ratioOf, spread } from './report.ts'

export function writeSummary(
  page: string,
  rows: readonly Row[],
  run: { readonly day: string; readonly minutes: number },
): void {
  const picture = page.replace(/(\.md)?$/, '.svg')
  const bars = rows.filter((row) => !isOverloaded(row) && !isUnclear(row)).map(barOf)
  writeFileSync(picture, chartOf(bars))
  const machine = `${cpus().length} processors and ${Math.round(totalmem() / 2 ** 30)} GiB`
  writeFileSync(
    page,
    `# Performance: throughput, latency and memory

![How many times better Ottla is than Apache Kafka. The table below has the same numbers.](${basename(picture)})

**These measurements use a single partition, and most of them disable Ottla's default flush.** With keyed records, many partitions and default settings, Ottla is currently slower than Apache Kafka.

Ottla is ahead of Apache Kafka 4.4.0 in ${bars.filter(({ lead }) => lead > 1).length} of these ${rows.length} measurements, and behind in ${bars.filter(({ lead }) => lead < 1).length}. All are from one run on ${run.day}, on one machine with ${machine}, which the servers share with the client.
Compare only the numbers in one row. We have not measured a larger machine, on which Apache Kafka can use more processors than [one broker of Ottla](design.md#4-speed).

| | Apache Kafka | Ottla | limit of the machine | Ottla is better by | runs |
| --- | --- | --- | --- | --- | --- |
${rows.map(lineOf).join('\n')}

- Each cell has the median, and the minimum and maximum in brackets. The factor is the median of the pairs. Below 1, Apache Kafka is better. If each server wins a pair, the row is unclear, and not in the chart.
- **The limit** is the same client with a broker that checks and stores nothing. If a server is near it or above it, the row mostly measures the client.
- The client is librdkafka with \`acks=all\` and one partition. The servers run in turn, each after a warm-up. Apache Kafka has its defaults and a heap of 1 GiB.
- Both leave flushes to the operating system, except in one row. That is the default of Apache Kafka. **By default, Ottla flushes before each response**, which costs latency.

## Repeat it

You need Linux, Java 17, Maven, a C compiler and \`librdkafka-dev\`. In a clone of the repository, this took ${run.minutes.toFixed(1)} minutes, and wrote this page:

\`\`\`
npm run bench -- --quick
\`\`\`

[More results](../bench/results.md) are about clients, Streams, TLS, transactions, tiered storage and many partitions, also those where Apache Kafka is better. [The notes](../bench/README.md) say what the profiles show.
`,
  )
}

function leadOf(row: Row): number {
  return row.better === 'more' ? ratioOf(row) : 1 / ratioOf(row)
}

/** Each server has won a pair, so the noise is as large as the difference. */
function isUnclear({ kafka, ottla }: Row): boolean {
  return new Set(ottla.map((value, at) => value > kafka[at]!)).size > 1
}

function lineOf(row: Row): string {
  const factor = isUnclear(row) ? 'unclear' : `${digits(leadOf(row))}×`
  const lead = isOverloaded(row) ? 'not counted: Kafka was overloaded' : factor
  const limit = row.limit === undefined ? '-' : digits(median(row.limit))
  return `| ${row.what} | ${spread(row.kafka)} | ${spread(row.ottla)} | ${limit} | ${lead} | ${row.ottla.length} |`
}

function barOf(row: Row): Bar {
  const [lead, goal] = [leadOf(row), (row.goal ?? 1) ** (row.better === 'more' ? 1 : -1)]
  return { label: row.what, lead, goal, isMet: lead >= goal }
}
