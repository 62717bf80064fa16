/** `npm run bench:large`: runs the large-cluster scenario on Ottla and Apache Kafka. See README.md for the options. */
import { mkdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { rootDir } from '../interop/harness/cache.ts'
import { type Phase, runScenario } from './large-cluster/scenario.ts'
import { SCRAPE_INTERVAL_MS } from './large-cluster/watched-cluster.ts'
import { digits, median, table, writeSection } from './report.ts'
import { programOf, programOfCheckout } from './servers.ts'

const STALL_TARGET_MS = 50
const text = { type: 'string' } as const
const { values } = parseArgs({ options: { partitions: text, systems: text, checkout: text, profile: text } })

const COLUMNS: Readonly<Record<string, (phase: Phase) => number | null>> = {
  Seconds: ({ seconds }) => seconds,
  'CPU per broker, % of a core': ({ cpuPercent }) => cpuPercent,
  'Memory, MiB': ({ megabytes }) => megabytes,
  'Median write, ms': ({ latenciesMs }) => (latenciesMs.length === 0 ? null : median(latenciesMs)),
  'Slowest write, ms': ({ latenciesMs }) => (latenciesMs.length === 0 ? null : Math.max(...latenciesMs)),
}

/** One phase on each system. */
function rowOf(phases: readonly Phase[]): string[] {
  const cells = Object.values(COLUMNS).map((read) =>
    phases
      .map(read)
      .map((value) => (value === null ? '-' : digits(value)))
      .join(' / '),
  )
  const stallsMs = phases.flatMap((phase) => phase.stallsMs)
  const longest = stallsMs.length === 0 ? '-' : Math.max(...stallsMs).toFixed(0)
  return [phases[0]!.name, ...cells, longest, String(stallsMs.filter((ms) => ms > STALL_TARGET_MS).length)]
}

if (values.profile !== undefined) mkdirSync(values.profile, { recursive: true })
const ottla = await programOfCheckout(resolve(values.checkout ?? rootDir))
const runs: Phase[][] = []
const problems: string[] = []
for (const kind of (values.systems ?? 'ottla,kafka').split(',')) {
  if (kind !== 'ottla' && kind !== 'kafka') throw new Error(`${kind} is not one of ottla, kafka`)
  const server = kind === 'ottla' ? ottla : programOf(kind)
  const run = await runScenario({
    server,
    ottla,
    partitions: Number(values.partitions ?? 10_000),
    idleMs: 2 * SCRAPE_INTERVAL_MS,
    profileDir: kind === 'ottla' ? values.profile : undefined,
    onPhase: (phase) => console.log([server.name, ...rowOf([phase])].join(' | ')),
  })
  runs.push(run.phases)
  problems.push(...run.problems.map((problem) => `- **${server.name} failed a check.** ${problem}`))
}

const header = ['Phase', ...Object.keys(COLUMNS), "Ottla's longest stall, ms", `Stalls over ${STALL_TARGET_MS} ms`]
const rows = runs[0]!.map((_, index) => rowOf(runs.map((phases) => phases[index]!)))
const results = [table(header, rows), problems.join('\n')].join('\n\n').trimEnd()
console.log(results)
if (problems.length > 0) process.exitCode = 1
if (Object.keys(values).length === 0) {
  writeSection(join(rootDir, 'bench', 'results.md'), '## A large cluster', [
    'Written by `npm run bench:large`; do not edit. Three nodes hold 10,000 partitions with three replicas each, 2,000 groups, one group of 500 members and 10,000 ACLs.',
    `Cells show Ottla / Apache Kafka 4.4.0, from one run in which all nodes and clients share ${availableParallelism()} cores. See [the method](README.md#the-large-cluster).`,
    '',
    results,
  ])
}
