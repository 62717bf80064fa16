/** Messages of MQTT as records. The settings are those of Confluent's connector. */
import { list, string } from '../../config/key.ts'
import { type Connector, sourceConnector } from '../../connector.ts'
import { connectionConfig, connectMqtt, otherMqttSettings } from './connection.ts'

interface Message {
  readonly topic: string
  readonly payload: string | Buffer
  readonly qos: number
  readonly retain: boolean
  readonly dup: boolean
}

interface Arrival {
  readonly message: Message
  /** Acknowledges the message, and then the next one arrives. */
  readonly taken: () => void
}

export const mqttSource: Connector = sourceConnector({
  class: 'io.confluent.connect.mqtt.MqttSourceConnector',
  version: '1.0.0',
  otherSettings: otherMqttSettings,
  config: {
    ...connectionConfig,
    'mqtt.topics': list('The topics of MQTT to read. They may contain `+` and `#`.'),
    'kafka.topic': string('The topic for the records.', { default: 'mqtt' }),
  },
  validate: (_config, { 'exactly.once.support': support }) =>
    support === 'required' ? { 'exactly.once.support': 'MQTT cannot send a message again after a crash' } : {},
  async *read(context) {
    const { config, signal } = context
    const arrivals: Arrival[] = []
    let wake = (): void => {}
    signal.addEventListener('abort', () => wake())
    const client = await connectMqtt(config, context, (packet, taken) => {
      arrivals.push({ message: packet as Message, taken })
      wake()
    })
    let failure: Error | null = null
    // The response can come after messages of an old session, and the client reads it only when they are taken.
    client.subscribe([...config['mqtt.topics']], { qos: config['mqtt.qos'] as 0 }, (error) => {
      failure = error
      wake()
    })
    try {
      while (!signal.aborted) {
        if (failure !== null) throw failure as Error
        const arrival = arrivals.shift()
        if (arrival === undefined) {
          await new Promise<void>((resolve) => {
            wake = resolve
          })
          continue
        }
        const { topic, payload, qos, retain, dup } = arrival.message
        yield {
          topic: config['kafka.topic'],
          key: topic,
          keySchema: { type: 'string' },
          value: Buffer.from(payload),
          valueSchema: { type: 'bytes' },
          headers: { 'mqtt.qos': qos, 'mqtt.retained': retain, 'mqtt.duplicate': dup },
          source: { topic },
          offset: {},
        }
        arrival.taken()
      }
    } finally {
      // The last acknowledgements must still go out.
      await client.endAsync(!client.connected)
    }
  },
})
