// Runs the scenarios with all clients, first against Apache Kafka and then against Ottla.
//
//   node interop/protocol/scenarios.test.ts [--target kafka|ottla|both] [--client NAME]... [--scenario NAME]... [--mode dev|start]
//                       [--parallel N]
//
// Writes results/latest.json and prints a table. The last line is `N passed, N failed`. Exits with 1 if a test failed.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual, parseArgs } from 'node:util'
import { interopDir } from '../harness/cache.ts'
import type { Driver } from '../harness/drivers/driver.ts'
import { type Client, clients, helper } from '../harness/drivers/index.ts'
import { freshKafka } from '../harness/targets/kafka.ts'
import { freshDev, freshStart } from '../harness/targets/ottla.ts'
import type { Target, TargetName } from '../harness/targets/target.ts'
import { compaction } from '../storage/directories/compaction.ts'
import { estate } from '../storage/directories/estate.ts'
import { formatted } from '../storage/directories/formatted.ts'
import { exchange, exchanges } from '../storage/directories/handover.ts'
import { oldSegments } from '../storage/directories/old-segments.ts'
import { scenarios } from './scenarios/index.ts'
import type { Scenario, Stage } from './scenarios/scenario.ts'

/** One test: a scenario with a client and a server. */
interface Cell {
  readonly scenario: string
  readonly client: string
  readonly target: TargetName
  readonly verdict: 'pass' | 'fail' | 'impossible'
  /** The reason for a failure, or why the client cannot run the scenario. */
  readonly why: string
  readonly ms: number
  /** The data that the scenario returned. It must be equal for both servers. */
  readonly seen: unknown
}

/** A limit for a test that hangs: ten times the duration of the slowest test. */
const CELL_LIMIT_MS = 180_000

const { values: options } = parseArgs({
  options: {
    target: { type: 'string', default: 'both' },
    client: { type: 'string', multiple: true, default: [] },
    scenario: { type: 'string', multiple: true, default: [] },
    mode: { type: 'string', default: 'dev' },
    parallel: { type: 'string', default: '4' },
  },
})

const chosenClients = clients.filter(({ name }) => options.client.length === 0 || options.client.includes(name))
const chosen = scenarios.filter(({ name }) => options.scenario.length === 0 || options.scenario.includes(name))
const onlyDirectories = options.scenario.length === 1 && options.scenario[0] === 'directories'
if (chosenClients.length === 0 || (chosen.length === 0 && !onlyDirectories)) {
  console.error(`no such cell; clients: ${clients.map((one) => one.name).join(' ')}`)
  console.error(`scenarios: ${scenarios.map((one) => one.name).join(' ')} directories`)
  process.exit(2)
}

/** The scenarios that this client runs. Some scenarios are for one client only, and the raw client runs only those. */
function cellsOf(client: Client): Scenario[] {
  return chosen.filter(({ only }) => (only === undefined ? client.raw !== true : only.includes(client.name)))
}

/** The processes of one client for one server. They start when they are needed and are used for all scenarios. */
class Bench {
  readonly #target: Target
  readonly #client: Client
  #driver: Driver | null = null
  #helper: Driver | null = null
  #others: Driver[] = []

  constructor(target: Target, client: Client) {
    this.#target = target
    this.#client = client
  }

  stage(scenario: Scenario): Stage {
    const target = this.#target
    const client = this.#client
    this.#driver ??= client.start(target.bootstrap)
    if (!client.admin || !client.setsTimestamps) this.#helper ??= helper.start(target.bootstrap)
    const prefix = `${scenario.name}.${client.name}`.replaceAll('.', '-')
    return {
      target,
      client,
      driver: this.#driver,
      admin: client.admin ? this.#driver : (this.#helper ?? this.#driver),
      helper: this.#helper ?? this.#driver,
      another: () => {
        const other = client.start(target.bootstrap)
        this.#others.push(other)
        return other
      },
      name: (part) => `${prefix}-${part}`,
    }
  }

