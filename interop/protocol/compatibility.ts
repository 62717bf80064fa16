// Writes docs/reference/compatibility.md from the results of `npm run interop -- protocol storage/directories`.
// The page does not depend on the time or the machine, so equal results give an equal page.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { apiInfo } from '@ottla/protocol'
import { rootDir } from '../harness/cache.ts'
import { clients } from '../harness/drivers/index.ts'
import { kafkaSuiteSection } from '../kafka-suite/compatibility-section.ts'
import { allowed } from './differential/allowed.ts'
import { kafkaJsFailed, kafkaJsPassed, kafkaJsTimingDependent, notYet, onPurpose } from './known-differences.ts'
import { type Cell, readResults } from './results.ts'
import { scenarios } from './scenarios/index.ts'

interface Differential {
  readonly other: string
  readonly missing: readonly number[]
  readonly versions: Record<string, Record<string, { readonly equal: number; readonly different: number }>>
}

const cells = [readResults('scenarios'), readResults('directories')].flat() as Cell[]
const differential = readResults('differential') as Differential
if (cells.length === 0 || differential.other !== 'ottla') {
  throw new Error('the results are not those of Ottla: run `npm run interop -- protocol storage/directories` first')
}

function shown(scenario: string, client: string): string {
  const cell = cells.find((one) => one.scenario === scenario && one.client === client)
  return cell === undefined ? '' : { pass: 'pass', fail: '**fails**', impossible: '-' }[cell.verdict]
}

function row(columns: readonly string[]): string {
  return `| ${columns.join(' | ')} |`
}

function matrix(): string[] {
  const columns = clients.filter((client) => client.raw !== true)
  const rows = scenarios.filter((scenario) => scenario.only === undefined)
  const lines = [row(['Test', ...columns.map((client) => client.name)]), row(['---', ...columns.map(() => '---')])]
  for (const { name } of rows) lines.push(row([name, ...columns.map((client) => shown(name, client.name))]))
  lines.push('')
  for (const { name, about } of rows) lines.push(`- \`${name}\`: ${about}.`)
  lines.push('', "`ottla-kafkajs` is Ottla's client in place of KafkaJS (`ottla/kafkajs`), with the same test code.")
  lines.push('', 'Tests that a client cannot run, marked `-`:', '')
  for (const client of columns) {
    for (const [name, reason] of Object.entries(client.cannot)) lines.push(`- ${name} with ${client.name}: ${reason}.`)
    const missing = ['none', 'gzip', 'snappy', 'lz4', 'zstd'].filter((codec) => !client.codecs.includes(codec))
    if (missing.length > 0) lines.push(`- codecs with ${client.name}: it has no ${missing.join(', ')}.`)
  }
  return lines
}

function single(): string[] {
  const lines = [row(['Test', 'Client', 'Result', 'What happens']), row(['---', '---', '---', '---'])]
  for (const { name, only, about, notOnKafka } of scenarios) {
    const what = notOnKafka === undefined ? about : `${about}. ${notOnKafka}`
    for (const client of only ?? []) lines.push(row([name, client, shown(name, client), what]))
  }
  for (const cell of cells.filter((one) => one.scenario === 'directories')) {
    lines.push(row(['directories', cell.client, shown('directories', cell.client), exchanged(cell.client)]))
  }
  return lines
}

/** Describes a test of data directories. */
function exchanged(cell: string): string {
  if (cell.includes(' > ')) {
    return 'the second server starts on the data directory of the first, reads everything and writes more; then the first does the same'
  }
  if (cell.startsWith('estate')) {
    return 'Ottla keeps the data that Apache Kafka has written, including delegation tokens, and Apache Kafka can still read it'
  }
  if (cell.startsWith('format')) {
    return 'kafka-storage formats a directory, at the newest and the oldest metadata version, and Ottla starts on it'
  }
  return 'both servers open segments from before Kafka 0.11, serve fetches from them and index them'
}

