/** `ottla console`: the console for any Kafka cluster. */
import { type IpNetwork, type Logger, MetricRegistry } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { Console, clusterPath, clustersApp, SearchLimit } from '@ottla/console'
import { startHttp } from '@ottla/host'
import { serviceAddresses, singleSignOnConsole, type UserSasl } from '@ottla/host/console'
import { hasCredentials, ServiceLogin } from '@ottla/host/login'
import { CliError, ottlaCommand, ShutdownSignal } from '@ottla/host/process'
import { lineLogger, NodeClock, parseNetworks, parseSearchLimit } from '@ottla/server'
import type { Command } from 'commander'
import { addClusterOptions, withKafka } from '../client/cluster.ts'
import { type ChosenCluster, type ClusterChoice, clientOptionsOf, selectClusters } from '../client/console-clusters.ts'
import { collect } from '../input/collect.ts'
import { parsePortOption } from '../input/port.ts'

interface ConsoleOptions extends ClusterChoice {
  readonly port: number
  readonly searchBytesPerSecond?: string
  readonly trustedProxies?: string
}

const HOST = '127.0.0.1'

export function webConsole(command: Command): void {
  addClusterOptions(command)
    .description('serves the web console for one or more clusters')
    .option('--port <port>', 'port to listen on', parsePortOption, 8080)
    .option(
      '--registry <[name=]url>',
      'Schema Registry URL (default for one cluster: $OTTLA_REGISTRY, then http://127.0.0.1:8081)',
      collect,
    )
    .option(
      '--connect <[name=]url>',
      'Kafka Connect REST URL (default for one cluster: $OTTLA_CONNECT, then http://127.0.0.1:8083)',
      collect,
    )
    .option(
      '--sql <[name=]url>',
      'SQL server URL (default for one cluster: $OTTLA_SQL, then http://127.0.0.1:8088)',
      collect,
    )
    .option(
      '--search-bytes-per-second <bytes>',
      'combined read rate of all searches in a cluster, or "unlimited" (default: 50000000)',
    )
    .option('--trusted-proxies <networks>', 'proxies whose X-Forwarded-For header is trusted, such as 127.0.0.1')
    .addHelpText(
      'after',
      `
The console accepts local connections only. It requires a login if the client settings include a password or certificate.
To share it with a team, set the console.oidc.* properties for single sign-on, and run a TLS proxy in front of it.
\`ottla dev\` already includes a console.

Repeat --profile or -b for several clusters. -b NAME=host:port names a cluster.

Examples:
  ottla console -b kafka-1:9092
  ottla console --profile prod --profile test --registry prod=https://schemas.example.com
  ottla console -b eu=kafka-eu:9092 -b us=kafka-us:9092`,
    )
    .action(serveConsole)
  for (const option of command.options) {
    if (option.long === '--brokers' || option.long === '--profile') option.argParser(collect)
  }
}

/** The demo uses its topics right after creating them, when Apache Kafka may still report them as unknown. */
const DEMO_CLIENT_OPTIONS = { missingTopicTimeoutMs: 10_000 }

async function serveConsole(options: ConsoleOptions): Promise<void> {
  const bytesPerSecond = parseSearchLimit('--search-bytes-per-second', options.searchBytesPerSecond)
  const proxies = parseNetworks('--trusted-proxies', options.trustedProxies)
  const chosen = await selectClusters(options, { hasSingleSignOn: true })
  const isSingleCluster = chosen.length === 1
  const publicUrls = chosen.flatMap(({ oidc }) => oidc?.publicUrl ?? [])
  // Fail fast on a wrong bootstrap address.
  if (isSingleCluster && publicUrls.length === 0) await withKafka(chosen[0]!.options, async () => {})
  const clients = await Promise.all(chosen.map(clientOptionsOf))
  if (publicUrls.length > 0) rejectUnprotectedClusters(chosen, clients)
  const all = chosen.map((cluster, index) =>
    createClusterConsole(
      cluster,
      clients[index]!,
      isSingleCluster ? '' : clusterPath(cluster.name),
      bytesPerSecond,
      proxies,
    ),
  )
  const app = isSingleCluster
    ? all[0]!.app
    : clustersApp(new Map(all.map((clusterConsole) => [clusterConsole.name, clusterConsole.app])))
  const http = await startHttp({
    host: HOST,
    port: options.port,
    publicUrls,
    metrics: new MetricRegistry(),
    // With several clusters, the console is useful as long as it reaches one.
    notReady: async () => {
      const reasons = await Promise.all(all.map((clusterConsole) => clusterConsole.notReady()))
      return reasons.includes(null) ? null : reasons[0]!
    },
    fallback: () => app,
  })
  const { port: actual } = http.address
  const lines = all.map(({ title, path, advice }) => {
    return `console of ${title}: http://${HOST}:${actual}${path}\n${advice === null ? '' : `${advice}\n`}`
  })
  process.stdout.write(lines.join(''))
  const stop = new ShutdownSignal()
  await stop.requested
  stop.close()
  await Promise.all(all.map((clusterConsole) => clusterConsole.close()))
  await http.close()
}

