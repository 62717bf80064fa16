// Messages of Mosquitto's own program arrive in a topic, and records go through Mosquitto into another topic.
import { deepStrictEqual, doesNotMatch } from 'node:assert'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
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

/** With MQTT 3.1.1, Mosquitto would acknowledge each of these messages, and drop it. */
export async function refusedByMqttBroker({ kafka, worker }: Stage): Promise<void> {
  const rules = join(mkdtempSync(join(tmpdir(), 'interop-mosquitto-')), 'acl')
  writeFileSync(rules, 'topic read #\n')
  const cases = {
    'mqtt-acl': [`acl_file ${rules}`, 'FAILED.*Not authorized'],
    'mqtt-packet': ['max_packet_size 500', 'FAILED.*Maximum Packet Size'],
    // Mosquitto refuses with a code that the protocol does not allow here, so the client reconnects.
    'mqtt-payload': ['message_size_limit 500', 'retries: .*Invalid puback reason code'],
  }
  await using producer = kafka.producer()
  for (const [name, [settings, reason]] of Object.entries(cases)) {
    const { uri, stop } = await startMosquitto(settings)
    onTestFinished(async () => {
      await worker.ask('DELETE', `/connectors/${name}`)
      await stop()
    })
    await producer.send(name, { value: 'x'.repeat(1000) })
    const bytes = { 'value.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter' }
    await create(worker, name, { ...bytes, 'connector.class': 'MqttSink', 'mqtt.server.uri': uri, topics: name })
    const status = async (): Promise<string> => JSON.stringify(await worker.ask('GET', `/connectors/${name}/status`))
    await expect.poll(status, { timeout: LIMIT_MS / 4 }).toMatch(new RegExp(reason!))
    expect(await worker.ask('GET', `/connectors/${name}/offsets`)).toEqual([200, { offsets: [] }])
  }
}
