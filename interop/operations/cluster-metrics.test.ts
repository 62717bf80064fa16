// A real Prometheus scrapes three nodes over HTTPS. It evaluates Strimzi's dashboards and alerts, and the values must
// match what the tests do to the cluster. The tests run in order.
//
// STRIMZI_CHECKOUT is a clone of github.com/strimzi/strimzi-kafka-operator at commit 8541da1e.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Kafka } from '@ottla/client'
import { afterAll, expect, test } from 'vitest'
import { runCommand, stopChild } from '../harness/process.ts'
import { runOttla } from '../harness/targets/ottla.ts'
import { strimziQueries } from './dashboard-queries.ts'
import { dataOf, parseManifests, renderChart } from './manifests.ts'
import { startScrapedCluster } from './scraped-cluster.ts'

const PATIENTLY = { timeout: 60_000, interval: 200 }
const SHRINKS = 'sum(kafka_server_replicamanager_isrshrinks_total)'
const EXPANSIONS = 'sum(kafka_server_replicamanager_isrexpands_total)'
const UNCLEAN_ELECTIONS = 'sum(kafka_controller_controllerstats_uncleanleaderelections_total)'

const dir = mkdtempSync(join(tmpdir(), 'interop-cluster-metrics-'))
const { nodes, metricsPorts, prometheus } = await startScrapedCluster(dir)
const tokenFile = join(dir, 'token')
const token = readFileSync(tokenFile, 'utf8')
const bootstrap = nodes[0]!.address
const kafka = new Kafka({ brokers: [bootstrap] })
const admin = kafka.admin()

afterAll(async () => {
  await kafka.close()
  await Promise.all([stopChild(prometheus.child), ...nodes.map((node) => node.kill())])
  rmSync(dir, { recursive: true })
})

/** Waits until each query returns one series with the given value, or none for null. */
async function expectValues(expected: Readonly<Record<string, number | null>>): Promise<void> {
  for (const [query, value] of Object.entries(expected)) {
    await expect
      .poll(() => prometheus.values(query), { ...PATIENTLY, message: query })
      .toEqual(value === null ? [] : [value])
  }
}

async function produce(topic: string, partition: number, count: number): Promise<void> {
  const args = ['-P', '-b', bootstrap, '-t', topic, '-p', String(partition), '-X', 'enable.idempotence=true']
  expect(await runCommand('kcat', args, { stdin: 'a book\n'.repeat(count) })).toMatchObject({ code: 0 })
}

function request(path: string, bearer: string | null): Promise<{ status: number | undefined; body: string }> {
  const headers = bearer === null ? {} : { authorization: `Bearer ${bearer}` }
  const ca = readFileSync(join(dir, 'ca.crt'))
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port: metricsPorts[0], path, headers, ca, agent: false }, (response) => {
      resolve(text(response).then((body) => ({ status: response.statusCode, body })))
    }).on('error', reject)
  })
}

test('sums over the nodes count everything once', async () => {
  await expectValues({ 'sum(kafka_controller_kafkacontroller_activebrokercount)': 3 })
  await admin.topics.create([
    {
      name: 'orders',
      assignments: [
        [1, 2, 3],
        [2, 3, 1],
        [3, 1, 2],
      ],
    },
    { name: 'pair', assignments: [[2, 3]] },
    { name: 'single', assignments: [[3]] },
  ])
  for (const partition of [0, 1, 2]) await produce('orders', partition, 10)
  const offsets = [0, 1, 2].map((partition) => ({ topic: 'orders', partition, offset: 4 }))
  for (const group of ['billing', 'shipping']) await admin.groups.commit(group, offsets)
  await expectValues({
    kafka_brokers: 3,
    'count(kafka_broker_info)': 3,
    'kafka_topic_partitions{topic="orders"}': 3,
    'sum(kafka_topic_partition_replicas{topic="orders"})': 9,
    'sum(kafka_cluster_partition_replicascount{topic="orders"})': 9,
    'sum(kafka_topic_partition_in_sync_replica{topic="orders"})': 9,
    'sum(kafka_topic_partition_current_offset{topic="orders"})': 30,
    'sum(kafka_server_brokertopicmetrics_messagesin_total{topic="orders"})': 30,
    'sum(kafka_consumergroup_lag{consumergroup="billing"})': 18,
    'sum(kafka_consumergroup_lag{consumergroup="shipping"})': 18,
    'sum(kafka_cluster_partition_atminisr)': 2,
    'sum(kafka_server_replicamanager_underminisrpartitioncount)': 0,
    'sum(ottla_follower_lag_records)': 0,
    'count(process_open_fds > 10)': 3,
  })
})