/** Prints 1, 2, 3, 4, 6 as `1-4, 6`. */
function ranges(numbers: readonly number[]): string {
  const parts: string[] = []
  for (let i = 0; i < numbers.length;) {
    let end = i
    while (numbers[end + 1] === (numbers[end] ?? 0) + 1) end++
    parts.push(end === i ? `${numbers[i]}` : `${numbers[i]}-${numbers[end]}`)
    i = end + 1
  }
  return parts.join(', ')
}

function apis(): string[] {
  const lines = [
    row(['API', 'Versions in Apache Kafka', 'Same responses', 'Responses compared']),
    row(['---', '---', '---', '---']),
  ]
  for (let key = 0; key < 100; key++) {
    const info = apiInfo(key)
    if (info === null || info.broker === null) continue
    const kafka = `${info.broker.min}-${info.broker.max}`
    const counts = Object.entries(differential.versions[info.name] ?? {})
    const yes = counts
      .filter(([, count]) => count.different === 0 && count.equal > 0)
      .map(([version]) => Number(version))
    const compared = counts.reduce((sum, [, count]) => sum + count.equal + count.different, 0)
    if (differential.missing.includes(key)) lines.push(row([info.name, kafka, 'not served', '']))
    else lines.push(row([info.name, kafka, yes.length === 0 ? '' : ranges(yes), compared === 0 ? '' : `${compared}`]))
  }
  return lines
}

const meant = allowed.map(({ request, reason }) => row([request, reason]))
const page = [
  '# Compatibility',
  '',
  'These clients and tools were tested with Ottla and with Apache Kafka 4.4.0. Both produced the same results, unless the test description',
  'explains the difference. `interop/protocol/compatibility.ts` generates this page from the results.',
  '',
  '## Clients and tools',
  '',
  ...matrix(),
  '',
  '## Additional tests',
  '',
  ...single(),
  '',
  ...kafkaSuiteSection(),
  "## KafkaJS's own tests",
  '',
  `\`interop/clients/kafkajs-suite.test.ts\` runs KafkaJS's tests of producers, consumers and admin with \`ottla/kafkajs\` in place of KafkaJS, on one node of Apache Kafka 3.9.2. ${kafkaJsPassed} pass, and ${kafkaJsFailed.reduce((sum, [count]) => sum + count, 0)} fail:`,
  '',
  row(['Failed', 'Reason']),
  row(['---', '---']),
  ...kafkaJsFailed.map(([count, reason]) => row([`${count}`, reason])),
  '',
  'These tests are not counted, because their result depends on timing:',
  '',
  ...Array.from(kafkaJsTimingDependent, ([title, reason]) => `- "${title}": ${reason}`),
  '',
  '## franz-go, Flink and Spark',
  '',
  'These programs run against Apache Kafka and against Ottla (`npm run interop -- clients/franz-go clients/flink-spark`).',
  '',
  '| Program | What it does |',
  '| --- | --- |',
  '| franz-go 1.22.6 | its own integration tests for transactions, classic groups, KIP-848 and share groups |',
  '| Flink 2.2.1 with its Kafka connector 5.0.0 | the exactly-once sink, in a job that fails twice and restarts from its checkpoints |',
  '| Spark 4.2.1 | the Kafka source with `read_committed`, over aborted transactions and compaction gaps |',
  '',
  '## API versions',
  '',
  'The same requests were sent to Ottla and to Apache Kafka. "Same responses" lists the versions for which every field of every response was equal.',
  '',
  ...apis(),
  '',
  '## Intentional differences',
  '',
  ...(meant.length === 0 ? ['Nowhere.'] : [row(['Request', 'Difference']), row(['---', '---']), ...meant]),
  '',
  ...onPurpose.map((line) => `- ${line}`),
  '',
  '## Unsupported features',
  '',
  ...notYet.map((line) => `- ${line}`),
  '',
]
writeFileSync(join(rootDir, 'docs', 'reference/compatibility.md'), page.join('\n'))
console.log('wrote docs/reference/compatibility.md')
