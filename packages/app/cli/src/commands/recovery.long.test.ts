/** @module-tag heavy */
// Restores and fails over a cluster with busy SQL queries. The input that each cluster ends up with is the judge:
// a query either equals it, or is stopped and names the rebuild after which it does.
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, readRanges, string, topic } from '@ottla/client'
import { DEV_CONNECT_PROPS, startConnect, startSql } from '@ottla/host/services'
import { openForTest, startCluster } from '@ottla/host/test-support'
import { findApplications, ManifestStore, Mirrors, memberHosts, partTopic, reportTopic } from '@ottla/platform'
import { type QueryInfo, SqlClient } from '@ottla/sql/client'
import { KafkaStreams, StreamsBuilder } from '@ottla/streams'
import { afterAll, expect, it } from 'vitest'
import { removeScratch, scratchDir } from '../child.test-support.ts'
import { output, run } from '../commands.test-support.ts'

const STATEMENTS = `
  create stream sales (id string key, region string) with (kafka_topic = 'sales', value_format = 'json');
  create stream regions as select id, region from sales;
  create table chained as select region, count(*) as n from regions group by region;
  create table totals as select region, count(*) as n from sales group by region;`
const LONG = { timeout: 240_000 }
const POLL = { timeout: 60_000, interval: 200 }

type Row = Record<string, unknown> | null

afterAll(removeScratch)

class Site {
  readonly kafka: Kafka
  readonly address: string
  readonly #started: Awaited<ReturnType<typeof startCluster>>
  #server: Awaited<ReturnType<typeof startSql>> | null = null
  #port = 0

  private constructor(started: Awaited<ReturnType<typeof startCluster>>) {
    this.#started = started
    this.kafka = started.kafka
    this.address = started.cluster.bootstrapServers
  }

  static async start(): Promise<Site> {
    return new Site(await startCluster({}))
  }

  static async withQueries(): Promise<Site> {
    const site = await Site.start()
    await site.kafka.admin().topics.create({ name: 'sales', partitions: 2 })
    await site.startSql()
    await site.sql.execute(STATEMENTS)
    await site.sell('EU', 'US')
    await site.expectExact()
    return site
  }

