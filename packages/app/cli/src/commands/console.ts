/** `ottla console`: the console for any Kafka cluster. */
import { formatAddress, type IpNetwork, isLoopback, MetricRegistry } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { Console, clusterPath, clustersApp, SearchLimit } from '@ottla/console'
import { startHttp } from '@ottla/host'
import { onlyFromProxies, serviceAddresses, singleSignOnConsole, type UserSasl } from '@ottla/host/console'
import { hasCredentials, type ListedUser, readUsers, ServiceLogin } from '@ottla/host/login'
import { CliError, ottlaCommand, ShutdownSignal } from '@ottla/host/process'
import { lineLogger, NodeClock, parseBasePath, parseNetworks, parseSearchLimit } from '@ottla/server'
import type { Command } from 'commander'
import { addClusterOptions, withKafka } from '../connection/cluster.ts'
import {
  type ChosenCluster,
  type ClusterChoice,
  clientOptionsOf,
  selectClusters,
} from '../connection/console-clusters.ts'
import { collect } from '../input/collect.ts'
import { parsePortOption } from '../input/port.ts'
import { serviceTls } from '../input/service-port.ts'

interface ConsoleOptions extends ClusterChoice {
  readonly host: string
  readonly port: number
  readonly certificate?: string
  readonly basePath?: string
  readonly users?: string
  readonly searchBytesPerSecond?: string
  readonly trustedProxies?: string
}

type FetchHandler = ReturnType<ServiceLogin['protectConsole']>

export function webConsole(command: Command): void {
  addClusterOptions(command)
    .description('serves the web console for one or more clusters')
    .option('--host <address>', 'address to listen on', '127.0.0.1')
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
    .option('--read-only [clusters...]', 'reject every change, in all clusters or in the named ones')
    .option('--certificate <file>', 'serve HTTPS with the certificate and private key in this PEM file')
    .option('--trusted-proxies <networks>', 'TLS proxies that may connect and set X-Forwarded-For, such as 10.0.0.0/8')
    .option('--base-path <path>', 'serve the console below this URL path, such as /kafka')
    .option('--users <file>', 'console users, one per line: NAME=PASSWORD, or NAME=PASSWORD,read for a viewer')
    .addHelpText(
      'after',
      `
By default, the console accepts local connections only. It requires a login if the client settings include a password or certificate.
To host it for a team, add --host, TLS (--certificate or --trusted-proxies), and a login (--users, or the console.oidc.* properties).
\`ottla dev\` already includes a console.

Repeat --profile or -b for several clusters. -b NAME=host:port names a cluster.

Examples:
  ottla console -b kafka-1:9092
  ottla console --profile prod --profile test --registry prod=https://schemas.example.com
  ottla console -b eu=kafka-eu:9092 -b us=kafka-us:9092 --read-only eu
  ottla console --config console.properties --host 0.0.0.0 --certificate console.pem`,
    )
    .action(serveConsole)
  for (const option of command.options) {
    if (option.long === '--brokers' || option.long === '--profile') option.argParser(collect)
  }
}

/** The demo uses its topics right after creating them, when Apache Kafka may still report them as unknown. */
const DEMO_CLIENT_OPTIONS = { missingTopicTimeoutMs: 10_000 }
/** A browser opens up to six connections, and the default of 200 would not serve a team. */
const MAX_CONNECTIONS = 1000

/** The settings that all clusters share. */
interface Site {
  readonly basePath: string
  readonly searchBytesPerSecond: number
  readonly trustedProxies: readonly IpNetwork[]
  readonly users: readonly ListedUser[] | null
}

async function serveConsole(options: ConsoleOptions): Promise<void> {
  const { host } = options
  const trustedProxies = parseNetworks('--trusted-proxies', options.trustedProxies)
  const chosen = await selectClusters(options, { hasSingleSignOn: true })
  const site: Site = {
    basePath: basePathOf(options, chosen),
    searchBytesPerSecond: parseSearchLimit('--search-bytes-per-second', options.searchBytesPerSecond),
    trustedProxies,
    users: options.users === undefined ? null : await readUsers(options.users),
  }
  const clients = await Promise.all(chosen.map(clientOptionsOf))
  const publicUrls = chosen.flatMap(({ oidc }) => oidc?.publicUrl ?? [])
  const isShared = !isLoopback(host) || trustedProxies.length > 0 || publicUrls.length > 0 || site.basePath !== ''
  checkLogins(chosen, clients, site, isShared)
  const tls = await consoleTls(options, trustedProxies)
  const isSingleCluster = chosen.length === 1
  // Fail fast on a wrong bootstrap address. A shared console must also start during an outage, to report it.
  if (isSingleCluster && !isShared) await withKafka(chosen[0]!.options, async () => {})
  const all = chosen.map((cluster, index) =>
    createClusterConsole(cluster, clients[index]!, isSingleCluster ? '' : clusterPath(cluster.name), site),
  )
  const app = isSingleCluster
    ? all[0]!.app
    : clustersApp(new Map(all.map((clusterConsole) => [clusterConsole.name, clusterConsole.app])), site.basePath)
  const http = await startHttp({
    host,
    port: options.port,
    ...(tls !== undefined && { tls }),
    basePath: site.basePath,
    hasOwnLogin: isShared,
    maxConnections: MAX_CONNECTIONS,
    metrics: new MetricRegistry(),
    // With several clusters, the console is useful as long as it reaches one. A load balancer must keep a shared one.
    notReady: async () => {
      const reasons = isShared ? [null] : await Promise.all(all.map((clusterConsole) => clusterConsole.notReady()))
      return reasons.includes(null) ? null : reasons[0]!
    },
    fallback: () => (tls === undefined ? onlyFromProxies(app, trustedProxies) : app),
  })
  const url = `${tls === undefined ? 'http' : 'https'}://${formatAddress(http.address)}${site.basePath}`
  const lines = all.flatMap(({ title, path, advice }) => [`console of ${title}: ${url}${path}`, advice ?? []].flat())
  process.stdout.write(`${lines.join('\n')}\n`)
  const stop = new ShutdownSignal()
  await stop.requested
  stop.close()
  await Promise.all(all.map((clusterConsole) => clusterConsole.close()))
  await http.close()
}

