/** `ottla mcp`: an MCP server for any Kafka cluster. */
import { MetricRegistry } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { Console, SearchLimit } from '@ottla/console'
import { startHttp } from '@ottla/host'
import { hasCredentials, ServiceLogin } from '@ottla/host/login'
import { CliError, ottlaCommand, ShutdownSignal, VERSION } from '@ottla/host/process'
import { type McpOptions, mcpOverHttp, mcpOverStdio } from '@ottla/mcp'
import { RegistryFallback } from '@ottla/platform'
import { Masks, RegistryClient } from '@ottla/schema'
import { lineLogger, NodeClock, parseSearchLimit } from '@ottla/server'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, resolveCluster } from '../connection/cluster.ts'
import { selectClusters } from '../connection/console-clusters.ts'
import { addRegistryOptions } from '../connection/registry-options.ts'
import { parseDurationMs } from '../input/offset-position.ts'
import { parsePortOption } from '../input/port.ts'
import { printNote } from '../output/print.ts'
import { selectedRows } from '../sql/selected-rows.ts'
import type { ServerOption } from '../sql/server-session.ts'

interface Options extends ClusterOptions, ServerOption {
  readonly registry?: string
  readonly connect?: string
  readonly port?: number
  readonly allowWrites?: boolean
  readonly maxResultBytes: string
  readonly timeout: string
}

const HOST = '127.0.0.1'
const PARTS = ['key', 'value'] as const

export function mcp(command: Command): void {
  addRegistryOptions(addClusterOptions(command))
    .description('runs a Model Context Protocol server for AI agents on standard input and output')
    .option('--connect <url>', 'Kafka Connect REST URL (default: $OTTLA_CONNECT, then http://127.0.0.1:8083)')
    .option('--server <url>', 'the SQL server whose streams and tables can be queried (default: as for `ottla sql`)')
    .option('--no-server', 'query topics only, without a SQL server')
    .option(
      '--port <port>',
      `serve HTTP at http://${HOST}:PORT/mcp instead, with $OTTLA_MCP_TOKEN as the bearer token`,
      parsePortOption,
    )
    .option('--allow-writes', 'add tools that create topics, produce records, and pause or restart connectors')
    .option('--max-result-bytes <bytes>', 'maximum size of a result', '40000')
    .option('--timeout <duration>', 'timeout for each tool call', '20s')
    .addHelpText(
      'after',
      `
The agent acts with this client's permissions. Tagged fields are always masked, and no tool deletes anything.

Examples:
  claude mcp add kafka -- npx ottla mcp
  ottla mcp --profile prod --registry https://schemas.example.com`,
    )
    .action(serve)
}

async function serve(options: Options): Promise<void> {
  const maxResultBytes = Number(options.maxResultBytes)
  const timeoutMs = parseDurationMs(options.timeout)
  if (!Number.isInteger(maxResultBytes) || maxResultBytes < 1000 || maxResultBytes > 10_000_000) {
    throw new CliError('--max-result-bytes must be a number from 1000 to 10000000', { exitCode: 2 })
  }
  if (timeoutMs < 1 || timeoutMs > 3_600_000) throw new CliError('--timeout must be from 1ms to 1h', { exitCode: 2 })
  const list = (text: string | undefined): string[] => (text === undefined ? [] : [text])
  const [chosen] = await selectClusters({
    ...options,
    brokers: list(options.brokers),
    profile: list(options.profile),
    registry: list(options.registry),
    connect: list(options.connect),
  })
  const { url: registry, isConfigured: isRegistryConfigured } = chosen!.services.registry!
  const worker = chosen!.services.worker!.url
  const client = (await resolveCluster(chosen!.options)).options
  const token = process.env['OTTLA_MCP_TOKEN'] || null
  if (options.port !== undefined && token === null && hasCredentials(client)) {
    const problem = 'With --port, every user of this machine could use your Kafka credentials'
    throw new CliError(`${problem}. Set OTTLA_MCP_TOKEN to a secret, and pass it to the agent as its bearer token`, {
      exitCode: 2,
    })
  }
  // The server starts even if the cluster is down. Each tool call then reports the failure.
  const clock = new NodeClock()
  await using kafka = new Kafka({ ...client, clientId: 'ottla-mcp' })
  const webConsole = new Console({
    connect: () => kafka,
    clock,
    logger: lineLogger(clock, 'info', (line) => process.stderr.write(line)),
    bootstrap: (client.brokers as readonly [string])[0],
    command: ottlaCommand(),
    searchLimit: new SearchLimit(clock, parseSearchLimit('the limit of searches', undefined)),
    registry,
    isRegistryConfigured,
    worker,
    connectClusters: chosen!.services.connectClusters,
  })
  const registryClient = new RegistryClient(registry)
  const masks = new Masks(registryClient, () => clock.monotonic())
  const fallback = new RegistryFallback(kafka, registryClient, { isConfigured: isRegistryConfigured })
  const hasTags: McpOptions['hasTags'] = async (topics) => {
    const source = { schema: null, declaredSubjects: await fallback.subjects() }
    const all = topics.flatMap((topic) => PARTS.map((part) => masks.of({ ...source, topics: [topic], part })))
    return (await Promise.all(all)).some(({ isNeeded }) => isNeeded)
  }
  const server: McpOptions = {
    console: webConsole,
    sql: (text, call) =>
      selectedRows({ kafka, registry: new RegistryClient(registry), isRegistryConfigured }, options, text, call),
    hasTags,
    controlResources: () => kafka.admin().cluster.controlResources(),
    version: VERSION,
    allowWrites: options.allowWrites === true,
    maxResultBytes,
    timeoutMs,
  }
  using stop = new ShutdownSignal()
  try {
    await (options.port === undefined ? serveStdio(server, stop) : serveHttp(server, stop, options.port, token))
  } finally {
    await webConsole.close()
  }
}

async function serveStdio(options: McpOptions, stop: ShutdownSignal): Promise<void> {
  if (process.stdin.isTTY) {
    printNote('Waiting for an MCP client on standard input. An agent starts this command: see --help')
  }
  const server = mcpOverStdio(options)
  await Promise.race([stop.requested, new Promise((resolve) => process.stdin.once('end', resolve))])
  await server.close()
}

async function serveHttp(
  options: McpOptions,
  stop: ShutdownSignal,
  requestedPort: number,
  token: string | null,
): Promise<void> {
  if (/\s/.test(token ?? '')) throw new CliError('OTTLA_MCP_TOKEN must not contain whitespace', { exitCode: 2 })
  const handler = mcpOverHttp(options)
  const fetch = async (request: Request): Promise<Response> => {
    if (new URL(request.url).pathname !== '/mcp') return new Response('The MCP server is at /mcp\n', { status: 404 })
    return await handler.fetch(request)
  }
  const login = token === null ? null : ServiceLogin.forToken(token)
  const app = login?.protectMcp({ fetch }) ?? { fetch }
  const metrics = new MetricRegistry()
  const http = await startHttp({
    host: HOST,
    port: requestedPort,
    metrics,
    notReady: options.console.notReady,
    fallback: () => app,
  })
  process.stdout.write(`MCP server: http://${HOST}:${http.address.port}/mcp\n`)
  await stop.requested
  await handler.close()
  await http.close()
  await login?.close()
}
