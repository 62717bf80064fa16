/** Publishes records with MQTT. Accepts the settings of Confluent's connector. */
import { forEachConcurrently } from '@ottla/base'
import { boolean } from '../../config/key.ts'
import { type Connector, type SinkTask, sinkConnector } from '../../connector.ts'
import { textOf } from '../../converters/simple.ts'
import { DataError, RetriableError } from '../../errors.ts'
import { errorClassifier } from '../reconnect.ts'
import { connectionConfig, connectMqtt, otherMqttSettings } from './connection.ts'

/** A broker stores QoS 2 messages until they are released. Beyond its limit, Mosquitto acknowledges but drops them. */
const MAX_IN_FLIGHT_QOS_2 = 10
const MAX_IN_FLIGHT = 500

/** The client has no codes for its own checks against the limits that the broker has announced. */
const classifyError = errorClassifier({
  codeOf: (error) => String((error as { code?: number }).code ?? (error as Error).message),
  // Packet too large, and invalid payload format.
  record: /^(?:149|153)$|Maximum Packet Size/,
  // Not authorized, and invalid topic name.
  permanent: /^(?:135|144)$|^Publish refused/,
})

export const mqttSink: Connector = sinkConnector({
  class: 'io.confluent.connect.mqtt.MqttSinkConnector',
  version: '1.0.0',
  otherSettings: otherMqttSettings,
  config: {
    ...connectionConfig,
    'mqtt.qos': { ...connectionConfig['mqtt.qos'], default: 1 },
    'mqtt.retained.enabled': boolean('Whether the broker keeps the last message of each topic for new subscribers.', {
      default: false,
    }),
  },
  open: async (context): Promise<SinkTask> => {
    const { config, signal } = context
    let problem: string | null = null
    const reportRetry = (reason: string | null): void => {
      problem = reason
      context.reportRetry(reason)
    }
    const client = await connectMqtt(config, context.instanceId ?? context.name, { signal, reportRetry })
    const options = { qos: config['mqtt.qos'] as 0, retain: config['mqtt.retained.enabled'] }
    const maxInFlight = config['mqtt.qos'] === 2 ? MAX_IN_FLIGHT_QOS_2 : MAX_IN_FLIGHT
    const stopped = new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()))
    return {
      write: async (records) => {
        if (!client.connected) throw new RetriableError(problem ?? 'the MQTT broker cannot be reached')
        const window = Math.min(maxInFlight, client.serverProperties?.receiveMaximum ?? Infinity)
        const sent = forEachConcurrently(records, window, async (record) => {
          const { topic, value, valueSchema } = record
          const payload =
            value instanceof Uint8Array ? Buffer.from(value) : value === null ? '' : textOf(valueSchema, value)
          await client.publishAsync(topic, payload, options).catch((error: Error) => {
            const message = `the MQTT broker did not accept a message for ${topic}: ${error.message}`
            const kind = classifyError(error)
            if (kind === 'record') return context.reject(record, new DataError(message))
            throw new (kind === 'transient' ? RetriableError : Error)(message)
          })
        })
        // The client resends unacknowledged messages after reconnecting.
        await Promise.race([sent, stopped])
        if (signal.aborted) throw new RetriableError('the connector stopped before all messages were acknowledged')
      },
      close: async () => {
        // With QoS 0, the last messages may still be in flight.
        await client.endAsync(!client.connected || config['mqtt.qos'] > 0)
      },
    }
  },
})