test('the quorum has one leader that appends, and two followers that fetch', async () => {
  const inState = (state: string): string =>
    `and on (pod) kafka_server_raftmetrics_current_state{current_state="${state}"}`
  await expectValues({
    [`count(kafka_server_raftmetrics_append_records_rate > 0 ${inState('leader')})`]: 1,
    [`count(kafka_server_raftmetrics_commit_latency_avg > 0 ${inState('leader')})`]: 1,
    [`count(kafka_server_raftmetrics_current_vote == kafka_server_raftmetrics_current_leader ${inState('leader')})`]: 1,
    [`count(kafka_server_raftmetrics_fetch_records_rate > 0 ${inState('follower')})`]: 2,
    [`count(irate(kafka_server_raftchannelmetrics_incoming_byte_total[1m]) > 0 ${inState('follower')})`]: 2,
  })
})

test("Strimzi's panels, selectors and alerts have data", async ({ skip }) => {
  const queries = strimziQueries(process.env['STRIMZI_CHECKOUT'] ?? skip('STRIMZI_CHECKOUT is not set'))
  expect(queries).toHaveLength(76)
  for (const [name, query] of queries) {
    const hasData = async (): Promise<boolean> => (await prometheus.values(query)).some(Number.isFinite)
    await expect.poll(hasData, { ...PATIENTLY, message: `${name}: ${query}` }).toBe(true)
  }
})

test('no name is malformed, and no series is repeated', async () => {
  const { status, body } = await request('/metrics', token)
  expect(status).toBe(200)
  expect(body.match(/^# TYPE \w*(__|_total_total|_count_count|persec|_ ).*/gm)).toBeNull()
  const series = body.match(/^\w.* /gm)!
  expect(series).toEqual([...new Set(series)])
})

test('a lost broker shows in the ISR, the follower lag and the alerts, until it returns', async () => {
  await expectValues({ [SHRINKS]: 0, [EXPANSIONS]: 0 })
  await nodes[2]!.kill()
  await expectValues({ 'sum(kafka_topic_partition_in_sync_replica{topic="orders"})': 6 })
  await produce('orders', 0, 12_000)
  // Three partitions each of orders and __consumer_offsets, and one of pair.
  const affected = 7
  await expectValues({
    [SHRINKS]: affected,
    'sum(ottla_follower_lag_records{follower="3"})': 12_000,
    'sum(kafka_cluster_partition_atminisr{topic="orders"})': 3,
    'sum(kafka_cluster_partition_underminisr)': 1,
    'sum(kafka_topic_partition_leader_is_preferred{topic="orders"})': 2,
    'sum(kafka_controller_kafkacontroller_offlinepartitionscount)': 1,
    'kafka_topic_partitions{topic="single"}': 1,
    'kafka_topic_partition_leader{topic="single"}': -1,
    'count(ALERTS{alertname=~"KafkaPartitionsAtMinIsr|KafkaWritesRefused|KafkaFollowerBehind"})': 3,
  })
  await admin.topics.delete('single')
  await nodes[2]!.start()
  await expectValues({
    [EXPANSIONS]: affected,
    [UNCLEAN_ELECTIONS]: 0,
    'sum(ottla_follower_lag_records)': 0,
    'sum(kafka_server_replicafetchermanager_maxlag)': 0,
    ALERTS: null,
  })
})

test('series disappear with their groups and topics', async () => {
  await admin.groups.delete('shipping')
  await expectValues({ '{consumergroup="shipping"}': null, 'count(kafka_consumergroup_lag)': 3 })
  await admin.topics.delete(['orders', 'pair'])
  await expectValues({ 'absent({topic=~"orders|pair|single"}) and on () sum(up) == 3': 1 })
})

test('the port serves only the metrics, and only with the current token', async () => {
  const statusWith = async (bearer: string | null): Promise<unknown> => (await request('/metrics', bearer)).status
  const rotated = 'r'.repeat(32)
  for (const wrong of [null, '', token.slice(1), rotated]) expect(await statusWith(wrong)).toBe(401)
  expect(await request('/', token)).toMatchObject({ status: 404 })
  await expect(fetch(`http://127.0.0.1:${metricsPorts[0]}/metrics`)).rejects.toThrow('fetch failed')
  writeFileSync(tokenFile, `${rotated}\n`)
  await expect.poll(() => statusWith(rotated), PATIENTLY).toBe(200)
  expect(await statusWith(token)).toBe(401)
  writeFileSync(tokenFile, '')
  await expect.poll(() => statusWith(rotated), PATIENTLY).toBe(401)
  expect(await statusWith(null)).toBe(401)
  writeFileSync(tokenFile, token)
})

test('the port presents a renewed certificate without a restart', async () => {
  const renewed = dataOf(parseManifests(renderChart()), 'Secret', 'kafka-tls')
  for (const [name, content] of Object.entries(renewed)) writeFileSync(join(dir, name), content)
  await expect.poll(() => request('/metrics', token), PATIENTLY).toMatchObject({ status: 200 })
})

test.each([
  ['ottla.metrics.token.file=', 'also requires ottla.metrics.token.file'],
  ['ottla.metrics.token.file=/dev/null', 'at least 32'],
  ['ottla.metrics.certificate.listener=PLAINTEXT', 'SSL or SASL_SSL'],
])('a node does not start with %s', async (override, message) => {
  await expect(runOttla(['start', '-c', nodes[0]!.properties, '--override', override])).rejects.toThrow(message)
})
