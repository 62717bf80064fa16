// Messages of Mosquitto's own program arrive in a topic, and records go through Mosquitto into another topic.
import { deepStrictEqual, doesNotMatch } from 'node:assert'
import { until } from '../../harness/process.ts'
import { startMosquitto } from '../servers/mosquitto.ts'
import { create, LIMIT_MS, type Stage, untilShown, valuesOf } from '../stage.ts'

const COUNT = 100

export async function throughMqtt({ kafka, worker }: Stage): Promise<void> {
  const mosquitto = await startMosquitto()
  try {
    const bytes = { 'value.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter' }
    const shared = { 'mqtt.server.uri': mosquitto.uri, 'mqtt.qos': '1', ...bytes }
    await create(worker, 'from-mqtt', {
      ...shared,
      'connector.class': 'io.confluent.connect.mqtt.MqttSourceConnector',
      'mqtt.topics': 'rooms/+,from-kafka',
      'kafka.topic': 'measured',
      'mqtt.clean.session.enabled': 'false',
    })
    // Messages before the subscription are lost.
    const subscribed = async (): Promise<true | undefined> => {
      await mosquitto.publish('rooms/test', ['first'])
      const [, body] = await worker.ask('GET', '/connectors/from-mqtt/topics')
      return JSON.stringify(body).includes('measured') ? true : undefined
    }
    await until('the source has a message', LIMIT_MS, subscribed, worker.output)
    // Mosquitto keeps the next messages while the connector is stopped.
    await worker.ask('PUT', '/connectors/from-mqtt/stop')
    const stopped = async (): Promise<true | undefined> => {
      const [, body] = await worker.ask('GET', '/connectors/from-mqtt/status')
      return (body as { tasks: readonly unknown[] }).tasks.length === 0 ? true : undefined
    }
    await until('the source has stopped', LIMIT_MS, stopped, worker.output)
    const lines = Array.from({ length: COUNT }, (_, n) => `${n} degrees`)
    await mosquitto.publish('rooms/kitchen', lines)
    await worker.ask('PUT', '/connectors/from-mqtt/resume')
    await create(worker, 'to-mqtt', {
      ...shared,
      'connector.class': 'io.confluent.connect.mqtt.MqttSinkConnector',
      'mqtt.qos': '2',
      topics: 'from-kafka',
      'tasks.max': '2',
    })
    const producer = kafka.producer()
    const records = Array.from({ length: COUNT }, (_, n) => `record ${n}`)
    await producer.sendBatch(
      'from-kafka',
      records.map((value) => ({ value })),
    )
    await producer.close()
    const wanted = ['first', ...lines, ...records]
    const found = await valuesOf(kafka, 'measured', (values) => values.size === wanted.length)
    deepStrictEqual(found.toSorted(), wanted.toSorted())
    doesNotMatch(mosquitto.output(), /to-mqtt.*(?:already connected|taken over)/)

    await worker.ask('PATCH', '/connectors/from-mqtt/config', { 'mqtt.topics': 'halls/+' })
    await untilShown(worker, 'from-mqtt/offsets', '"filters":"halls/+"')
    mosquitto.allowLogins(false)
    await untilShown(worker, 'from-mqtt/status', 'Not authorized')
    mosquitto.allowLogins(true)
    await untilShown(worker, 'from-mqtt/status', '"id":0,"state":"RUNNING","version"')
    await mosquitto.publish('rooms/kitchen', ['removed topic'])
    await mosquitto.publish('halls/east', ['new topic'])
    const later = await valuesOf(kafka, 'measured', (values) => values.has('new topic'))
    deepStrictEqual(
      later.filter((value) => !wanted.includes(value)),
      ['new topic'],
    )
  } finally {
    for (const name of ['from-mqtt', 'to-mqtt']) await worker.ask('DELETE', `/connectors/${name}`)
    await mosquitto.stop()
  }
}
