// `kill -9` of a SQL server under load, with three brokers, SASL, six partitions and the default timeouts.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { basic, SECURED } from '@ottla/host/test-support'
import { startKafka } from '@ottla/testing'
import { expect, onTestFinished, test } from 'vitest'
import { killChild, sleep, until } from '../harness/process.ts'
import { rowsOf, type SqlServerProcess, startSqlServer } from './server.ts'

const REGIONS = Array.from({ length: 30 }, (_, at) => `r${at}`)
const WAIT_MS = 90_000
const LOGIN = `security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret";`

async function setUp(setting: string) {
  const cluster = await startKafka({ brokers: 3, config: { ...SECURED, 'group.initial.rebalance.delay.ms': 3000 } })
  const sasl = { mechanism: 'plain', username: 'admin', password: 'secret' } as const
  const kafka = new Kafka({ brokers: cluster.brokers, sasl, logger: 'error' })
  const dir = mkdtempSync(join(tmpdir(), 'ottla-sql-'))
  onTestFinished(async () => {
    await kafka.close()
    await cluster.stop()
    rmSync(dir, { recursive: true })
  })
  writeFileSync(join(dir, 'login'), LOGIN)
  const args = ['-b', cluster.bootstrapServers, '--config', join(dir, 'login'), '--set', setting]
  const start = (stateDir: string, port = '0'): Promise<SqlServerProcess> =>
    startSqlServer([...args, '--state-dir', join(dir, stateDir), '--port', port], basic('admin').authorization)
  const server = await start('first')
  await server.client.execute(`
    create stream orders (region string) with (kafka_topic = 'orders', partitions = 6, replicas = 3, value_format = 'json');
    create table sales as select region, count(*) as n from orders group by region;`)
  return { kafka, start, server, port: new URL(server.client.url).port, load: startLoad(kafka) }
}

/** Sends one order per region in each round, and collects the committed counts. */
function startLoad(kafka: Kafka) {
  const counts = new Map(REGIONS.map((region) => [region, [] as number[]]))
  void kafka
    .consumer({ groupId: 'reader', topics: ['SALES'], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' })
    .run({
      eachBatch: ({ records }) => {
        for (const { key, value } of records) {
          counts.get(String(key))!.push((JSON.parse(String(value)) as { N: number }).N)
        }
      },
    })
  const producer = kafka.producer()
  const stop = new AbortController()
  let rounds = 0
  const produce = async (): Promise<void> => {
    for (; !stop.signal.aborted; await sleep(50)) {
      const orders = REGIONS.map((region) => ({ key: `${region} ${rounds}`, value: JSON.stringify({ region }) }))
      await producer.sendBatch('orders', orders)
      rounds++
    }
  }
  const producing = produce()
  const untilRound = (round: number) =>
    until(`round ${round}`, WAIT_MS, () => [...counts.values()].every((all) => all.at(-1)! >= round) || undefined)
  return {
    /** Resolves when every region has a result for an order that is not sent yet. */
    flows: () => untilRound(rounds + 2),
    async expectExactResults({ client }: SqlServerProcess): Promise<void> {
      stop.abort()
      await producing
      await client.caughtUp()
      await untilRound(rounds)
      for (const all of counts.values()) expect(all).toEqual(Array.from({ length: rounds }, (_, at) => at + 1))
      const byKey = `select n from sales where region in ('${REGIONS.join("', '")}')`
      expect(await rowsOf(client, byKey)).toEqual(REGIONS.map(() => ({ N: rounds })))
    },
  }
}

async function killAndMeasure({ child }: SqlServerProcess, recover: () => Promise<unknown>): Promise<void> {
  await killChild(child)
  const killedAt = performance.now()
  await recover()
  const seconds = ((performance.now() - killedAt) / 1000).toFixed(1)
  process.stdout.write(`${expect.getState().currentTestName}: output resumed after ${seconds} s\n`)
}

test.each([
  // The timeouts are longer than the test, so it passes only if the new process waits for neither.
  ['with', 'session.timeout.ms=600000', ['first', 'first', 'first']],
  ['without', 'num.standby.replicas=0', ['empty']],
])('a restart %s the state directory', { timeout: 300_000 }, async (_, setting, stateDirs) => {
  const { start, server: first, port, load } = await setUp(setting)
  let server = first
  await load.flows()
  for (const stateDir of stateDirs) {
    await killAndMeasure(server, async () => {
      server = await start(stateDir, port)
      await load.flows()
    })
  }
  await load.expectExactResults(server)
})

test('a standby takes over', { timeout: 300_000 }, async () => {
  const { kafka, start, server, load } = await setUp('num.standby.replicas=1')
  const standby = await start('second')
  const { groups } = kafka.admin()
  const { groupId } = (await groups.list()).find((group) => group.groupId !== 'reader')!
  const assigned = async () =>
    (await groups.describe(groupId))[0]!.members.map(({ assignment }) => assignment.length > 0)
  await expect.poll(assigned, { timeout: WAIT_MS }).toEqual([true, true])
  await load.flows()
  await killAndMeasure(server, async () => {
    const byKey = `select n from sales where region in ('${REGIONS.join("', '")}')`
    expect(await rowsOf(standby.client, byKey)).toHaveLength(REGIONS.length)
    await load.flows()
  })
  await load.expectExactResults(standby)
})
