// A pipeline with queries, declared in a project file, that moves between two clusters. It takes only the steps of
// docs/operate/runbook.md and docs/integrate/databases.md, and those that an error advises.
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Random } from '@ottla/base'
import { SqlClient } from '@ottla/sql/client'
import { expect, vi } from 'vitest'
import { type Incident, POLL } from './incidents.ts'
import { Platform } from './platform.ts'
import { DeclaredPipeline, type LifeCycle, STABLE_ROWS } from './recovery.ts'

interface Query {
  readonly columns: readonly string[]
  /** Each replacement appends one of these. */
  readonly appended: (version: number) => string
  readonly from: string
}

/** Both PostgreSQL and Ottla run these. The first column is the key. */
const QUERIES: Readonly<Record<string, Query>> = {
  totals: {
    columns: ['amount', 'count(*) as n', 'sum(id) as ids'],
    appended: (version) => `count(*) + ${version}`,
    from: 'orders group by amount',
  },
  priced: {
    columns: ['i.id as id', 'i.amount as amount', 'o.amount as price'],
    appended: (version) => `i.amount + ${version}`,
    from: 'items i join orders o on i.region = o.id',
  },
  revenue: {
    columns: ['price', 'count(*) as n', 'sum(amount) as total'],
    appended: (version) => `sum(amount) + ${version}`,
    from: 'priced group by price',
  },
}
/** The ids of `whileWriting` begin above those of `change`. */
const FIRST_WRITTEN_ID = 1000
const MIRROR = 'dr'
const MISSING_COLUMNS = /table (\w+) has no column for (.+?)\. Add the columns/
const ADVICE = /(?<=`ottla )(streams rebuild|connect resync) [^`]+/g

type Options = Omit<LifeCycle, 'platform' | 'declaredBy' | 'incidents'>

export class MirroredPipeline extends DeclaredPipeline {
  /** Mirrors `platform`. */
  standby: Platform
  readonly random: Random
  readonly #journal: string
  #version = 0
  #nextWrittenId = FIRST_WRITTEN_ID
  /** The advice that has been followed since the last switch. Having to repeat it would be a fault. */
  readonly #followed = new Set<string>()
  /** The errors of advised commands. They stay, because the comparison is retried. */
  readonly #failedAdvice: string[] = []
  #hasSwitched = false

  private constructor(options: Options, primary: Platform, standby: Platform) {
    super({ ...options, platform: primary, declaredBy: 'apply' })
    this.standby = standby
    this.random = options.random
    this.#journal = join(primary.dir, 'commands.log')
  }

  static async start(options: Options, isSecured: boolean, resources: AsyncDisposableStack): Promise<MirroredPipeline> {
    const primary = resources.use(await Platform.start(3, { isSecured }))
    const beforeServices = (standby: Platform): Promise<string> =>
      standby.cli('mirror', 'create', MIRROR, '--topics', '.*', ...sourceOptions(primary))
    const standby = resources.use(await Platform.start(3, { isSecured, beforeServices }))
    await Promise.all([connectToSql(primary), connectToSql(standby)])
    return new MirroredPipeline(options, primary, standby)
  }