  get sql(): SqlClient {
    return new SqlClient(this.#server!)
  }

  get port(): number {
    return this.#port
  }

  async startSql(port = 0): Promise<void> {
    this.#server = await openForTest(startSql({ ...this.#started.serviceOptions, port }))
    this.#port = this.#server.address.port
  }

  async stopSql(): Promise<void> {
    await this.#server!.close()
  }

  ottla(...args: string[]): Promise<string> {
    return output(...args, '-b', this.address)
  }

  async sell(...regions: string[]): Promise<void> {
    await using producer = this.kafka.producer()
    const records = regions.map((region) => ({ key: crypto.randomUUID(), value: JSON.stringify({ region }) }))
    await producer.sendBatch('sales', records)
  }

  /** Every sale has a region of its own too, so that a lost sale leaves a row that must be deleted. */
  async underLoad<T>(work: () => Promise<T>): Promise<T> {
    let isDone = false
    const working = work().finally(() => (isDone = true))
    for (; !isDone; await sleep(20)) await this.sell('EU', 'US', crypto.randomUUID())
    return await working
  }

  /** Does what each query does every 30 seconds. */
  async purge(): Promise<void> {
    const { groups, topics } = this.kafka.admin()
    for (const { id, manifest } of (await findApplications(this.kafka)).declared) {
      const names = manifest.parts.flatMap((part) => (part.type === 'store' ? [] : partTopic(id, part)))
      const processed = (await groups.committed(id)).filter(({ topic }) => names.includes(topic))
      if (processed.length > 0) await topics.deleteRecords(processed)
    }
  }

  async read(topic: string): Promise<[key: string, value: Row][]> {
    const found: [string, Row][] = []
    const collect = async (records: readonly { key: Buffer | null; value: Buffer | null }[]): Promise<null> => {
      for (const { key, value } of records) found.push([String(key), JSON.parse(String(value)) as Row])
      return null
    }
    const ranges = await this.kafka.admin().offsets.ranges(topic)
    await readRanges(this.kafka, ranges, collect, { isolationLevel: 'read_committed' })
    return found
  }

  async queries(): Promise<readonly QueryInfo[]> {
    const [entity] = await this.sql.execute('show queries')
    return entity?.['@type'] === 'queries' ? entity.queries : []
  }

  async expectExact(): Promise<void> {
    const byRegion = Map.groupBy(await this.read('sales'), ([, sale]) => sale!['region'])
    const expected = new Map(Array.from(byRegion, ([region, sales]) => [region, sales.length]))
    const rowsOf = async (topic: string) =>
      new Map([...new Map(await this.read(topic))].flatMap(([key, row]) => (row === null ? [] : [[key, row['N']]])))
    const results = async () => ({
      lags: (await this.queries()).map(({ lag, state }) => `${state} ${lag}`),
      totals: await rowsOf('TOTALS'),
      chained: await rowsOf('CHAINED'),
    })
    await expect.poll(results, POLL).toEqual({ lags: Array(3).fill('RUNNING 0'), totals: expected, chained: expected })
  }

  /** Runs the commands that the stopped queries name, and checks the results. Resolves to their number. */
  async recover(): Promise<number> {
    let count = 0
    await expect.poll(() => this.queries(), POLL).toHaveLength(3)
    for (const sink of ['REGIONS', 'CHAINED', 'TOTALS']) {
      const { id, inexact } = (await findApplications(this.kafka)).declared.find(({ id }) => id.includes(sink))!
      if (inexact == null) continue
      const errorOf = async () => (await this.queries()).find(({ sinks }) => sinks.includes(sink))!.error
      await expect.poll(errorOf, POLL).toContain(`ottla streams rebuild ${id}`)
      const [command] = /streams rebuild \S+( --[\w-]+)*/.exec((await errorOf())!)!
      await this.ottla(...command.split(' '), '--yes', '--no-wait')
      count++
    }
    await this.sell('EU')
    await this.expectExact()
    return count
  }

  async mirror(source: Site): Promise<void> {
    await this.ottla('mirror', 'create', 'dr', '--from', source.address, '--topics', '.*')
    const hasOffsets = async () => (await this.kafka.admin().groups.list()).length
    await expect.poll(hasOffsets, POLL).toBe(3)
  }
}

it('no query starts during a restore, and a run that was taken under load is exact', LONG, async () => {
  const [source, spare] = [await Site.withQueries(), await Site.start()]
  const backup = join(scratchDir(), 'backup')
  await using producer = source.kafka.producer()
  // The throttle brings the statements back well before the offsets.
  await producer.send('sales', {
    value: JSON.stringify({ region: 'EU', note: randomBytes(60_000).toString('hex') }),
  })
  await source.underLoad(() => source.ottla('backup', 'create', backup))
  await source.stopSql()
  await spare.startSql(source.port)
  const restoring = run('backup', 'restore', backup, '--throttle', '15KB', '-b', spare.address)
  const errors = async () => (await spare.queries()).map(({ error }) => error)
  await expect.poll(errors, POLL).toEqual(Array(3).fill(expect.stringContaining('until its restore is complete')))
  expect(await spare.kafka.admin().groups.list()).toEqual([])
  expect(await restoring).toMatchObject({ code: 0 })
  expect(await spare.recover()).toBe(0)
})

it('a restore to any time is exact, or stops the queries until they are rebuilt', LONG, async () => {
  const source = await Site.withQueries()
  const backup = join(scratchDir(), 'backup')
  const times: string[] = []
  await source.underLoad(async () => {
    await source.ottla('backup', 'create', backup)
    for (const purges of [true, false]) {
      await sleep(500 + 500 * Math.random())
      times.push(new Date().toISOString())
      await sleep(1000)
      if (purges) await source.purge()
      await source.ottla('backup', 'create', backup)
    }
  })
  await source.stopSql()
  const rebuilds: number[] = []
  for (const time of times) {
    const spare = await Site.start()
    const { code, err } = await run('backup', 'restore', backup, '--at', time, '-b', spare.address)
    await spare.startSql()
    rebuilds.push(await spare.recover())
    if (rebuilds.at(-1)! > 0) expect([code, err]).toEqual([10, expect.stringContaining('ottla streams rebuild sql-')])
    await spare.stopSql()
  }
  expect(rebuilds[0]).toBeGreaterThan(0)
})

it('a failover under load stops the queries until they are rebuilt, and a failback follows', LONG, async () => {
  const [primary, standby] = [await Site.withQueries(), await Site.start()]
  await standby.mirror(primary)
  const report = await primary.underLoad(async () => {
    await sleep(3000)
    return await standby.ottla('mirror', 'failover', 'dr', '--yes')
  })
  await primary.sell('only in the primary')
  await primary.expectExact()
  await primary.purge()
  await primary.stopSql()
  await standby.startSql()
  await standby.sql.execute(STATEMENTS)
  expect(await standby.recover()).toBeGreaterThan(0)
  expect(report).toContain('ottla streams rebuild sql-')

  await standby.purge()
  await standby.ottla('mirror', 'reverse', 'dr', '--yes')
  await standby.sell('after the reversal')
  await standby.expectExact()
  await standby.stopSql()
  await primary.ottla('mirror', 'promote', 'dr', '--timeout', '60s')
  await primary.startSql()
  expect(await primary.recover()).toBe(0)
})

it('the queries of both clusters can keep running during a failback', LONG, async () => {
  const [primary, standby] = [await Site.withQueries(), await Site.start()]
  await standby.mirror(primary)
  await standby.ottla('mirror', 'failover', 'dr', '--yes')
  await primary.sell('only in the primary')
  await primary.expectExact()
  await standby.startSql()
  await standby.sql.execute(STATEMENTS)
  await standby.recover()

  {
    await using consumer = primary.kafka.consumer({
      groupId: 'connect-copy',
      topics: ['TOTALS'],
      autoOffsetReset: 'earliest',
    })
    await new Promise((resolve) => void consumer.run(resolve))
    const { out, err } = await run('mirror', 'reverse', 'dr', '--yes', '-b', standby.address)
    expect(out).toContain('ottla connect stop copy')
    expect(err).toContain('would be truncated: "connect-copy".')
    await primary.sell('after the refusal')
    await primary.expectExact()
  }
  await standby.ottla('mirror', 'reverse', 'dr', '--save', join(scratchDir(), 'only-primary.jsonl'), '--yes')
  await standby.sell('after the reversal')
  await standby.expectExact()
  const { declared } = await findApplications(standby.kafka)
  // Each idle instance reports every five seconds, so several of them leave no quiet moment.
  await using producer = standby.kafka.producer()
  const report = () => producer.send(reportTopic(declared[0]!.id), { key: 'thread', value: null })
  const reporting = setInterval(() => void report(), 500)
  await primary.ottla('mirror', 'promote', 'dr', '--timeout', '30s').finally(() => clearInterval(reporting))
  await report()
  await primary.ottla('mirror', 'verify', 'dr')
  await primary.ottla('mirror', 'reverse', 'dr', '--yes')
  expect(await primary.recover()).toBe(0)
  for (const { id } of declared) expect(await memberHosts(standby.kafka, id)).toEqual([])
})

it('a reversal saves what the old source receives until it is read-only', LONG, async () => {
  const [primary, standby] = [await Site.withQueries(), await Site.start()]
  await standby.mirror(primary)
  await standby.ottla('mirror', 'failover', 'dr', '--yes')
  const saved = join(scratchDir(), 'only-primary.jsonl')
  await using producer = primary.kafka.producer()
  const acknowledged: string[] = []
  const sell = async (): Promise<never> => {
    for (;;) {
      const key = `late ${acknowledged.length}`
      await producer.send('sales', { key, value: '{"region":"EU"}' })
      acknowledged.push(key)
    }
  }
  const refusal = sell().catch(String)
  await standby.ottla('mirror', 'reverse', 'dr', '--save', saved, '--yes')
  expect(await refusal).toContain('read-only')
  const text = readFileSync(saved, 'utf8')
  expect(acknowledged).not.toEqual([])
  expect(acknowledged.filter((key) => !text.includes(`"key":"${key}"`))).toEqual([])
})

it('the advised rebuild corrects a table that a sink reads, but repeats no events unasked', LONG, async () => {
  const site = await Site.withQueries()
  const { groups, offsets } = site.kafka.admin()
  const { declared } = await findApplications(site.kafka)
  const [totals, regions] = ['TOTALS', 'REGIONS'].map((sink) => declared.find(({ id }) => id.includes(sink))!.id)
  await groups.commit('connect-totals', await offsets.list('TOTALS', 'end'))
  await groups.commit('connect-chained', await offsets.list('CHAINED', 'end'))
  await expect(site.ottla('streams', 'rebuild', totals!, '--yes')).rejects.toThrow('add --allow-reprocessing')
  for (const id of [totals!, regions!]) await new ManifestStore(site.kafka, id).write('inexact', 'it was restored')
  expect(await site.recover()).toBe(2)

  await groups.commit('mailer', await offsets.list('REGIONS', 'end'))
  await new ManifestStore(site.kafka, regions!).write('inexact', 'it was restored')
  const rebuild = (...options: string[]) => site.ottla('streams', 'rebuild', regions!, '--clear-outputs', ...options)
  await expect(rebuild('--yes')).rejects.toThrow('again: mailer. If they tolerate that, add --allow-reprocessing')
  await expect(rebuild()).rejects.toThrow(/would process the results again: .*mailer.*: add --yes/)
})

it('idle queries continue after a failover, also if they were rebuilt, and wait for it', LONG, async () => {
  const [primary, standby] = [await Site.withQueries(), await Site.start()]
  await standby.mirror(primary)
  const { id } = (await findApplications(primary.kafka)).declared.find(({ id }) => id.includes('TOTALS'))!
  await primary.ottla('streams', 'rebuild', id, '--yes')
  await standby.startSql()
  await standby.sql.execute(STATEMENTS)
  await primary.sell('EU', 'ASIA')
  await primary.expectExact()
  const states = async () =>
    new Set((await new Mirrors(standby.kafka).describe('dr')).partitions.map(({ state }) => state))
  await expect.poll(states, POLL).toEqual(new Set(['mirroring']))
  const offsetsOf = ({ kafka }: Site) => kafka.admin().groups.committed(id)
  await expect.poll(() => offsetsOf(standby), POLL).toEqual(await offsetsOf(primary))
  await sleep(5000)
  await standby.ottla('mirror', 'failover', 'dr', '--yes')
  expect(await standby.recover()).toBe(0)
})

it.each([
  ['TOTALS', 'TOTALS', []],
  ['REGIONS', 'CHAINED', ['--clear-outputs']],
])(
  'a rebuild of %s on two servers deletes only the rows of %s without a new result',
  LONG,
  async (sink, table, options) => {
    const site = await Site.withQueries()
    await site.startSql()
    const { id } = (await findApplications(site.kafka)).declared.find(({ id }) => id.includes(sink))!
    await expect.poll(() => memberHosts(site.kafka, id), POLL).toHaveLength(2)
    await site.kafka.admin().topics.deleteRecords(await site.kafka.admin().offsets.list('sales', 'end'))
    await site.sell('EU', 'ASIA')
    await site.ottla('streams', 'rebuild', id, '--yes', '--allow-inexact', ...options)
    const records = await site.read(table)
    expect(Object.fromEntries(records)).toEqual({ EU: { N: 1 }, US: null, ASIA: { N: 1 } })
    expect(new Set(records.flatMap(([key, row]) => (row === null ? key : [])))).toEqual(new Set(['US']))
  },
)

function counter({ kafka }: Site): KafkaStreams {
  const builder = new StreamsBuilder()
  builder
    .stream(topic('sales', { key: string(), value: string() }))
    .groupByKey()
    .count({ store: 'counts' })
  return new KafkaStreams(builder.build(), { kafka, applicationId: 'counter' })
}

async function countOnce(site: Site): Promise<void> {
  await using application = counter(site)
  await Promise.race([application.run(), application.caughtUp(AbortSignal.timeout(60_000), 'records')])
}

it('an application waits for a failover, and stops unless its inexact state is accepted', LONG, async () => {
  const [primary, standby] = [await Site.start(), await Site.start()]
  await primary.sell('EU')
  await countOnce(primary)
  await standby.ottla('mirror', 'create', 'dr', '--from', primary.address, '--topics', '.*', '--groups', 'none')
  await expect.poll(async () => (await findApplications(standby.kafka)).declared, POLL).toHaveLength(1)
  await expect.poll(() => run('mirror', 'verify', 'dr', '-b', standby.address), POLL).toMatchObject({ code: 0 })
  await using early = counter(standby)
  const running = early.run().catch((error: unknown) => error)
  await sleep(2000)
  expect(await standby.kafka.admin().groups.list()).toEqual([])
  await standby.ottla('mirror', 'failover', 'dr', '--yes')
  expect(await running).toMatchObject({
    code: 'INEXACT_STATE',
    message: expect.stringContaining('rebuild counter') as unknown,
  })
  await standby.kafka.admin().groups.commit('counter', await primary.kafka.admin().groups.committed('counter'))
  await standby.ottla('streams', 'accept', 'counter', '--yes')
  await countOnce(standby)
})

it('the restore of its input stops an application until it is rebuilt', LONG, async () => {
  const site = await Site.start()
  const backup = join(scratchDir(), 'backup')
  await site.sell('EU')
  await site.ottla('backup', 'create', backup)
  await countOnce(site)
  await site.kafka.admin().topics.delete('sales')
  await site.ottla('backup', 'restore', backup, '--topic', 'sales', '--allow-reprocessing')
  await expect(countOnce(site)).rejects.toThrow('its input sales was restored')
  await site.ottla('streams', 'rebuild', 'counter', '--clear-outputs', '--yes')
  await countOnce(site)
})

it('no Connect worker starts before its offsets are back', LONG, async () => {
  const [primary, standby] = [await Site.start(), await Site.start()]
  const openWorker = ({ address }: Site) => {
    const connect = async () => new Kafka({ brokers: [address] })
    return openForTest(startConnect({ host: '127.0.0.1', port: 0, connect, connectors: [], props: DEV_CONNECT_PROPS }))
  }
  await openWorker(primary)
  await standby.ottla('mirror', 'create', 'dr', '--from', primary.address, '--topics', '.*', '--exclude', 'none')
  await expect(openWorker(standby)).rejects.toThrow('cannot start before their offsets are back')
  await standby.ottla('mirror', 'failover', 'dr', '--yes')
  await openWorker(standby)
})

it('records that retention has deleted still block a failback', LONG, async () => {
  const [primary, standby] = [await Site.withQueries(), await Site.start()]
  await standby.mirror(primary)
  await primary.stopSql()
  await standby.ottla('mirror', 'promote', 'dr')
  await standby.startSql()
  await standby.sql.execute(STATEMENTS)
  await standby.sell('EU', 'US', 'ASIA')
  await standby.expectExact()
  await standby.stopSql()
  await standby.purge()
  await standby.kafka.admin().topics.deleteRecords(await standby.kafka.admin().offsets.list('REGIONS', 'end'))
  await standby.ottla('mirror', 'reverse', 'dr', '--yes')
  await expect(primary.ottla('mirror', 'promote', 'dr')).rejects.toThrow(/REGIONS-\d: the source deleted offsets/)
})

it('a failover right after a reset does not continue with the old state', LONG, async () => {
  const [primary, standby] = [await Site.withQueries(), await Site.start()]
  await standby.mirror(primary)
  await primary.stopSql()
  const { id } = (await findApplications(primary.kafka)).declared.find(({ id }) => id.includes('TOTALS'))!
  await primary.ottla('streams', 'reset', id, '--yes')
  const offsetsOf = async () => (await standby.kafka.admin().groups.committed(id)).filter(({ offset }) => offset > 0)
  await expect.poll(async () => (await offsetsOf()).map(({ topic }) => topic), POLL).not.toContain('sales')
  await standby.ottla('mirror', 'failover', 'dr', '--yes')
  await standby.startSql()
  await standby.sql.execute(STATEMENTS)
  await standby.recover()
})
