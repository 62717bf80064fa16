// A service with KafkaJS that starts before anybody has written to its topic: node kafkajs-service.cjs BROKER TOPIC GROUP
const { Kafka } = require('kafkajs')

const [broker, topic, groupId] = process.argv.slice(2)
const kafka = new Kafka({ clientId: 'service', brokers: [broker] })
const consumer = kafka.consumer({ groupId })

async function main() {
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => console.log(`got ${message.value}`) })
  console.log('running')
}

process.on('SIGTERM', () => consumer.disconnect().then(() => process.exit(0)))
main()
