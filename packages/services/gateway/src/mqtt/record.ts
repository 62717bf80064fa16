import type { ProducerRecord } from '@ottla/client'
import type { IPublishPacket } from 'mqtt-packet'
import { MqttError, ReasonCode } from './errors.ts'

const MAX_USER_PROPERTIES = 100
/** The properties of MQTT 5 that become headers. */
const HEADER_PROPERTIES = [
  ['contentType', 'content-type'],
  ['responseTopic', 'mqtt.response.topic'],
  ['correlationData', 'mqtt.correlation.data'],
  ['messageExpiryInterval', 'mqtt.message.expiry'],
] as const

/** A publish or a will. */
export type Message = Pick<IPublishPacket, 'topic' | 'payload' | 'properties'> &
  Partial<Pick<IPublishPacket, 'qos' | 'retain' | 'dup'>>

/** The key, the value and the first three headers are those of the MQTT source connector. Throws MqttError. */
export function recordOf(message: Message, clientId: string): ProducerRecord {
  const { topic, payload, qos = 0, retain = false, dup = false, properties = {} } = message
  const own = Object.entries(properties.userProperties ?? {})
  const values: unknown[] = own.flatMap(([, value]) => value)
  if (values.length > MAX_USER_PROPERTIES || own.some(([name]) => name.startsWith('mqtt.'))) {
    throw new MqttError(
      ReasonCode.notPossible,
      `A message can have at most ${MAX_USER_PROPERTIES} user properties, and none may be named mqtt.*`,
    )
  }
  const known = HEADER_PROPERTIES.filter(([name]) => properties[name] !== undefined).map(([name, header]) => {
    const value = properties[name]
    return [header, typeof value === 'number' ? String(value) : value!] as const
  })
  // The library returns null for a truncated property, and an array for a repeated one.
  if (
    ![...values, ...known.map(([, value]) => value)].every(
      (value) => typeof value === 'string' || Buffer.isBuffer(value),
    )
  ) {
    throw new MqttError(ReasonCode.notPossible, 'An MQTT property is malformed')
  }
  const metadata = { 'mqtt.qos': `${qos}`, 'mqtt.retained': `${retain}`, 'mqtt.duplicate': `${dup}` }
  const headers = { ...Object.fromEntries(own), ...Object.fromEntries(known), ...metadata, 'mqtt.client.id': clientId }
  return { key: topic, value: payload, headers }
}
