// Every incident once, and then `PIPELINE_LIFE_CYCLES` generated series of them.
import { SimRandom } from '@ottla/io-sim'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type DatabaseServer, startDatabaseServer } from './databases.ts'
import { INCIDENTS, TARGET_INCIDENTS } from './incidents.ts'
import { Platform } from './platform.ts'
import { INTERFACES, type LifeCycle, runLifeCycle } from './recovery.ts'
import { TIMEOUT_MS } from './round.ts'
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

/** Two captures merge into one table. The first loses its topic, and with it the deletion of row 2. */
async function followMergeAdvice(platform: Platform, deletedRows: string): Promise<void> {
  const poll = { timeout: TIMEOUT_MS, interval: 200 }
  const [server, name] = [servers.get('mariadb')!, `merged${++lifeCycles}`]
  await using source = await server.createDatabase(name)
  await using target = await servers.get('postgres')!.createDatabase(name)
  const readIds = async (): Promise<string> =>
    String(await target.query('SELECT id FROM orders ORDER BY id').catch(String))
  await source.execute(`CREATE TABLE east (id int PRIMARY KEY); INSERT INTO east VALUES (1), (2), (3);
    CREATE TABLE west (id int PRIMARY KEY); INSERT INTO west VALUES (11), (12)`)
  await platform.cli('connect', 'create', source.url, '--tables', 'east,west')
  for (const table of ['east', 'west']) {
    const options = ['--topics', `${name}.${name}.${table}`, '--tables', 'orders', '--name', `${name}-${table}`]
    await platform.cli('connect', 'create', target.url, ...options, '--merge')
  }
  await expect.poll(readIds, poll).toBe('1,2,3,11,12')
  await platform.cli('connect', 'stop', `${name}-east`)
  await expect.poll(() => platform.request('GET', `/connectors/${name}-east`), poll).toMatchObject({ tasks: [] })
  await source.execute('DELETE FROM east WHERE id = 2; INSERT INTO east VALUES (4)')
  await platform.cli('topic', 'delete', `${name}.${name}.east`, '--yes')
  await platform.cli('connect', 'resume', `${name}-east`)
  const advice = new RegExp(`Delete .* yourself.*ottla connect resync ${name}-east`)
  await expect.poll(async () => String(await platform.failures()), poll).toMatch(advice)
  await target.execute(`DELETE FROM orders WHERE ${deletedRows}`)
  await platform.cli('connect', 'resync', `${name}-east`)
  await expect.poll(readIds, poll).toBe('1,3,4,11,12')
  expect(await platform.failures()).toEqual([])
  for (const part of ['changes', 'east', 'west']) await platform.request('DELETE', `/connectors/${name}-${part}`)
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
      .flatMap((incident, index) => {
        const declaredBy = INTERFACES[index % INTERFACES.length]!
        const targets = incident in TARGET_INCIDENTS ? DIALECTS : [DIALECTS[index % 2]!]
        return targets.map((to) => ({ from, to, incident, declaredBy, index }))
      }),
  )
  test.runIf(!isSecured).each(cases)('$from to $to, declared by $declaredBy: $incident', async (one) => {
    const { from, to, incident, declaredBy, index } = one
    await run(from, to, { platform, declaredBy, incidents: [incident], random: new SimRandom(index) })
  })

  test.runIf(!isSecured).each(['id = 2', 'id < 10'])(
    'a copy that merges is exact after its advice, deleting where %s',
    (rows) => followMergeAdvice(platform, rows),
  )

  test.runIf(isSecured)('a worker that may not configure subjects follows a changed primary key', async () => {
    const incidents = ['changed primary key']
    await run('postgres', 'postgres', { platform, declaredBy: 'cli', incidents, random: new SimRandom(1) })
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
