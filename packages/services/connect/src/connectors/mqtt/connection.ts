/** One connection to an MQTT broker. Accepts the settings of Confluent's connectors. */

import type * as mqtt from 'mqtt'
import { boolean, int, list, password, string } from '../../config/key.ts'
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'
import type { ConfigDef, ConfigDefOf } from '../../config/read.ts'
import type { TaskContext } from '../../connector.ts'
import { cappedTimeout } from '../../timers.ts'
import { importOptional } from '../import-optional.ts'

export interface ConnectionConfig {
  readonly 'mqtt.server.uri': readonly string[]
  readonly 'mqtt.username': string
  readonly 'mqtt.password': string
  readonly 'mqtt.qos': number
  readonly 'mqtt.clean.session.enabled': boolean
  readonly 'mqtt.connect.timeout.seconds': number
  readonly 'mqtt.keepalive.interval.seconds': number
}

const isAddress = (uri: string): boolean => /^(tcp|mqtt|ssl|mqtts|ws|wss):\/\//.test(uri) && URL.canParse(uri)

export const connectionConfig: ConfigDefOf<ConnectionConfig> = {
  'mqtt.server.uri': list('The brokers: `tcp://HOST:PORT`, or `ssl://` for TLS.', {
    check: (uris: readonly string[]) => (uris.length > 0 && uris.every(isAddress) ? null : 'Must be tcp://HOST:PORT'),
  }),
  'mqtt.username': string('The user name.', { default: '' }),
  'mqtt.password': password('The password of the user.', { default: '' }),
  'mqtt.qos': int(
    '0: messages may be lost. 1: they may be doubled. 2, only for the sink: neither, as far as the MQTT broker is concerned.',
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
  noEffect('The connector has its own limit for waiting messages, and reconnects until it succeeds.', [
    'records.buffer.queue.*',
    'max.retry.time.ms',
  ]),
  refused('Specify your certificate authority in the environment variable NODE_EXTRA_CA_CERTS, and use a password.', [
    'mqtt.ssl.*',
  ]),
]

type Context = Pick<TaskContext<ConfigDef>, 'name' | 'signal' | 'logger'>

/**
 * Resolves once connected, or when `signal` aborts. The client reconnects automatically, and its id is stable across
 * restarts, so the broker resumes the session.
 */
export async function connectMqtt(
  config: ConnectionConfig,
  { name, signal, logger }: Context,
  onMessage: ((client: mqtt.MqttClient, ...args: Parameters<mqtt.MqttClient['handleMessage']>) => void) | null = null,
): Promise<mqtt.MqttClient> {
  const { connect } = (await importOptional('mqtt', 'MQTT')) as typeof mqtt
  const client = connect({
    servers: config['mqtt.server.uri'].map(serverOf),
    clientId: name,
    clean: config['mqtt.clean.session.enabled'],
    connectTimeout: cappedTimeout(config['mqtt.connect.timeout.seconds'] * 1000),
    keepalive: config['mqtt.keepalive.interval.seconds'],
    ...(config['mqtt.username'] === '' ? {} : { username: config['mqtt.username'], password: config['mqtt.password'] }),
  })
  // Messages from a resumed session arrive immediately on connecting.
  if (onMessage !== null) client.handleMessage = (packet, done) => onMessage(client, packet, done)
  await new Promise<void>((resolve, reject) => {
    client.once('connect', () => resolve())
    signal.addEventListener('abort', () => resolve(), { once: true })
    client.on('error', (error) => {
      logger.log('warn', 'the MQTT broker cannot be used', { connector: name, error: messageOf(error) })
      // Numeric codes are refusals by the broker, such as for a wrong password.
      if (typeof (error as { code?: unknown }).code === 'number') reject(error)
    })
  }).catch((error: unknown) => {
    client.end(true)
    throw error
  })
  return client
}

function serverOf(uri: string): { protocol: 'mqtt'; host: string; port: number } {
  const { protocol, hostname, port } = new URL(uri.replace(/^tcp:/, 'mqtt:').replace(/^ssl:/, 'mqtts:'))
  return {
    protocol: protocol.slice(0, -1) as 'mqtt',
    host: hostname,
    port: Number(port) || (protocol === 'mqtts:' ? 8883 : 1883),
  }
}

/** If a host has several addresses, Node throws an AggregateError without a message. */
function messageOf(error: Error): string {
  return error.message === '' ? String((error as { code?: unknown }).code) : error.message
}
