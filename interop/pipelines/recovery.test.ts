// Every incident once, and then `PIPELINE_LIFE_CYCLES` generated series of them.
import { SimRandom } from '@ottla/io-sim'
import { afterAll, beforeAll, describe, test } from 'vitest'
import { type DatabaseServer, startDatabaseServer } from './databases.ts'
import { INCIDENTS } from './incidents.ts'
import { Platform } from './platform.ts'
import { INTERFACES, type LifeCycle, runLifeCycle } from './recovery.ts'
import { pick } from './tables.ts'

const DIALECTS = ['postgres', 'mariadb'] as const
const FIRST_SEED = Number(process.env['SEED'] ?? 1)
const SEEDS = Array.from({ length: Number(process.env['PIPELINE_LIFE_CYCLES'] ?? 2) }, (_, index) => FIRST_SEED + index)

type Dialect = (typeof DIALECTS)[number]

const servers = new Map<Dialect, DatabaseServer>()
let lifeCycles = 0
beforeAll(async () => {
  for (const dialect of DIALECTS) servers.set(dialect, await startDatabaseServer(dialect))
})
afterAll(async () => {
  for (const server of servers.values()) await server.stop()
})

async function run(from: Dialect, to: Dialect, life: Omit<LifeCycle, 'source' | 'target'>): Promise<void> {
  await using source = await servers.get(from)!.createDatabase(`shop${++lifeCycles}`)
  await using target = await servers.get(to)!.createDatabase(`reports${lifeCycles}`)
  await runLifeCycle({ ...life, source, target })
  if (from === 'postgres') {
    await source.execute('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active')
  }
}

describe.each([false, true])('secured: %s', (isSecured) => {
  let platform: Platform
  beforeAll(async () => {
    platform = await Platform.start(3, { isSecured })
  })
  afterAll(() => platform[Symbol.asyncDispose]())

  const cases = DIALECTS.flatMap((from) =>
    Object.keys(INCIDENTS[from])
      .filter((incident) => from === 'postgres' || !(incident in INCIDENTS.postgres))
      .map((incident, index) => ({ from, incident, declaredBy: INTERFACES[index % INTERFACES.length]!, index })),
  )
  test.runIf(!isSecured).each(cases)('$from, declared by $declaredBy: $incident', async (one) => {
    const { from, incident, declaredBy, index } = one
    await run(from, DIALECTS[index % 2]!, { platform, declaredBy, incidents: [incident], random: new SimRandom(index) })
  })

  test.each(SEEDS.filter((seed) => seed % 2 === Number(isSecured)))('seed %i', async (seed) => {
    const random = new SimRandom(seed)
    const from = pick(random, DIALECTS)
    // A new secured cluster has new passwords, which the restored connectors lack.
    const names = Object.keys(INCIDENTS[from]).filter((name) => !isSecured || name !== 'restore')
    const incidents = [...new Set(Array.from({ length: 3 }, () => pick(random, names)))]
    await run(from, pick(random, DIALECTS), { platform, declaredBy: pick(random, INTERFACES), incidents, random })
  })
})
