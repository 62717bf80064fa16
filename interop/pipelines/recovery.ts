// Declares a pipeline, and takes it through a series of incidents. After each, the target must equal the source, and
// the rows that the source has never deleted must be in the target at all times.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Random } from '@ottla/base'
import { expect, vi } from 'vitest'
import type { Database } from './databases.ts'
import { INCIDENTS, type Incident, type Pipeline, POLL } from './incidents.ts'
import type { Platform } from './platform.ts'

export const INTERFACES = ['cli', 'rest', 'apply'] as const

const TABLES = ['orders', 'items']
/** Rows up to this id are never deleted. */
export const STABLE_ROWS = 20
const ROWS_PER_CHANGE = 10

type Config = Readonly<Record<string, string>>

export interface LifeCycle {
  readonly platform: Platform
  readonly source: Database
  readonly target: Database
  readonly declaredBy: (typeof INTERFACES)[number]
  readonly incidents: readonly string[]
  readonly random: Random
}

export function runLifeCycle(life: LifeCycle): Promise<void> {
  return judge(new DeclaredPipeline(life), life.incidents, INCIDENTS[life.source.dialect])
}

export async function judge<Subject extends DeclaredPipeline>(
  pipeline: Subject,
  names: readonly string[],
  incidents: Readonly<Record<string, Incident<Subject>>>,
): Promise<void> {
  await pipeline.createTables()
  const stopped = new AbortController()
  let watcher: Promise<readonly string[]> = Promise.resolve([])
  try {
    await pipeline.declare()
    await pipeline.converge()
    watcher = findMissingRows(pipeline, stopped.signal)
    for (const name of names) {
      await incidents[name]!(pipeline)
      await pipeline.converge(name)
      await pipeline.change()
      await pipeline.converge(`a change after: ${name}`)
    }
  } finally {
    stopped.abort()
    await watcher
    for (const name of [pipeline.capture, ...pipeline.copies.map(({ sink }) => sink)]) {
      await pipeline.platform.request('DELETE', `/connectors/${name}`).catch(() => {})
    }
  }
  expect(await watcher, 'the target lacked rows that the source always had').toEqual([])
}

async function findMissingRows(pipeline: DeclaredPipeline, signal: AbortSignal): Promise<readonly string[]> {
  await using session = await pipeline.target.connect()
  const found = new Set<string>()
  while (!signal.aborted) {
    for (const table of TABLES) {
      const wasReplaced = pipeline.replacedTable === table
      const rows = await session.query(`SELECT id FROM ${table} WHERE id BETWEEN 1 AND ${STABLE_ROWS}`).catch(() => [])
      if (rows.length < STABLE_ROWS && !wasReplaced && pipeline.replacedTable !== table) found.add(table)
    }
    await sleep(20)
  }
  return [...found]
}

export class DeclaredPipeline implements Pipeline {
  platform: Platform
  readonly source: Database
  readonly target: Database
  readonly capture: string
  readonly copies: Pipeline['copies']
  replacedTable: string | null = null
  readonly #life: Omit<LifeCycle, 'incidents'>
  #nextId = 1

  constructor(life: Omit<LifeCycle, 'incidents'>) {
    const { name, dialect } = life.source
    this.#life = life
    this.platform = life.platform
    this.source = life.source
    this.target = life.target
    this.capture = `${name}-changes`
    this.copies = TABLES.map((table) => ({
      table,
      topic: `${name}.${dialect === 'postgres' ? 'public' : name}.${table}`,
      sink: `${name}-${table}`,
    }))
  }

  async createTables(): Promise<void> {
    for (const table of TABLES) {
      await this.source.execute(
        `CREATE TABLE ${table} (id int PRIMARY KEY, label varchar(20), amount int, region int NOT NULL DEFAULT 1)`,
      )
    }
    await this.#insert(STABLE_ROWS + ROWS_PER_CHANGE)
  }