function usageError(message: string): CliError {
  return new CliError(message, { exitCode: 2 })
}

function basePathOf({ basePath }: ConsoleOptions, chosen: readonly ChosenCluster[]): string {
  const paths = new Set(chosen.flatMap(({ oidc }) => oidc?.basePath ?? []))
  if (basePath !== undefined) paths.add(parseBasePath('--base-path', basePath))
  if (paths.size <= 1) return [...paths][0] ?? ''
  const listed = Array.from(paths, (path) => path || '/').join(' and ')
  throw usageError(`a console has one base path, but --base-path and console.oidc.public.url specify ${listed}`)
}

/** A cluster without a login relies on being reachable only from this machine. */
function checkLogins(
  chosen: readonly ChosenCluster[],
  clients: readonly KafkaOptions[],
  site: Site,
  isShared: boolean,
): void {
  if (site.users !== null) {
    if (chosen.some(({ oidc }) => oidc === null)) return
    throw usageError('--users applies to clusters without single sign-on, and every cluster here has it')
  }
  const unprotected = chosen.find(({ oidc }, index) => oidc === null && !hasCredentials(clients[index]!))
  if (!isShared || unprotected === undefined) return
  throw usageError(
    `cluster ${unprotected.name} does not use authentication, so other machines must not reach its console without a login: set the console.oidc.* properties for single sign-on, or pass --users a file with one NAME=PASSWORD line per user`,
  )
}

async function consoleTls(options: ConsoleOptions, proxies: readonly IpNetwork[]): ReturnType<typeof serviceTls> {
  const { host, certificate } = options
  if (certificate !== undefined) return await serviceTls(host, { certificate })
  if (isLoopback(host) || proxies.length > 0) return undefined
  throw usageError(
    `passwords and cookies would reach ${host} without TLS: specify a certificate with --certificate, or name your TLS proxy with --trusted-proxies`,
  )
}

interface ClusterConsole {
  readonly name: string
  readonly title: string
  /** The URL path after the base path. Empty if the console serves a single cluster. */
  readonly path: string
  /** Explains how to log in. null without a login. */
  readonly advice: string | null
  readonly app: FetchHandler
  readonly notReady: Console['notReady']
  readonly close: () => Promise<void>
}

/** Connects lazily, so that an unavailable cluster does not delay the others. */
function createClusterConsole(cluster: ChosenCluster, client: KafkaOptions, path: string, site: Site): ClusterConsole {
  const { name, services, oidc, isReadOnly, serviceTopics } = cluster
  const { basePath, trustedProxies } = site
  const [bootstrap] = client.brokers as readonly [string]
  const clock = new NodeClock()
  const rootLogger = lineLogger(clock, 'info', (line) => process.stderr.write(line))
  const logger = path === '' ? rootLogger : rootLogger.child(name)
  const searchLimit = new SearchLimit(clock, site.searchBytesPerSecond)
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
      logger,
      bootstrap,
      command: ottlaCommand(),
      searchLimit,
      basePath,
      isReadOnly,
      serviceTopics,
      ...serviceAddresses(services, sasl),
      isRegistryConfigured: services.registry?.isConfigured === true,
      ...(user === null ? {} : { user }),
    })
  const names = { name, title: `${path === '' ? bootstrap : name}${isReadOnly ? ' (read-only)' : ''}`, path }
  if (oidc !== null) {
    const { userClaim, usesServiceAccount, ...settings } = oidc
    const shared = usesServiceAccount ? createConsole(null, null) : undefined
    const signOn = singleSignOnConsole({
      settings,
      userClaim,
      path,
      cluster: client,
      trustedProxies,
      clock,
      logger,
      createConsole,
      shared,
    })
    const credentials = usesServiceAccount
      ? 'All users share the credentials in the client properties, within their roles'
      : "Each user's token replaces the credentials in the client properties"
    return {
      ...names,
      app: signOn.app,
      advice: `log in at ${oidc.publicUrl}${basePath}${path} through ${oidc.issuer}. ${credentials}`,
      notReady: async () => null,
      close: async () => {
        await Promise.all([signOn.close(), shared?.close()])
      },
    }
  }
  const access = passwordLogin(client, basePath + path || '/', site)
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

function passwordLogin(
  client: KafkaOptions,
  cookiePath: string,
  { users, trustedProxies }: Site,
): { login: ServiceLogin; principal: string | null; advice: string } | null {
  if (users === null) return hasCredentials(client) ? ServiceLogin.forConsole(client, cookiePath, trustedProxies) : null
  const login = ServiceLogin.forConsoleUsers(users, cookiePath, trustedProxies)
  return { login, principal: null, advice: 'log in with a name and password from the --users file' }
}
