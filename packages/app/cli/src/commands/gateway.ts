/** `ottla gateway`: REST and server-sent events for any Kafka cluster. */
import { setFlagsFromString } from 'node:v8'
import { startGateway } from '@ottla/host'
import { GATEWAY_PORT } from '@ottla/host/addresses'
import { CliError, ShutdownSignal } from '@ottla/host/process'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, resolveCluster, withKafka } from '../connection/cluster.ts'
import { SHARE_REGISTRY_LOGIN, serviceRegistry } from '../connection/registry-address.ts'
import { collect } from '../input/collect.ts'
import { parsePortOption } from '../input/port.ts'
import { type ServicePortOptions, serviceTls } from '../input/service-port.ts'

interface GatewayOptions extends ClusterOptions, ServicePortOptions {
  readonly port: number
  readonly host: string
  readonly registry?: string
  readonly shareRegistryLogin?: boolean
  readonly advertisedUrl?: string
  readonly allowOrigin: readonly string[]
  readonly trustedProxies?: string
  readonly mqttPort?: number
  readonly mqttRoute: readonly string[]
  readonly mqttMaxPacket?: number
}

export function gateway(command: Command): void {
  addClusterOptions(command)
    .description('runs the REST, server-sent events and MQTT gateway')
    .option('--port <port>', 'port to listen on', parsePortOption, GATEWAY_PORT)
    .option('--host <address>', 'address to listen on; remote access requires a cluster with SASL', '127.0.0.1')
    .option('-r, --registry <url>', 'Schema Registry URL (default: schema.registry.url, $OTTLA_REGISTRY, then none)')
    .option(...SHARE_REGISTRY_LOGIN)
    .option(
      '--allow-origin <origin>',
      'a browser origin that may call the gateway (CORS); may be repeated',
      collect,
      [],
    )
    .option('--advertised-url <url>', "this instance's own URL, for REST consumers behind a load balancer")
    .option('--certificate <file>', 'serve HTTPS with the certificate and private key in this PEM file')
    .option(
      '--trusted-proxies <networks>',
      'proxies whose X-Forwarded-For header is trusted for logins, such as 10.0.0.0/8',
    )
    .option('--allow-plaintext', 'allow remote access without TLS')
    .option(
      '--mqtt-port <port>',
      'accept MQTT publishers on this port, usually 1883, or 8883 with TLS',
      parsePortOption,
    )
    .option(
      '--mqtt-route <filter=topic>',
      'route MQTT messages that match the filter to a topic; may be repeated',
      collect,
      [],
    )
    .option('--mqtt-max-packet <bytes>', 'maximum MQTT packet size (default: 262144)', Number)
    .addHelpText(
      'after',
      `
If the cluster uses SASL, each caller logs in with its own credentials. Gateways with the same $OTTLA_GATEWAY_SECRET
accept each other's tokens. \`ottla dev\` already includes a gateway.

Examples:
  ottla gateway -b kafka-1:9092 --allow-origin http://localhost:3000
  ottla gateway --mqtt-port 1883 --mqtt-route 'rooms/+/heat=heat'
  ottla gateway --config client.properties --host 0.0.0.0 --certificate node.pem`,
    )
    .action(run)
}

async function run(options: GatewayOptions): Promise<void> {
  const { host, mqttPort, mqttRoute: routes, mqttMaxPacket: maxPacketBytes } = options
  if (mqttPort === undefined && (routes.length > 0 || maxPacketBytes !== undefined)) {
    throw new CliError('the MQTT options require a port: add --mqtt-port 1883', { exitCode: 2 })
  }
  const { options: cluster } = await resolveCluster(options)
  // Without SASL a certificate would not help, so let the missing-SASL error surface instead.
  const tls = await serviceTls(cluster.sasl === undefined ? '127.0.0.1' : host, options)
  const server = await startGateway({
    host,
    port: options.port,
    tls,
    // MQTT 3.1.1 cannot tell a device why it was rejected, so the reason must be logged.
    cluster: mqttPort === undefined ? cluster : { ...cluster, logger: 'warn' },
    registry: await serviceRegistry(options),
    shareRegistryLogin: options.shareRegistryLogin,
    ownUrl: options.advertisedUrl,
    allowedOrigins: options.allowOrigin,
    secret: process.env['OTTLA_GATEWAY_SECRET'],
    trustedProxies: options.trustedProxies,
  })
  const stop = new ShutdownSignal()
  try {
    // Fail fast on a wrong bootstrap address.
    await withKafka(options, async () => {})
    const opened = await server.open()
    keepHeapSmallForListeners(opened)
    const listen = (on: number): Promise<string> =>
      opened.listenMqtt({ host, port: on, tls, routes, maxPacketBytes }).catch((error: Error) => {
        throw new CliError(`MQTT cannot start: ${error.message}`, { cause: error, exitCode: 2 })
      })
    const devices = mqttPort === undefined ? '' : `devices: ${await listen(mqttPort)}\n`
    const [bootstrap] = cluster.brokers as readonly [string]
    process.stdout.write(`gateway of ${bootstrap}: ${server.url}\n${devices}`)
    await stop.requested
  } finally {
    stop.close()
    await server.close()
  }
}

const MANY_LISTENERS = 100
const LISTENER_CHECK_INTERVAL_MS = 250

/**
 * Objects awaiting a subscriber's next event survive minor GCs. V8 would respond by growing the young generation to 128
 * MB, and the old generation to three times its live size. Preventing that doubles the CPU time of large produce
 * requests, so it waits for many listeners.
 */
function keepHeapSmallForListeners(gateway: { readonly listenerCount: number }): void {
  const timer = setInterval(() => {
    if (gateway.listenerCount < MANY_LISTENERS) return
    clearInterval(timer)
    setFlagsFromString('--semi-space-growth-factor=1')
    setFlagsFromString('--heap-growing-percent=20')
  }, LISTENER_CHECK_INTERVAL_MS).unref()
}
