/** `ottla console`: the console for any Kafka cluster. */
import { MetricRegistry } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { Console, SearchLimit } from '@ottla/console'
import { startHttp } from '@ottla/host'
import { defaultConnect, defaultRegistry } from '@ottla/host/addresses'
import { ConsoleLogin, hasCredentials } from '@ottla/host/login'
import { ottlaCommand, StopWish } from '@ottla/host/process'
import { lineLogger, NodeClock, searchLimitOf } from '@ottla/server'
import type { Command } from 'commander'
import { type ClusterOptions, clusterOf, withCluster, withKafka } from '../client/cluster.ts'
import { port } from '../input/port.ts'

interface ConsoleOptions extends ClusterOptions {
  readonly port: number
  readonly registry?: string
  readonly connect?: string
  readonly searchBytesPerSecond?: string
}

const HOST = '127.0.0.1'

export function webConsole(command: Command): void {
  withCluster(command)
    .description('shows a cluster in the browser: topics, consumers, brokers')
    .option('--port <port>', 'port of the console; if it is in use, the next free one from 8090 on', port, 8080)
    .option('--registry <url>', 'the schema registry (default: $OTTLA_REGISTRY, then http://127.0.0.1:8081)')
    .option('--connect <url>', 'a worker of Kafka Connect (default: $OTTLA_CONNECT, then http://127.0.0.1:8083)')
    .option(
      '--search-bytes-per-second <bytes>',
      'the limit for all searches together, or unlimited (default: 50000000)',
    )
    .addHelpText(
      'after',
      `
The console is only for this machine. If the client has a password or a certificate, the console asks for a login.
\`ottla dev\` has its own console.

Example:
  ottla console -b kafka-1:9092`,
    )
    .action(show)
}

/**
 * The demo uses its topics at once. For a moment after their creation, Apache Kafka can still answer that they do not
 * exist.
 */
const FOR_DEMO = { missingTopicTimeoutMs: 10_000 }

async function show(options: ConsoleOptions): Promise<void> {
  const bytesPerSecond = searchLimitOf('--search-bytes-per-second', options.searchBytesPerSecond)
  // A wrong address is an error now, and not only when the first page is opened.
  await withKafka(options, async () => {})
  const cluster = await clusterOf(options)
  const [bootstrap] = cluster.options.brokers as readonly [string]
  const clock = new NodeClock()
  const login = hasCredentials(cluster.options) ? new ConsoleLogin(cluster.options, clock) : null
  const shown = new Console({
    connect: (clientId) =>
      new Kafka({ ...cluster.options, clientId, ...(clientId.startsWith('demo-') ? FOR_DEMO : {}) }),
    clock,
    logger: lineLogger(clock, 'info', (line) => process.stderr.write(line)),
    bootstrap,
    command: ottlaCommand(),
    searchLimit: new SearchLimit(clock, bytesPerSecond),
    registry: options.registry ?? defaultRegistry(),
    worker: options.connect ?? defaultConnect(),
    ...(login === null ? {} : { user: login.principal }),
  })
  const app = login?.protect(shown.app) ?? shown.app
  const http = await startHttp({
    host: HOST,
    port: options.port,
    metrics: new MetricRegistry(),
    notReady: () => null,
    others: () => app,
  })
  const { port: actual } = http.address
  const note = options.port === 0 || actual === options.port ? '' : `   (port ${options.port} is in use)`
  process.stdout.write(`console of ${bootstrap}: http://${HOST}:${actual}${note}\n`)
  if (login !== null) process.stdout.write(`${login.advice}\n`)
  const stop = new StopWish()
  await stop.wanted
  stop.close()
  login?.close()
  await shown.close()
  await http.close()
}
