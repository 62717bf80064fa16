// Runs every query of the Grafana dashboard and of the alert rules in `deploy`. A real Prometheus reads the metrics of
// a broker while clients write and read, and each query must find data.

import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { rootDir } from '../harness/cache.ts'
import { runCommand, startChild, stopChild, until } from '../harness/process.ts'
import { ALERT_RULES, startPrometheus } from '../harness/prometheus.ts'
import { runOttla } from '../harness/targets/ottla.ts'
import { alertQueries } from './dashboard-queries.ts'

const LIMIT_MS = 60_000
const MAIN = join(rootDir, 'packages', 'app', 'cli', 'src', 'main.ts')

interface Dashboard {
  readonly panels: readonly { readonly title: string; readonly targets?: readonly { readonly expr: string }[] }[]
}

/**
 * The queries by their names. Grafana replaces the variables. The condition of an alert is false here, so only its left
 * side is a query.
 */
function queries(): Map<string, string> {
  const text = readFileSync(join(rootDir, 'deploy', 'grafana', 'ottla.json'), 'utf8')
  const found = new Map<string, string>()
  for (const { title, targets = [] } of (JSON.parse(text) as Dashboard).panels) {
    for (const [at, { expr }] of targets.entries()) {
      const query = expr.replaceAll('$__rate_interval', '10s').replaceAll(/\$(topic|consumergroup)/g, '.*')
      found.set(`${title}${at === 0 ? '' : `, query ${at + 1}`}`, query)
    }
  }
  const all = [...found, ...alertQueries(readFileSync(ALERT_RULES, 'utf8'))]
  // One broker has no followers. cluster-metrics.test.ts checks their lag, and pipelines/source-safety the slots.
  // Throttles and long transactions have series only during an incident: see the server's incidents.test.ts.
  // The balancer is off by default.
  const absent = /ottla_balancer|ottla_follower_lag_records|ottla_connect_slot|ottla_client_throttle|ottla_transaction/
  return new Map(all.filter(([, query]) => !absent.test(query)))
}

const dir = mkdtempSync(join(tmpdir(), 'interop-metrics-'))
const [kafkaPort, httpPort] = [await freePort(), await freePort()]
const address = `127.0.0.1:${kafkaPort}`
const ports = ['--kafka-port', String(kafkaPort), '--http-port', String(httpPort)]
const broker = startChild(process.execPath, [MAIN, 'dev', '--data', join(dir, 'data'), '--topic', 'orders:2', ...ports])
const prometheus = await startPrometheus(dir, { static_configs: [{ targets: [`127.0.0.1:${httpPort}`] }] })

await until(
  'the broker is ready',
  LIMIT_MS,
  async () => {
    if (broker.ended()) throw new Error(broker.output())
    const response = await fetch(`http://127.0.0.1:${httpPort}/readyz`).catch(() => null)
    return response?.ok === true ? true : undefined
  },
  () => broker.output(),
)
const producer = startChild('kcat', ['-P', '-b', address, '-t', 'orders'])
const writing = setInterval(() => producer.process.stdin.write('a book\n'), 50)
const reader = startChild('kcat', ['-C', '-b', address, '-t', 'orders', '-q'])
// This group reads some records and stops, so it falls behind.
const group = ['kafka', 'console-consumer', '--bootstrap-server', address, '--topic', 'orders', '--group', 'billing']
const slow = await runCommand(process.execPath, [MAIN, ...group, '--from-beginning', '--max-messages', '3'])
if (slow.code !== 0) throw new Error(slow.stderr)

const source = startChild(process.execPath, [
  MAIN,
  'dev',
  '--memory',
  '--json',
  '--topic',
  'copied',
  '--kafka-port',
  '0',
  '--http-port',
  '0',
])
const from = await until(
  'the source is ready',
  LIMIT_MS,
  () => /"kafka":"([^"]+)"/.exec(source.output())?.[1],
  () => source.output(),
)
const mirror = await runCommand(process.execPath, [
  MAIN,
  'mirror',
  'create',
  'dr',
  '--from',
  from,
  '--topics',
  'copied',
  '-b',
  address,
])
if (mirror.code !== 0) throw new Error(mirror.stderr)

await runOttla(['topic', 'create', 'history', '-c', 'remote.storage.enable=true', '-b', address])

for (const [name, query] of queries()) {
  test(`${name}: ${query}`, async () => {
    await until('the query finds data', LIMIT_MS, async () => {
      return (await prometheus.values(query)).length > 0 ? true : undefined
    })
  })
}

afterAll(async () => {
  clearInterval(writing)
  for (const child of [producer, reader, prometheus.child, broker, source]) await stopChild(child)
})

test('Prometheus evaluates all alerts, and none fires', async () => {
  interface Rule {
    readonly name: string
    readonly health: string
    readonly state: string
  }
  const rules = await until('all rules are evaluated', LIMIT_MS, async () => {
    const found = await prometheus.ask<{ readonly groups: readonly { readonly rules: readonly Rule[] }[] }>('rules')
    const all = (found?.groups ?? []).flatMap((one) => one.rules)
    return all.length > 0 && all.every(({ health }) => health !== 'unknown') ? all : undefined
  })
  const wrong = rules.filter(({ health, state }) => health !== 'ok' || state === 'firing')
  if (wrong.length > 0) throw new Error(JSON.stringify(wrong))
})

test('alerts name the client, partition or transaction behind an incident', async () => {
  const result = await runCommand('promtool', ['test', 'rules', ALERT_RULES.replace(/yml$/, 'test.yml')])
  if (result.code !== 0) throw new Error(result.stdout + result.stderr)
})
