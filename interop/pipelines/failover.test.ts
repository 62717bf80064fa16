// One fixed series of failovers and failbacks, and then `PIPELINE_LIFE_CYCLES` generated ones.
import { SimRandom } from '@ottla/io-sim'
import { afterAll, test } from 'vitest'
import { seed as firstSeed } from '../harness/options.ts'
import { startDatabaseServer } from './databases.ts'
import { MirroredPipeline, SWITCHES } from './failover.ts'
import { INCIDENTS } from './incidents.ts'
import { judge } from './recovery.ts'
import { pick } from './tables.ts'

const SEEDS = Array.from({ length: Number(process.env['PIPELINE_LIFE_CYCLES'] ?? 0) }, (_, index) => firstSeed + index)

/** These need no advice, so they can come between any two switches. */
const SELF_HEALING = ['reset offsets', 'lost slot', 'advanced slot', 'crash during a resync', 'repeated declaration']

const server = await startDatabaseServer('postgres')
afterAll(() => server.stop())

async function run(seed: number, incidents: readonly string[]): Promise<void> {
  await using resources = new AsyncDisposableStack()
  const source = resources.use(await server.createDatabase(`shop${seed}`))
  const target = resources.use(await server.createDatabase(`reports${seed}`))
  resources.defer(() =>
    source.execute('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active'),
  )
  const options = { source, target, random: new SimRandom(seed) }
  const pipeline = await MirroredPipeline.start(options, seed % 2 === 1, resources)
  console.log(`seed ${seed}: ${incidents.join(', ')}. The commands are in ${pipeline.platform.dir}`)
  await judge(pipeline, incidents, { ...INCIDENTS.postgres, ...SWITCHES })
}

test('replaced queries survive the loss of their cluster and a failback', () =>
  run(0, ['replaced queries', 'unplanned failover with edited queries', 'planned failover']))

test.each(SEEDS)('seed %i', (seed) => {
  const random = new SimRandom(seed).fork('incidents')
  const incidents = Array.from({ length: 3 }, () => pick(random, Object.keys(SWITCHES)))
  return run(seed, incidents.toSpliced(random.below(4), 0, pick(random, SELF_HEALING)))
})