  async declare(): Promise<void> {
    const { platform, source, target, copies } = this
    const capture = ['connect', 'create', source.url, '--tables', TABLES.join()]
    if (this.#life.declaredBy === 'cli') {
      await platform.cli(...capture)
      for (const { table, topic, sink } of copies) {
        await platform.cli('connect', 'create', target.url, '--topics', topic, '--tables', table, '--name', sink)
      }
      return
    }
    const { config } = JSON.parse(await platform.cli(...capture, '--dry-run')) as { config: Config }
    // The sinks come first, while their topics do not exist.
    const connectors = [
      ...copies.map(({ table, topic, sink }) => [sink, this.#sinkConfig(topic, table, config)] as const),
      [this.capture, { ...config, 'database.password': decodeURIComponent(new URL(source.url).password) }] as const,
    ]
    if (this.#life.declaredBy === 'rest') {
      for (const [name, settings] of connectors) await platform.request('PUT', `/connectors/${name}/config`, settings)
      return
    }
    const file = join(platform.dir, `${source.name}.yaml`)
    writeFileSync(file, JSON.stringify({ connectors: Object.fromEntries(connectors) }))
    await platform.cli('apply', '--file', file, '--yes')
  }

  async change(): Promise<void> {
    const { random } = this.#life
    const recent = this.#nextId - ROWS_PER_CHANGE
    for (const table of TABLES) {
      await this.source.execute(`DELETE FROM ${table} WHERE id >= ${recent} AND id % 2 = ${random.below(2)};
        UPDATE ${table} SET amount = ${random.below(1000)} WHERE id % 3 = ${random.below(3)}`)
    }
    await this.#insert(ROWS_PER_CHANGE)
  }

  async replaceTarget(table: string, replace: () => Promise<unknown>): Promise<void> {
    this.replacedTable = table
    await replace()
    await this.converge(`replacing ${table}`)
    this.replacedTable = null
  }

  /** A marker row makes sure that the target has seen every earlier change, even one that the source has undone. */
  async converge(after = 'the declaration'): Promise<void> {
    const marker = this.#life.random.below(1e9)
    for (const table of TABLES) await this.source.execute(`UPDATE ${table} SET label = '${marker}' WHERE id = 20`)
    await vi.waitFor(() => this.compare(after), POLL)
  }

  /** Rejects unless the target equals the source. */
  protected async compare(after: string): Promise<void> {
    const problems = `after ${after}: ${String(await this.platform.failures())}`
    for (const table of TABLES) {
      const select = `SELECT id, label, amount FROM ${table} ORDER BY id`
      expect(await this.target.query(select).catch(String), problems).toEqual(await this.source.query(select))
    }
  }

  async #insert(count: number): Promise<void> {
    const rows = Array.from({ length: count }, () => `(${this.#nextId}, 'row ${this.#nextId++}', 0)`)
    for (const table of TABLES) {
      await this.source.execute(`INSERT INTO ${table} (id, label, amount) VALUES ${rows.join()}`)
    }
  }

  #sinkConfig(topic: string, table: string, capture: Config): Config {
    const { host, pathname, username, password } = new URL(this.target.url)
    return {
      'connector.class': 'JdbcSink',
      'connection.url': `jdbc:${this.target.dialect === 'postgres' ? 'postgresql' : 'mariadb'}://${host}${pathname}`,
      'connection.user': username,
      'connection.password': decodeURIComponent(password),
      'tasks.max': '2',
      topics: topic,
      'table.name.format': table,
      'ottla.table.copy': 'true',
      'ottla.replica': 'true',
      'insert.mode': 'upsert',
      'pk.mode': 'record_key',
      'delete.enabled': 'true',
      'auto.create': 'true',
      'auto.evolve': 'true',
      ...Object.fromEntries(Object.entries(capture).filter(([name]) => /^(key|value)\.converter/.test(name))),
    }
  }
}
