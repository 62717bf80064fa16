// `npm run kafka-suite -- [NAME...] [OPTIONS]` runs Apache Kafka's integration tests. The README describes the options.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { filterMethods, loadCatalog, methodIds, select, type TestClass } from './catalog.ts'
import { EXPECTED_FAILURES } from './expected-failures.ts'
import { formatReport } from './report.ts'
import { type MethodResult, ResultStore } from './results.ts'
import { jobsOf, runTests } from './run.ts'
import { surprisesOf } from './verdict.ts'

const { values: options, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    results: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    shard: { type: 'string', default: '1/1' },
    minutes: { type: 'string' },
    control: { type: 'boolean', default: false },
    rerun: { type: 'boolean', default: false },
    report: { type: 'boolean', default: false },
  },
})

function positiveInteger(option: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${option} must be a positive integer, not ${text}`)
  return Number(text)
}

/** Deals the jobs out in turn, which spreads the methods of a slow class over all shards. */
function shardOf(classes: readonly TestClass[], shard: string): TestClass[] {
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.map(Number) ?? []
  if (index < 1 || index > count) throw new Error(`--shard must be INDEX/COUNT, such as 1/4, not ${shard}`)
  return jobsOf(classes).filter((_, position) => position % count === index - 1)
}

const server = options.control ? 'kafka' : 'ottla'
const expected = options.control ? [] : EXPECTED_FAILURES
const selected = shardOf(select(loadCatalog(), names), options.shard)
const resultsDir = join(options.results ?? mkdtempSync(join(tmpdir(), 'kafka-suite-results-')), server)
const store = new ResultStore(resultsDir)

function isPending(methodId: string): boolean {
  const result = store.get(methodId)
  return result === undefined || (options.rerun && surprisesOf(expected, result).length > 0)
}

function printProgress(result: MethodResult): void {
  const seconds = Math.round(result.tests.reduce((sum, { durationMs }) => sum + durationMs, 0) / 1000)
  const outcomes = [...new Set(result.tests.map(({ outcome }) => outcome))].join(', ')
  console.log(
    `${surprisesOf(expected, result).length > 0 ? 'UNEXPECTED' : 'ok'} ${result.id}: ${outcomes} (${seconds} s)`,
  )
}

if (!options.report) {
  console.log(`Results and the logs of failed tests are in ${resultsDir}.`)
  await runTests(filterMethods(selected, isPending), {
    server,
    store,
    concurrency: positiveInteger('jobs', options.jobs),
    deadlineMs:
      options.minutes === undefined ? Infinity : Date.now() + positiveInteger('minutes', options.minutes) * 60_000,
    onResult: printProgress,
  })
}
const results = selected.flatMap(methodIds).map((id) => store.get(id))
const surprises = results.flatMap((result) => (result === undefined ? [] : surprisesOf(expected, result)))
console.log([...surprises, '', formatReport(selected, store, expected)].join('\n'))
process.exitCode = surprises.length > 0 || results.includes(undefined) ? 1 : 0
