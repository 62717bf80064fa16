// Runs the scenarios with all clients, first against Apache Kafka and then against Ottla.
// The data that a scenario returns must be equal with both servers.

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Driver } from '../harness/drivers/driver.ts'
import { type Client, clients, helper } from '../harness/drivers/index.ts'
import { freshKafka } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import type { Target, TargetName } from '../harness/targets/target.ts'
import { type Cell, writeResults } from './results.ts'
import { scenarios } from './scenarios/index.ts'
import type { Scenario, Stage } from './scenarios/scenario.ts'

/** A limit for a test that hangs: ten times the duration of the slowest test. */
const CELL_LIMIT_MS = 180_000

/** The scenarios that this client runs. Some scenarios are for one client only, and the raw client runs only those. */
function cellsOf(client: Client): Scenario[] {
  return scenarios.filter(({ only }) => (only === undefined ? client.raw !== true : only.includes(client.name)))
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

const ofKafka = new Map<string, unknown>()
const cells: Cell[] = []
afterAll(() => writeResults('scenarios', cells))

function testScenario(server: TargetName, client: Client, scenario: Scenario, bench: () => Bench): void {
  test(scenario.name, { concurrent: false, timeout: CELL_LIMIT_MS }, async ({ skip, onTestFailed }) => {
    const cell: Cell = { scenario: scenario.name, client: client.name, verdict: 'impossible' }
    if (server === 'ottla') cells.push(cell)
    const reason = client.cannot[scenario.name] ?? (server === 'kafka' ? scenario.notOnKafka : undefined)
    if (reason !== undefined) skip(reason)
    cell.verdict = 'fail'
    onTestFailed(() => bench().reset())
    const seen = await scenario.run(bench().stage(scenario))
    const key = `${client.name} ${scenario.name}`
    if (server === 'kafka') ofKafka.set(key, seen)
    else if (ofKafka.has(key)) expect(seen, 'the same result as with Apache Kafka').toStrictEqual(ofKafka.get(key))
    cell.verdict = 'pass'
  })
}

for (const server of ['kafka', 'ottla'] as const) {
  describe(server, () => {
    let target: Target | undefined
    beforeAll(async () => {
      target = await (server === 'kafka' ? freshKafka('4.4.0') : freshDev())
    })
    afterAll(() => target?.stop())
    // First all clients side by side, then the scenarios that need the server for themselves.
    for (const isExclusive of [false, true]) {
      for (const client of clients) {
        const own = cellsOf(client).filter(({ exclusive = false }) => exclusive === isExclusive)
        if (own.length === 0) continue
        describe(client.name, { concurrent: !isExclusive }, () => {
          let bench: Bench | undefined
          afterAll(() => bench?.reset())
          for (const scenario of own) {
            testScenario(server, client, scenario, () => (bench ??= new Bench(target!, client)))
          }
        })
      }
    }
  })
}
