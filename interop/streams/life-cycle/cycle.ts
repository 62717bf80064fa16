// What the life cycles of Streams applications and of SQL queries share.
import type { Random } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { runCommand, sleep } from '../../harness/process.ts'
import { OTTLA_COMMAND } from '../../harness/targets/ottla.ts'
import { INPUTS, pick, Shop } from './shop.ts'

/** Many times longer than a failover takes. */
const SETTLE_TIMEOUT_MS = 150_000
const POLL_INTERVAL_MS = 1000

export interface Site {
  readonly kafka: Kafka
  readonly brokers: readonly string[]
  /** Counts the steps of all life cycles, by kind and outcome. */
  readonly tally: Map<string, number>
}

export class Cycle {
  readonly shop: Shop
  readonly history: string[] = []
  readonly site: Site
  readonly random: Random

  constructor(site: Site, name: string, random: Random) {
    this.site = site
    this.random = random
    this.shop = new Shop(site.kafka, name, random.fork('shop'))
  }

  note(kind: string, detail = ''): void {
    this.history.push(`${kind} ${detail}`.trim())
    this.site.tally.set(kind, (this.site.tally.get(kind) ?? 0) + 1)
  }

  /** Resolves to the error message, or to null if the command has succeeded. */
  async ottla(...args: readonly string[]): Promise<string | null> {
    const [binary, ...before] = OTTLA_COMMAND
    const { code, stderr } = await runCommand(binary!, [...before, ...args, '-b', this.site.brokers.join()])
    return code === 0 ? null : stderr
  }

  async mustRun(...args: readonly string[]): Promise<void> {
    const error = await this.ottla(...args)
    if (error !== null) throw new Error(`ottla ${args.join(' ')} failed: ${error}`)
  }

  /** `isSafe` tells for which inputs a refusal is a fault. */
  async addPartitions(isSafe: (input: string) => boolean): Promise<void> {
    const input = pick(this.random, [...INPUTS, 'orders'])
    const count = String(1 + this.random.below(3))
    const refusal = await this.ottla('topic', 'add-partitions', this.shop.topic(input).name, count)
    this.note(refusal === null ? 'add partitions' : 'add partitions: refused', `${input} +${count}`)
    if (refusal !== null && (isSafe(input) || !refusal.includes('--allow-inexact'))) throw new Error(refusal)
  }

  /** Resolves once the groups have processed all input, and `findProblem` then finds none. */
  async settle(groupIds: () => Promise<readonly string[]>, findProblem: () => Promise<string>): Promise<void> {
    const deadline = performance.now() + SETTLE_TIMEOUT_MS
    for (;;) {
      await sleep(POLL_INTERVAL_MS)
      const problem = await findProblem()
      if (problem === '' && (await this.#isIdle(await groupIds())) && (await findProblem()) === '') return
      if (performance.now() < deadline) continue
      for (const groupId of await groupIds()) this.history.push(await this.#describe(groupId))
      throw new Error(problem || 'the results are right, but the lag remains')
    }
  }

  /** Tells a stalled group from one that has lost records. */
  async #describe(groupId: string): Promise<string> {
    const { groups } = this.site.kafka.admin()
    const lags = (await groups.lag(groupId)).map(({ topic, partition, lag }) => `${topic}-${partition}: ${lag}`)
    return `lag of ${groupId}: ${lags.join(', ')}; commits: ${JSON.stringify(await groups.committed(groupId))}`
  }

  async #isIdle(groupIds: readonly string[]): Promise<boolean> {
    const { groups } = this.site.kafka.admin()
    for (const groupId of groupIds) {
      const lags = await groups.lag(groupId)
      // The last transaction marker may not be committed yet.
      if (lags.some(({ lag, member }) => member !== null && lag > 1)) return false
    }
    return true
  }
}