  /** After a failure the processes may be in any state, so the next scenario gets new ones. */
  async reset(): Promise<void> {
    const all = [this.#driver, this.#helper, ...this.#others].filter((one) => one !== null)
    this.#driver = null
    this.#helper = null
    this.#others = []
    await Promise.all(all.map(async (driver) => await driver.kill()))
  }
}

async function runCell(scenario: Scenario, client: Client, bench: Bench, target: Target): Promise<Cell> {
  const base = { scenario: scenario.name, client: client.name, target: target.name }
  const reason = client.cannot[scenario.name] ?? (target.name === 'kafka' ? scenario.notOnKafka : undefined)
  if (reason !== undefined) return { ...base, verdict: 'impossible', why: reason, ms: 0, seen: null }
  const begin = Date.now()
  let timer: NodeJS.Timeout | undefined
  const guard = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`not done in ${CELL_LIMIT_MS} ms`)), CELL_LIMIT_MS)
  })
  try {
    const seen = await Promise.race([scenario.run(bench.stage(scenario)), guard])
    console.log(`${target.name} ${scenario.name} ${client.name}: pass, ${Date.now() - begin} ms`)
    return { ...base, verdict: 'pass', why: '', ms: Date.now() - begin, seen: seen ?? null }
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    console.log(
      `${target.name} ${scenario.name} ${client.name}: FAIL, ${Date.now() - begin} ms\n    ${why.slice(0, 1500)}`,
    )
    await bench.reset()
    return { ...base, verdict: 'fail', why, ms: Date.now() - begin, seen: null }
  } finally {
    clearTimeout(timer)
  }
}

async function freshTarget(name: TargetName): Promise<Target> {
  if (name === 'kafka') return await freshKafka('4.4.0')
  return options.mode === 'start' ? await freshStart() : await freshDev()
}

/**
 * Runs all chosen tests for one server: first all clients in parallel, then the scenarios that need the server for themselves.
 */
async function runTarget(name: TargetName): Promise<Cell[]> {
  let target: Target
  try {
    target = await freshTarget(name)
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    return [{ scenario: 'start', client: '', target: name, verdict: 'fail', why, ms: 0, seen: null }]
  }
  const cells: Cell[] = []
  const benches = new Map(chosenClients.map((client) => [client, new Bench(target, client)]))
  try {
    const queue = [...benches]
    const worker = async (): Promise<void> => {
      for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
        const [client, bench] = next
        for (const scenario of cellsOf(client)) {
          if (scenario.exclusive !== true) cells.push(await runCell(scenario, client, bench, target))
        }
        if (cellsOf(client).every((scenario) => scenario.exclusive !== true)) await bench.reset()
      }
    }
    await Promise.all(Array.from({ length: Number(options.parallel) }, worker))
    for (const [client, bench] of benches) {
      for (const scenario of cellsOf(client)) {
        if (scenario.exclusive === true) cells.push(await runCell(scenario, client, bench, target))
      }
      await bench.reset()
    }
  } finally {
    await Promise.all([...benches.values()].map(async (bench) => await bench.reset()))
    await target.stop()
  }
  rmSync(target.dir, { recursive: true, force: true })
  return cells
}

/** Marks a test as failed if its data is different with Ottla and with Apache Kafka. */
function compared(cells: readonly Cell[]): Cell[] {
  return cells.map((cell) => {
    if (cell.target !== 'ottla' || cell.verdict !== 'pass') return cell
    const control = cells.find(
      (one) => one.target === 'kafka' && one.scenario === cell.scenario && one.client === cell.client,
    )
    if (control === undefined || control.verdict !== 'pass' || isDeepStrictEqual(control.seen, cell.seen)) return cell
    const why = `the result is not the same as with Apache Kafka: ${JSON.stringify(cell.seen)} instead of ${JSON.stringify(control.seen)}`
    return { ...cell, verdict: 'fail', why }
  })
}

