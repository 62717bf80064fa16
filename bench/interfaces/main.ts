/** `npm run bench:interfaces`: times what users call, beside a peer, and prints the worst ratio first. Linux only. */
import { mkdtempSync, rmSync } from 'node:fs'
import { cpus, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { Kafka } from '@ottla/client'
import { rootDir } from '../../interop/harness/cache.ts'
import { install } from '../../interop/harness/install.ts'
import { startChild, stopChild, until } from '../../interop/harness/process.ts'
import { digits, grouped, median, ratioText, table, writeSection } from '../report.ts'
import { commandOfCheckout } from '../servers.ts'
import { type Banner, type Case, type Cluster, type Platform, Stage, type Timing } from './case.ts'
import { COMMAND_LINE_CASES } from './command-line.ts'
import { generateInput } from './orders.ts'
import { SERVICE_CASES } from './services.ts'
import { SQL_CASES } from './sql.ts'

const CASES: readonly Case[] = [...COMMAND_LINE_CASES, ...SQL_CASES, ...SERVICE_CASES]
const SERVICES = ['kafka', 'http', 'registry', 'gateway', 'connect', 'sql']

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    sizes: { type: 'string' },
    pairs: { type: 'string', default: '3' },
    checkout: { type: 'string' },
  },
})
const sizes = options.sizes?.split(',').map(Number) ?? [1000, 100_000, 1_000_000]
const cases = CASES.filter(({ name }) => new RegExp(options.only ?? '', 'i').test(name))

interface Result {
  readonly ottla: number
  readonly theirs: number
  readonly ratio: number
  readonly megabytes: number | undefined
}

async function measure(one: Case, stage: Stage): Promise<Result> {
  const runs: Record<'ottla' | 'theirs', Timing[]> = { ottla: [], theirs: [] }
  for (let pair = 0; pair < Number(options.pairs); pair++) {
    for (const side of pair % 2 === 0 ? (['theirs', 'ottla'] as const) : (['ottla', 'theirs'] as const)) {
      runs[side].push(await one[side](stage))
    }
  }
  const megabytes = runs.ottla.flatMap((run) => run.megabytes ?? [])
  return {
    ottla: median(runs.ottla.map(({ seconds }) => seconds)),
    theirs: median(runs.theirs.map(({ seconds }) => seconds)),
    ratio: median(runs.ottla.map(({ seconds }, pair) => seconds / runs.theirs[pair]!.seconds)),
    megabytes: megabytes.length === 0 ? undefined : median(megabytes),
  }
}

async function measureAll(platform: Platform): Promise<Map<Case, Result[]>> {
  const results = new Map(cases.map((one) => [one, [] as Result[]]))
  for (const size of sizes) {
    const stage = new Stage(platform, generateInput(platform.dir, size))
    await stage.fill()
    for (const one of cases.filter(({ maxRecords = Infinity }) => size <= maxRecords)) {
      // The first call starts the services that it needs, and fills the cache of compiled code.
      if (size === sizes[0]) await one.ottla(stage)
      const result = await measure(one, stage)
      results.get(one)!.push(result)
      console.error(`${one.name}, ${grouped(size)} records: ${cellOf(result)}`)
    }
  }
  return results
}

function cellOf({ ratio, ottla, theirs }: Result): string {
  return `**${ratioText(ratio)}** (${digits(ottla)} / ${digits(theirs)})`
}

function report(results: ReadonlyMap<Case, readonly Result[]>): string {
  const rows = [...results]
    .filter(([, bySize]) => bySize.length > 0)
    .sort(([, a], [, b]) => b.at(-1)!.ratio - a.at(-1)!.ratio)
    .map(([{ name, peer, goal }, bySize]) => [
      name,
      peer,
      ...sizes.map((_, index) => (bySize[index] === undefined ? 'beyond its limit' : cellOf(bySize[index]))),
      goal === undefined ? '-' : `${goal}: ${bySize.at(-1)!.ratio <= goal ? 'met' : 'missed'}`,
      bySize.map(({ megabytes }) => (megabytes === undefined ? '-' : digits(megabytes))).join(', '),
    ])
  return table(['Work', 'Peer', ...sizes.map((size) => `${grouped(size)} records`), 'Goal', 'Memory, MiB'], rows)
}

install(['kcat', 'duckdb', 'time'])
const dir = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const command = [process.execPath, await commandOfCheckout(resolve(options.checkout ?? rootDir))]
// The installed command caches its compiled code too.
const cache = { NODE_COMPILE_CACHE: join(dir, 'code') }

async function startCluster(): Promise<Cluster> {
  const data = mkdtempSync(join(dir, 'data-'))
  const ports = SERVICES.flatMap((service) => [`--${service}-port`, '0'])
  const dev = startChild(command[0]!, [command[1]!, 'dev', '--json', '--data', data, ...ports], cache, dir)
  const line = await until(
    'ottla dev',
    60_000,
    () => /^\{.*\}$/m.exec(dev.output())?.[0],
    () => dev.output(),
  )
  return {
    banner: JSON.parse(line) as Banner,
    async [Symbol.asyncDispose]() {
      await stopChild(dev)
      rmSync(data, { recursive: true })
    },
  }
}

try {
  await using cluster = await startCluster()
  const { banner } = cluster
  await using kafka = new Kafka({ brokers: [banner.kafka], logger: 'error' })
  const addresses = { OTTLA_BROKERS: banner.kafka, OTTLA_REGISTRY: banner.registry, OTTLA_SQL: banner.sql }
  const text = report(await measureAll({ dir, banner, kafka, command, env: { ...cache, ...addresses }, startCluster }))
  console.log(text)
  if ([options.only, options.sizes, options.checkout].every((option) => option === undefined)) {
    writeSection(join(rootDir, 'bench', 'results.md'), '## Interfaces', [
      `Written by \`npm run bench:interfaces\`; do not edit. Each cell is Ottla's wall time relative to its peer's, and both in seconds: ${options.pairs === '1' ? 'one run each' : `medians of ${options.pairs} alternating runs`}, including the start of each process.`,
      `The records are new JSON orders of about 140 bytes, in six partitions of \`ottla dev\` on the same ${cpus().length} cores, and every result is checked. The goal applies to the largest input. Memory is the peak of Ottla's command at each size.`,
      '',
      text,
    ])
  }
} finally {
  rmSync(dir, { recursive: true, force: true })
}
