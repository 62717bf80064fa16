/** Imports MQTT messages, with the settings of Confluent's connector. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { IPublishPacket, MqttClient } from 'mqtt'
import { list, string } from '../../config/key.ts'
import { type Connector, type SourceRecord, sourceConnector } from '../../connector.ts'
import { connectionConfig, connectMqtt, otherMqttSettings } from './connection.ts'
import { Subscriptions } from './subscriptions.ts'

/** Reading from the socket pauses while this many messages or bytes are buffered. */
const MAX_BUFFERED_MESSAGES = 1000
const MAX_BUFFERED_BYTES = 4 * 2 ** 20
/** How long a stopping task waits for its last acknowledgements. Unacknowledged messages are redelivered. */
const CLOSE_TIMEOUT_MS = 2000
/** Passing an error makes the library continue without acknowledging the message. */
const DEFER_ACK = new Error('the message is acknowledged later')

export const mqttSource: Connector = sourceConnector({
  class: 'io.confluent.connect.mqtt.MqttSourceConnector',
  version: '1.0.0',
  otherSettings: otherMqttSettings,
  config: {
    ...connectionConfig,
    'mqtt.topics': list(
      'The MQTT topics to subscribe to. The wildcards `+` and `#` are supported. The source unsubscribes from topics that you remove.',
    ),
    'kafka.topic': string('The topic to write records to.', { default: 'mqtt' }),
  },
  validate: (config, { 'exactly.once.support': support }) => ({
    ...(support === 'required' && { 'exactly.once.support': 'MQTT redelivers messages after a crash' }),
    ...(config['mqtt.qos'] === 2 && {
      'mqtt.qos':
        'Use QoS 1, which also receives QoS 2 messages. With QoS 2, a message would be acknowledged before Kafka has stored it',
    }),
  }),
  async *read(context) {
    const { config, signal } = context
    const inbox = new Inbox(config['kafka.topic'])
    signal.addEventListener('abort', () => inbox.wake())
    const client = await connectMqtt(config, context.name, context, (...message) => inbox.add(...message))
    const subscriptions = new Subscriptions(config['mqtt.topics'], context.offsetOf, () => inbox.wake())
    subscriptions.maintain(client, config['mqtt.qos'] as 0 | 1)
    let acknowledged: Promise<void> = Promise.resolve()
    try {
      while (!signal.aborted) {
        const progress = subscriptions.takeProgress()
        if (progress !== null) {
          yield [progress]
          continue
        }
        const records = inbox.take()
        const last = records.pop()
        if (last === undefined) {
          await new Promise<void>((resolve) => (inbox.wake = resolve))
          continue
        }
        let done = (): void => {}
        const all = new Promise<void>((resolve) => (done = resolve))
        const acknowledge = (): void => {
          last.acknowledge?.()
          done()
        }
        yield [...records, { ...last, acknowledge }]
        acknowledged = all
      }
    } finally {
      await Promise.race([acknowledged, sleep(CLOSE_TIMEOUT_MS, null, { ref: false })])
      inbox.close()
      // The library would wait indefinitely for outstanding responses.
      await Promise.race([client.endAsync(!client.connected), sleep(CLOSE_TIMEOUT_MS, null, { ref: false })])
      client.stream.destroy()
    }
  },
})

/** The messages that the worker has not taken yet. */
class Inbox {
  wake: () => void = () => {}
  readonly #topic: string
  readonly #records: SourceRecord[] = []
  #bytes = 0
  #isClosed = false
  /** Set while the inbox is full. */
  #resumeReading: (() => void) | null = null

  constructor(topic: string) {
    this.#topic = topic
  }

  add({ stream }: MqttClient, message: IPublishPacket, done: (error?: Error) => void): void {
    if (this.#isClosed) return done(DEFER_ACK)
    const { topic, payload, qos, retain, dup, messageId = 0 } = message
    // Acknowledge on the original connection. After a reconnect, the id could belong to another message.
    const puback = (): void => {
      if (stream.writable) stream.write(Buffer.of(0x40, 2, messageId >> 8, messageId))
    }
    this.#records.push({
      topic: this.#topic,
      key: topic,
      keySchema: { type: 'string' },
      value: Buffer.from(payload),
      valueSchema: { type: 'bytes' },
      headers: { 'mqtt.qos': qos, 'mqtt.retained': retain, 'mqtt.duplicate': dup },
      source: { topic },
      offset: {},
      // QoS 2 messages can only come from a resumed session.
      ...(qos > 0 && { acknowledge: qos === 1 ? puback : () => done() }),
    })
    this.#bytes += payload.length
    this.wake()
    if (qos === 2) return
    if (this.#records.length < MAX_BUFFERED_MESSAGES && this.#bytes < MAX_BUFFERED_BYTES) done(DEFER_ACK)
    else this.#resumeReading = () => done(DEFER_ACK)
  }

  take(): SourceRecord[] {
    const records = this.#records.splice(0)
    const resumeReading = this.#resumeReading
    this.#bytes = 0
    this.#resumeReading = null
    resumeReading?.()
    return records
  }

  /** Drops all messages from now on. The MQTT broker sends them again. */
  close(): void {
    this.#isClosed = true
    this.take()
  }
}