/** The proxy at a public URL would also expose a cluster that relies on being reachable only from this machine. */
function rejectUnprotectedClusters(chosen: readonly ChosenCluster[], clients: readonly KafkaOptions[]): void {
  const unprotected = chosen.find(({ oidc }, index) => oidc === null && !hasCredentials(clients[index]!))
  if (unprotected === undefined) return
  const message = `cluster ${unprotected.name} does not use authentication, so it cannot share a console with single sign-on`
  throw new CliError(message, { exitCode: 2 })
}

interface ClusterConsole {
  readonly name: string
  readonly title: string
  /** The URL path prefix. Empty if the console serves a single cluster. */
  readonly path: string
  /** Explains how to log in. null without a login. */
  readonly advice: string | null
  readonly app: ReturnType<ServiceLogin['protectConsole']>
  readonly notReady: Console['notReady']
  readonly close: () => Promise<void>
}

/** Connects lazily, so that an unavailable cluster does not delay the others. */
function createClusterConsole(
  { name, services, oidc }: ChosenCluster,
  client: KafkaOptions,
  path: string,
  bytesPerSecond: number,
  trustedProxies: readonly IpNetwork[],
): ClusterConsole {
  const [bootstrap] = client.brokers as readonly [string]
  const clock = new NodeClock()
  const rootLogger = lineLogger(clock, 'info', (line) => process.stderr.write(line))
  const logger = path === '' ? rootLogger : rootLogger.child(name)
  const searchLimit = new SearchLimit(clock, bytesPerSecond)
  const createConsole = (user: string | null, sasl: UserSasl | null): Console =>
    new Console({
      connect: (clientId) =>
        new Kafka({
          ...client,
          ...(sasl !== null && { sasl }),
          clientId,
          ...(clientId.startsWith('demo-') ? DEMO_CLIENT_OPTIONS : {}),
        }),
      clock,
      logger: user === null || sasl === null ? logger : withUser(logger, user),
      bootstrap,
      command: ottlaCommand(),
      searchLimit,
      ...serviceAddresses(services, sasl),
      ...(user === null ? {} : { user }),
    })
  const names = { name, title: path === '' ? bootstrap : name, path }
  if (oidc !== null) {
    const { userClaim, ...settings } = oidc
    return {
      ...names,
      ...singleSignOnConsole({
        settings,
        userClaim,
        path,
        cluster: client,
        trustedProxies,
        clock,
        logger,
        createConsole,
      }),
      advice: `log in at ${oidc.publicUrl}${path} through ${oidc.issuer}. Each user's token replaces the credentials in the client properties`,
      // Without a user, there are no credentials with which to probe the cluster.
      notReady: async () => null,
    }
  }
  const access = hasCredentials(client) ? ServiceLogin.forConsole(client, path || '/', trustedProxies) : null
  const shown = createConsole(access?.principal ?? null, null)
  return {
    ...names,
    advice: access?.advice ?? null,
    app: access?.login.protectConsole(shown.app) ?? shown.app,
    notReady: shown.notReady,
    close: async () => {
      await access?.login.close()
      await shown.close()
    },
  }
}

function withUser(logger: Logger, user: string): Logger {
  return {
    enabled: (level) => logger.enabled(level),
    log: (level, message, fields) => logger.log(level, message, { ...fields, user }),
    child: (name) => withUser(logger.child(name), user),
  }
}