  /** Runs a command, and records it with its output in the first cluster's directory. */
  async run(platform: Platform, ...args: readonly string[]): Promise<string> {
    const record = (text: string | Error): void =>
      appendFileSync(this.#journal, `${new Date().toISOString()} ${String(text)}\n`)
    record(`${platform.dir}$ ottla ${args.join(' ')}`)
    const running = platform.cli(...args)
    await running.then(record, record)
    return await running
  }

  override async declare(): Promise<void> {
    const { platform, source, target, copies } = this
    const sink = (topics: string): object => ({ url: target.url, topics, ...platform.registryLogin })
    const connectors = {
      [this.capture]: { url: source.url, tables: copies.map(({ table }) => table), ...platform.registryLogin },
      ...Object.fromEntries(copies.map(({ table, topic, sink: name }) => [name, { ...sink(topic), tables: table }])),
      ...Object.fromEntries(Object.keys(QUERIES).map((name) => [name, sink(name.toUpperCase())])),
    }
    const sql = [
      ...copies.map(({ table, topic }) => `create table ${table} with (kafka_topic = '${topic}', format = 'avro');`),
      ...Object.keys(QUERIES).map((name) => `create table ${name} as ${this.#select(name)};`),
    ]
    const file = join(platform.dir, 'ottla.yaml')
    writeFileSync(file, JSON.stringify({ connectors, sql }))
    for (;;) {
      try {
        await this.run(platform, 'apply', '--file', file, '--yes')
        return
      } catch (error) {
        const [, table, columns] = MISSING_COLUMNS.exec(String(error)) ?? []
        // Only a sink that already exists may add columns, and the first standby has none.
        if (columns !== undefined && this.#hasSwitched) {
          await this.target.execute(`ALTER TABLE ${table} ${columns.replaceAll(/\w+/g, 'ADD $& bigint')}`)
        } else if (!(await this.#follow(String(error)))) {
          throw error
        }
      }
    }
  }

  /** Edits the project file. Rows that never change again must follow too. */
  editQueries(): void {
    this.#version++
  }

  /** Inserts, updates and deletes rows for as long as `work` takes. Most rows stay, so that no fault is overwritten. */
  async whileWriting(work: () => Promise<void>): Promise<void> {
    await using session = await this.source.connect()
    const random = this.random.fork(`writer ${this.random.below(1e9)}`)
    const done = new AbortController()
    const write = async (): Promise<void> => {
      while (!done.signal.aborted) {
        const id = this.#nextWrittenId++
        const anyId = (): number => FIRST_WRITTEN_ID + random.below(id + 1 - FIRST_WRITTEN_ID)
        const table = random.below(2) === 0 ? 'orders' : 'items'
        const region = random.below(2) === 0 ? 1 + random.below(STABLE_ROWS) : anyId()
        await session.execute(`INSERT INTO ${table} VALUES (${id}, 'written', ${random.below(1000)}, ${region});
          UPDATE ${table} SET amount = ${random.below(1000)} WHERE id = ${anyId()}`)
        await session.execute(`DELETE FROM ${table} WHERE id = ${anyId()}`)
        await sleep(100)
      }
    }
    await Promise.all([write(), work().finally(() => done.abort())])
  }

  /** The steps after the standby has become writable. */
  async takeOver(): Promise<void> {
    ;[this.platform, this.standby] = [this.standby, this.platform]
    this.#followed.clear()
    const [publication] = (await this.source.query('SELECT pubname FROM pg_publication')).flat()
    await this.source.execute(`COMMENT ON PUBLICATION "${publication}" IS NULL`)
    // Only the first standby has a worker that is still running.
    if (this.#hasSwitched) await this.platform.crash('connect')
    this.#hasSwitched = true
    await this.declare()
  }

  /** Makes the cluster that the pipeline has left a mirror. */
  async reverse(): Promise<void> {
    const { platform, standby } = this
    const saved = join(standby.dir, `only-here-${this.random.below(1e9)}.jsonl`)
    const source = ['--source-config', standby.adminConfig, '--save', saved]
    const args = ['mirror', 'reverse', MIRROR, ...source, ...sourceOptions(platform), '--yes']
    const attempt = (): Promise<string> => this.run(platform, ...args).then(() => '', String)
    // The consumers of a killed worker stay in their groups for a while.
    const outcome = async (): Promise<string> => {
      const error = await attempt()
      if (error.includes('wait until their sessions expire')) throw new Error(error)
      return error
    }
    expect(await vi.waitFor(outcome, POLL)).toBe('')
  }

  /** Resolves once the standby has the offsets of every query. */
  async untilMirrored(): Promise<void> {
    const ids = (await this.#queries()).map(({ applicationId }) => applicationId)
    const offsetsIn = async ({ kafka }: Platform): Promise<Set<string>> => {
      const offsets = new Set<string>()
      for (const id of ids) {
        for (const { topic, partition, offset } of await kafka.admin().groups.committed(id)) {
          offsets.add(`${id} ${topic}-${partition} ${offset}`)
        }
      }
      return offsets
    }
    await vi.waitFor(async () => expect(await offsetsIn(this.standby)).toEqual(await offsetsIn(this.platform)), POLL)
  }

  protected override async compare(after: string): Promise<void> {
    const errors = (await this.#queries()).flatMap(({ error }) => error ?? [])
    const problems = [...this.#failedAdvice, ...errors, ...(await this.platform.failures())].join('\n')
    await this.#follow(problems).catch((error: unknown) => this.#failedAdvice.push(String(error)))
    expect(problems, `after ${after}`).toBe('')
    await super.compare(after)
    for (const name of Object.keys(QUERIES)) {
      const expected = `WITH priced AS (${this.#select('priced')}) ${this.#select(name)} ORDER BY 1`
      const actual = await this.target.query(`SELECT * FROM ${name} ORDER BY 1`).catch(String)
      expect(actual, `${name} after ${after}`).toEqual(await this.source.query(expected))
    }
  }

  /** Runs the commands that `problems` newly advises. Resolves to false if there are none, as before a switch. */
  async #follow(problems: string): Promise<boolean> {
    const advice = [...new Set(problems.match(ADVICE)).difference(this.#followed)]
    if (advice.length === 0 || !this.#hasSwitched) return false
    appendFileSync(this.#journal, `${problems}\n`)
    for (const command of advice) this.#followed.add(command)
    const run = (command: string): Promise<string> => this.run(this.platform, ...command.split(' '))
    for (const rebuild of advice.filter((command) => command.startsWith('streams'))) await run(`${rebuild} --yes`)
    await Promise.all(advice.filter((command) => command.startsWith('connect')).map(run))
    return true
  }

  async #queries(): Promise<readonly { applicationId: string; error: string | null }[]> {
    const [shown] = await (await connectToSql(this.platform)).execute('show queries;')
    return shown?.['@type'] === 'queries' ? shown.queries : []
  }

  #select(name: string): string {
    const { columns, appended, from } = QUERIES[name]!
    const added = Array.from({ length: this.#version }, (_, index) => `${appended(index + 1)} as added${index + 1}`)
    return `select ${[...columns, ...added].join(', ')} from ${from}`
  }
}

function sourceOptions({ bootstrap, adminConfig }: Platform): string[] {
  return ['--from', bootstrap, '--from-config', adminConfig]
}

async function connectToSql(platform: Platform): Promise<SqlClient> {
  const url = await platform.service('OTTLA_SQL', ['sql', 'server'], '/healthcheck')
  return new SqlClient({ url, authorization: platform.headers.authorization })
}

/** A failback is the same as a planned failover. */
async function promote(pipeline: MirroredPipeline): Promise<void> {
  await pipeline.untilMirrored()
  await pipeline.whileWriting(async () => {
    await pipeline.platform.stop('connect')
    await pipeline.run(pipeline.standby, 'mirror', 'promote', MIRROR)
    await pipeline.takeOver()
    await pipeline.reverse()
  })
}

/** The target has rows that the standby lacks, and the old cluster returns with them. */
async function failOver(pipeline: MirroredPipeline): Promise<void> {
  const { platform: lost, standby } = pipeline
  await pipeline.untilMirrored()
  await pipeline.whileWriting(async () => {
    await pipeline.change()
    await pipeline.run(standby, 'mirror', 'pause', MIRROR)
    await pipeline.change()
    const select = `SELECT max(id) FROM orders WHERE id < ${FIRST_WRITTEN_ID}`
    await expect.poll(() => pipeline.target.query(select), POLL).toEqual(await pipeline.source.query(select))
    await Promise.all(lost.partNames.map((name) => lost.kill(name)))
    await pipeline.change()
    await pipeline.run(standby, 'mirror', 'failover', MIRROR, '--yes')
    await pipeline.takeOver()
    await Promise.all(lost.partNames.filter((name) => name.startsWith('broker')).map((name) => lost.crash(name)))
    await Promise.all([lost.crash('registry'), lost.crash('sql')])
    await pipeline.reverse()
  })
}

/** Without a switch, the edit is applied where the pipeline runs. */
function withEditedQueries(apply: Incident<MirroredPipeline>): Incident<MirroredPipeline> {
  return async (pipeline) => {
    pipeline.editQueries()
    await apply(pipeline)
  }
}

export const SWITCHES: Readonly<Record<string, Incident<MirroredPipeline>>> = {
  'planned failover': promote,
  'unplanned failover': failOver,
  'planned failover with edited queries': withEditedQueries(promote),
  'unplanned failover with edited queries': withEditedQueries(failOver),
  'replaced queries': withEditedQueries((pipeline) => pipeline.declare()),
}
