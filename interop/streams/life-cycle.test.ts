// Generated Streams applications and SQL queries live through deployments, added partitions, scaling, replays and
// crashes, on three brokers. After each step, their results must equal those of the current program run once over all
// input, unless the step was refused. LIFE_CYCLES sets their number, and SEED the seed of the first.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { forEachConcurrently } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { SimRandom } from '@ottla/io-sim'
import { expect, onTestFinished, test } from 'vitest'
import { askedServer, seed, sized, version } from '../harness/options.ts'
import { killChild } from '../harness/process.ts'
import { apacheKafka, localNodes, OTTLA } from '../harness/targets/local-nodes.ts'
import { startSqlServer } from '../sql/server.ts'
import { Cycle } from './life-cycle/cycle.ts'
import { type SharedServer, SqlCycle } from './life-cycle/sql-cycle.ts'
import { StreamsCycle } from './life-cycle/streams-cycle.ts'

const LIFE_CYCLES = Number(process.env['LIFE_CYCLES'] ?? sized(12, 500))
const CONCURRENCY = 12
const STEPS = 4
const SETTINGS = {
  // On a busy machine, a broker must not count as dead.
  'broker.session.timeout.ms': '120000',
  'controller.quorum.fetch.timeout.ms': '20000',
  'group.streams.initial.rebalance.delay.ms': '0',
  'group.streams.min.session.timeout.ms': '1000',
  'group.streams.min.heartbeat.interval.ms': '500',
  'group.streams.heartbeat.interval.ms': '1000',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '1000',
}

const programs = [
  ...(askedServer === undefined || askedServer === 'ottla' ? [OTTLA] : []),
  ...(askedServer === 'ottla' ? [] : [apacheKafka(version)]),
]

async function sharedSqlServer(brokers: readonly string[], stateDir: string): Promise<SharedServer> {
  const start = () => startSqlServer(['-b', brokers.join(), '--port', '0', '--state-dir', stateDir])
  let current = start()
  onTestFinished(async () => await killChild((await current).child))
  await current
  return {
    use: async (work) => {
      for (;;) {
        const used = current
        try {
          return await work((await used).client)
        } catch (error) {
          if (used === current) throw error
        }
      }
    },
    crash: async () => {
      current = current.then(({ child }) => killChild(child)).then(start)
      await current
    },
  }
}

test.for(programs)('results stay exact on $name', { timeout: 600_000 + LIFE_CYCLES * 20_000 }, async (program) => {
  const dir = mkdtempSync(join(tmpdir(), 'interop-life-cycle-'))
  const nodes = await localNodes(dir, { program, settings: SETTINGS })
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.kill()))
    rmSync(dir, { recursive: true, force: true })
  })
  await Promise.all(nodes.map((node) => node.start(program)))
  const brokers = nodes.map(({ address }) => address)
  // A busy broker can take more than the default five seconds to learn of a new topic.
  await using kafka = new Kafka({ brokers, logger: 'error', missingTopicTimeoutMs: 120_000 })
  const server = await sharedSqlServer(brokers, join(dir, 'sql'))
  const site = { kafka, brokers, tally: new Map<string, number>() }
  const failures: string[] = []
  const seeds = Array.from({ length: LIFE_CYCLES }, (_, index) => seed + index)
  await forEachConcurrently(seeds, CONCURRENCY, async (own) => {
    const name = `shop${own}`
    const cycle = new Cycle(site, name, new SimRandom(own))
    try {
      await (own % 4 === 0 ? new SqlCycle(cycle, server) : new StreamsCycle(cycle)).run(STEPS)
    } catch (error) {
      failures.push(`seed ${own}: ${String(error)}\n  ${cycle.history.join('\n  ')}`)
    }
    await cycle.shop.close()
    const { topics } = kafka.admin()
    const used = (await topics.list()).filter((topic) => new RegExp(`^${name}[._]`, 'i').test(topic.name))
    if (LIFE_CYCLES > CONCURRENCY) await topics.delete(used.map((topic) => topic.name))
  })
  console.log(program.name, Object.fromEntries([...site.tally].sort(([a], [b]) => (a < b ? -1 : 1))))
  expect(failures).toEqual([])
})
