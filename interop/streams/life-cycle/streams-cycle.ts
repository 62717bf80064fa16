// The life cycle of a generated Streams application. It follows the advice in every refusal, as a user would.
import type { KafkaStreamsOptions } from '@ottla/streams'
import { sleep, until } from '../../harness/process.ts'
import type { Cycle } from './cycle.ts'
import { Instance } from './instance.ts'
import {
  expectedResults,
  generateChange,
  generateProgram,
  keyPrefix,
  OUTPUTS,
  type Program,
  topologyOf,
} from './program.ts'
import { differences, pick } from './shop.ts'

/** How long an instance of a new version gets before an old one stops, as with a readiness probe. */
const READINESS_MS = 2500
const LIMIT_MS = 60_000
/** With the defaults, which a third of the applications keep, each crash costs a minute. */
const FAILOVER_MS = 12_000

class Refusal extends Error {}

export class StreamsCycle {
  readonly #cycle: Cycle
  readonly #options: Omit<KafkaStreamsOptions, 'kafka'>
  #program: Program
  #instances: Instance[] = []

  constructor(cycle: Cycle) {
    const { random, shop } = cycle
    this.#cycle = cycle
    this.#program = generateProgram(random)
    const applicationId = `${shop.prefix}.app`
    const quick = { applicationId, transactionTimeoutMs: FAILOVER_MS }
    this.#options = pick(random, [{ applicationId }, quick, { ...quick, sessionTimeoutMs: FAILOVER_MS }])
  }

  async run(steps: number): Promise<void> {
    const cycle = this.#cycle
    const { shop, random, site } = cycle
    cycle.note('Streams', `${await shop.open()} ${JSON.stringify([this.#options, this.#program])}`)
    const { topics, configs } = site.kafka.admin()
    await topics.create(OUTPUTS.map((name) => ({ name: shop.topic(name).name, partitions: 1 })))
    if (this.#options.transactionTimeoutMs !== undefined) {
      const set = { 'streams.session.timeout.ms': String(FAILOVER_MS) }
      await configs.change({ type: 'group', name: this.#options.applicationId }, { set })
    }
    const actions = [
      ...Array.from({ length: 4 }, () => () => this.#deploy()),
      ...Array.from({ length: 2 }, () => () => cycle.addPartitions((input) => this.#survivesGrowthOf(input))),
      () => this.#scale(),
      () => this.#crash(),
      () => this.#replay(),
      () => this.#rewindGroup(),
      () => this.#rebuild(),
    ]
    try {
      await shop.sell()
      this.#instances.push(this.#start())
      await this.#settle()
      for (let step = 0; step < steps; step++) {
        // Each step meets records in flight.
        await shop.sell()
        await pick(random, actions)()
        await shop.sell()
        await this.#settle()
      }
      await this.#stopAll()
    } catch (error) {
      if (error instanceof Refusal) return cycle.note('refused for good', error.message)
      cycle.history.push(...this.#instances.flatMap(({ warnings }) => warnings.slice(-4)))
      throw error
    } finally {
      for (const instance of this.#instances) instance.kill()
    }
  }

  #start(): Instance {
    return new Instance(this.#cycle.site.brokers, topologyOf(this.#program, this.#cycle.shop), this.#options)
  }

  async #stopAll(): Promise<void> {
    await Promise.all(this.#instances.map((instance) => instance.stop()))
    this.#instances = []
  }

  #survivesGrowthOf(input: string): boolean {
    return this.#program.every(({ groupBy, hasRefunds }) =>
      input === 'customers' ? groupBy !== 'region' : groupBy !== 'customer' || (input === 'refunds' && !hasRefunds),
    )
  }

  /** Throws if an instance has failed. Keyed state cannot be computed from inputs that place a key differently. */
  #checkInstances(): void {
    const error = this.#instances.find((instance) => instance.error !== null)?.error
    if (error == null) return
    const usesInputKeys = this.#program.some(({ groupBy }) => groupBy === 'customer' || groupBy === 'region')
    if (usesInputKeys && error.message.includes('repartition()')) throw new Refusal(error.message)
    throw error
  }

  async #settle(): Promise<void> {
    const { shop } = this.#cycle
    await this.#cycle.settle(
      async () => [this.#options.applicationId],
      async () => {
        this.#checkInstances()
        for (const branch of this.#program) {
          const found = new Map<string, number>()
          for (const { key, value } of await shop.read(shop.topic(OUTPUTS[branch.id]!).name)) {
            if (String(key).startsWith(keyPrefix(branch))) found.set(String(key), Number(value))
          }
          const problem = differences(expectedResults(branch, shop.sales), found)
          if (problem !== '') return `in branch ${branch.id}, ${problem}`
        }
        return ''
      },
    )
  }

  async #deploy(): Promise<void> {
    const cycle = this.#cycle
    const { name, program, isCompatible } = generateChange(cycle.random, this.#program)
    const isRolling = cycle.random.below(3) > 0
    const count = this.#instances.length
    cycle.note(isRolling ? 'rolling deployment' : 'deployment', `${name} ${JSON.stringify(program)}`)
    this.#program = program
    if (!isRolling) await this.#stopAll()
    const old = [...this.#instances]
    for (let left = count; left > 0; left--) {
      const next = this.#start()
      this.#instances.push(next)
      await sleep(READINESS_MS)
      const replaced = old.pop()
      await replaced?.stop()
      this.#instances = this.#instances.filter((instance) => instance !== replaced)
    }
    try {
      await this.#settle()
    } catch (error) {
      if (isCompatible || !(error as Error).message.includes('ottla streams rebuild')) throw error
      cycle.note('deployment: refused')
      await this.#stopAll()
      await this.#rebuild()
      this.#instances.push(this.#start())
    }
  }

  async #scale(): Promise<void> {
    const isUp = this.#instances.length < 2
    this.#cycle.note(isUp ? 'scale up' : 'scale down')
    if (isUp) this.#instances.push(this.#start())
    else await this.#instances.shift()!.stop()
  }

  async #crash(): Promise<void> {
    this.#cycle.note('crash')
    await sleep(this.#cycle.random.below(200))
    this.#instances.shift()!.kill()
    this.#instances.push(this.#start())
  }

  async #whileStopped(work: () => Promise<void>): Promise<void> {
    const { groups } = this.#cycle.site.kafka.admin()
    await this.#stopAll()
    await until('the group is empty', LIMIT_MS, async () => {
      const [group] = await groups.describe(this.#options.applicationId)
      return group!.members.length === 0 || undefined
    })
    await work()
    this.#instances.push(this.#start())
  }

  /** Replays all sales, but from a time after the customers were written. */
  async #replay(): Promise<void> {
    const cycle = this.#cycle
    cycle.note('replay')
    const to = `@${new Date(cycle.shop.openedAt).toISOString()}`
    await this.#whileStopped(() => cycle.mustRun('streams', 'reset', this.#options.applicationId, '--to', to, '--yes'))
  }

  async #rewindGroup(): Promise<void> {
    await this.#whileStopped(async () => {
      const refusal = await this.#cycle.ottla('group', 'reset', this.#options.applicationId, '--to', 'start', '--yes')
      this.#cycle.note(refusal === null ? 'group reset' : 'group reset: refused')
    })
  }

  async #rebuild(): Promise<void> {
    const cycle = this.#cycle
    const flags = pick(cycle.random, [[], ['--clear-outputs']])
    cycle.note('rebuild', flags.join())
    await cycle.mustRun('streams', 'rebuild', this.#options.applicationId, '--yes', ...flags)
  }
}
