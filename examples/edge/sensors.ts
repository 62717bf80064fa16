// Writes a reading to the node of the ship ten times a second. It knows nothing of the hub. Ends with ctrl-c.
import { setTimeout as pause } from 'node:timers/promises'
import { Kafka } from 'ottla/client'
import { CONFIGS, measure, readings } from './readings.ts'

await using kafka = new Kafka({ brokers: ['localhost:9092'] })
const { topics } = kafka.admin()
if (!(await topics.list()).some(({ name }) => name === readings.name)) {
  await topics.create({ name: readings.name, partitions: 1, configs: CONFIGS })
}
const producer = kafka.producer()
for (let sequence = 0; ; sequence++) {
  await measure(producer, sequence)
  await pause(100)
}