function printMatrix(target: TargetName, cells: readonly Cell[]): void {
  const width = Math.max(...chosenClients.map((client) => client.name.length)) + 2
  const first = Math.max(...chosen.map((scenario) => scenario.name.length), target.length) + 2
  console.log(`\n${target.padEnd(first)}${chosenClients.map((client) => client.name.padEnd(width)).join('')}`)
  if (onlyDirectories) return
  const rows = chosen.filter((scenario) => chosenClients.some((client) => cellsOf(client).includes(scenario)))
  for (const scenario of rows) {
    const row = chosenClients.map((client) => {
      const cell = cells.find(
        (one) => one.target === target && one.scenario === scenario.name && one.client === client.name,
      )
      const shown = { pass: 'pass', fail: 'FAIL', impossible: '-' }
      return (cell === undefined ? '' : shown[cell.verdict]).padEnd(width)
    })
    console.log(`${scenario.name.padEnd(first)}${row.join('')}`)
  }
}

/** Runs the tests of data directories and of old segments for the chosen servers. */
async function runExchanges(): Promise<Cell[]> {
  if (options.scenario.length > 0 && !options.scenario.includes('directories')) return []
  if (options.client.length > 0) return []
  const works = exchanges.map((one) => ({
    client: `${one.writer} > ${one.reader}`,
    target: (one.writer === 'ottla' || one.reader === 'ottla' ? 'ottla' : 'kafka') as TargetName,
    run: async () => await exchange(one),
  }))
  works.push({ client: 'estate of kafka-4.4.0', target: 'ottla', run: async () => await estate() })
  works.push({ client: 'format of kafka-4.4.0', target: 'ottla', run: async () => await formatted() })
  works.push({ client: 'magic 0 and 1', target: 'ottla', run: async () => await oldSegments() })
  for (const [first, second] of [
    ['ottla', 'kafka-4.4.0'],
    ['kafka-4.4.0', 'ottla'],
  ] as const) {
    const run = async (): Promise<void> => await compaction(first, second)
    works.push({ client: `compaction ${first} > ${second}`, target: 'ottla', run })
  }
  const found: Cell[] = []
  for (const { client, target, run } of works) {
    if (!targets.includes(target)) continue
    const begin = Date.now()
    const base = { scenario: 'directories', client, target, seen: null }
    try {
      await run()
      found.push({ ...base, verdict: 'pass', why: '', ms: Date.now() - begin })
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error)
      found.push({ ...base, verdict: 'fail', why, ms: Date.now() - begin })
    }
    const last = found.at(-1)
    console.log(`${target} directories ${last?.client}: ${last?.verdict}, ${last?.ms} ms`)
  }
  return found
}

const targets: TargetName[] = options.target === 'both' ? ['kafka', 'ottla'] : [options.target as TargetName]
let cells: Cell[] = []
if (!onlyDirectories) for (const target of targets) cells.push(...(await runTarget(target)))
cells.push(...(await runExchanges()))
cells = compared(cells)
mkdirSync(join(interopDir, 'results'), { recursive: true })
writeFileSync(join(interopDir, 'results', 'latest.json'), `${JSON.stringify(cells, null, 1)}\n`)
for (const target of targets) printMatrix(target, cells)
for (const cell of cells.filter((one) => one.scenario === 'directories')) {
  console.log(`directories  ${cell.client.padEnd(28)}${cell.verdict === 'pass' ? 'pass' : 'FAIL'}`)
}
for (const cell of cells) {
  if (cell.verdict === 'fail')
    console.log(`\n${cell.target} ${cell.scenario} ${cell.client}: ${cell.why.slice(0, 2000)}`)
}
const failed = cells.filter((cell) => cell.verdict === 'fail').length
const passed = cells.filter((cell) => cell.verdict === 'pass').length
console.log(`\n${passed} passed, ${failed} failed`)
process.exit(failed === 0 ? 0 : 1)
