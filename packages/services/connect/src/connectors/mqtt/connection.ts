/** One connection to an MQTT broker. Accepts the settings of Confluent's connectors. */

import type * as mqtt from 'mqtt'
import { boolean, int, list, password, string } from '../../config/key.ts'
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'
import type { ConfigDef, ConfigDefOf } from '../../config/read.ts'
import type { TaskContext } from '../../connector.ts'
import { cappedTimeout } from '../../timers.ts'
import { importOptional } from '../import-optional.ts'
import { messageOf } from '../reconnect.ts'

export interface ConnectionConfig {
  readonly 'mqtt.server.uri': readonly string[]
  readonly 'mqtt.username': string
  readonly 'mqtt.password': string
  readonly 'mqtt.qos': number
  readonly 'mqtt.clean.session.enabled': boolean
  readonly 'mqtt.connect.timeout.seconds': number
  readonly 'mqtt.keepalive.interval.seconds': number
}

const DEFAULT_PORTS: Readonly<Record<string, number>> = { mqtt: 1883, mqtts: 8883, ws: 80, wss: 443 }
/** The CONNACK codes for an unsupported version, in MQTT 3 and 5. */
const UNSUPPORTED_VERSION_CODES: readonly unknown[] = [1, 132]
const SESSION_NEVER_EXPIRES = 2 ** 32 - 1

const isAddress = (uri: string): boolean => /^(tcp|mqtt|ssl|mqtts|ws|wss):\/\//.test(uri) && URL.canParse(uri)

export const connectionConfig: ConfigDefOf<ConnectionConfig> = {
  'mqtt.server.uri': list(
    'The brokers: `tcp://HOST:PORT`, `ssl://` for TLS, or `ws://` or `wss://` with a path for WebSockets.',
    {
      check: (uris: readonly string[]) => (uris.length > 0 && uris.every(isAddress) ? null : 'Must be tcp://HOST:PORT'),
    },
  ),
  'mqtt.username': string('The user name.', { default: '' }),
  'mqtt.password': password("The user's password.", { default: '' }),
  'mqtt.qos': int(
    'The MQTT quality of service. 0: messages may be lost. 1: messages may be duplicated. 2 (sink only): exactly once between the connector and the MQTT broker. The sink then keeps up to 10 messages in flight, which the broker must allow. The source refuses 2, because its client would acknowledge a message too early.',
    {
      default: 0,
      oneOf: ['0', '1', '2'],
    },
  ),
  'mqtt.clean.session.enabled': boolean('If false, the broker keeps messages while the connector is unavailable.', {
    default: true,
  }),
  'mqtt.connect.timeout.seconds': int('The connection timeout.', { default: 30 }),
  'mqtt.keepalive.interval.seconds': int('The keep-alive interval.', { default: 60 }),
}

export const otherMqttSettings: readonly OtherSettings[] = [
  noEffect('The connector needs no license.', ['confluent.license', 'confluent.topic', 'confluent.topic.*']),
  noEffect('The connector applies its own limit to buffered messages, and reconnects until it succeeds.', [
    'records.buffer.queue.*',
    'max.retry.time.ms',
  ]),
  refused('Specify your certificate authority in the environment variable NODE_EXTRA_CA_CERTS, and use a password.', [
    'mqtt.ssl.*',
  ]),
]

type Context = Pick<TaskContext<ConfigDef>, 'signal' | 'reportRetry'>

/**
 * Resolves once connected, or when `signal` aborts. The client reconnects after any failure, and reports the reason.
 * The broker resumes the session of `clientId`, and disconnects any other client with that id.
 */
export async function connectMqtt(
  config: ConnectionConfig,
  clientId: string,
  { signal, reportRetry }: Context,
  onMessage: ((client: mqtt.MqttClient, ...args: Parameters<mqtt.MqttClient['handleMessage']>) => void) | null = null,
): Promise<mqtt.MqttClient> {
  const { connect } = (await importOptional('mqtt', 'MQTT')) as typeof mqtt
  const servers = config['mqtt.server.uri'].map(parseServerUri)
  const client = connect({
    servers,
    transformWsUrl: (url, { protocol, host, port }) =>
      servers.find((server) => server.protocol === protocol && server.host === host && server.port === port)?.url ??
      url,
    // With MQTT 3, a broker also acknowledges the messages that it drops.
    protocolVersion: onMessage === null ? 5 : 4,
    properties: { sessionExpiryInterval: config['mqtt.clean.session.enabled'] ? 0 : SESSION_NEVER_EXPIRES },
    clientId,
    // A broker also refuses logins while it starts, or while its authentication backend is down.
    reconnectOnConnackError: true,
    resubscribe: false,
    clean: config['mqtt.clean.session.enabled'],
    connectTimeout: cappedTimeout(config['mqtt.connect.timeout.seconds'] * 1000),
    keepalive: config['mqtt.keepalive.interval.seconds'],
    ...(config['mqtt.username'] === '' ? {} : { username: config['mqtt.username'], password: config['mqtt.password'] }),
  })
  // Messages from a resumed session arrive immediately on connecting.
  if (onMessage !== null) client.handleMessage = (packet, done) => onMessage(client, packet, done)
  let lastError: (Error & { readonly code?: unknown }) | null = null
  let hasConnected = false
  client.on('error', (error) => (lastError = error))
  client.on('close', () => {
    const reason = lastError === null ? 'it closed the connection' : messageOf(lastError)
    if (!client.disconnecting) reportRetry(`the MQTT broker is unavailable: ${reason}`)
    // Some brokers refuse a version by closing the connection. So does a proxy during an outage, so attempts alternate.
    const mayRefuseVersion = lastError === null ? !hasConnected : UNSUPPORTED_VERSION_CODES.includes(lastError.code)
    if (onMessage === null && mayRefuseVersion) {
      client.options.protocolVersion = client.options.protocolVersion === 5 ? 4 : 5
    }
    lastError = null
  })
  client.on('connect', () => {
    hasConnected = true
    reportRetry(null)
  })
  await new Promise<void>((resolve) => {
    client.once('connect', () => resolve())
    signal.addEventListener('abort', () => resolve(), { once: true })
    if (signal.aborted) resolve()
  })
  return client
}

function parseServerUri(uri: string): { protocol: 'mqtt'; host: string; port: number; url: string } {
  const url = new URL(uri.replace(/^tcp:/, 'mqtt:').replace(/^ssl:/, 'mqtts:'))
  const protocol = url.protocol.slice(0, -1) as 'mqtt'
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1')
  return { protocol, host, port: Number(url.port) || DEFAULT_PORTS[protocol]!, url: url.href }
}
