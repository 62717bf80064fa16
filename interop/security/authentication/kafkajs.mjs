// KafkaJS for authentication.test.ts. clients.ts describes the input and the output.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'

const { Kafka, Partitioners } = createRequire(join(process.argv[2], 'index.js'))('kafkajs')

function clientOf({ bootstrap, ca, certificate, mechanism, username, password, token }) {
  const own = certificate === undefined ? {} : { cert: readFileSync(certificate), key: readFileSync(certificate) }
  const secret = token === undefined ? { username, password } : { oauthBearerProvider: async () => ({ value: token }) }
  return new Kafka({
    brokers: [bootstrap],
    ssl: { ca: [readFileSync(ca)], ...own },
    sasl: mechanism === undefined ? undefined : { mechanism: mechanism.toLowerCase(), ...secret },
    connectionTimeout: 30_000,
    logLevel: 0,
  })
}

async function outcomeOf(attempt) {
  const { topic } = attempt
  const kafka = clientOf(attempt)
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, retry: { retries: 0 } })
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100, retry: { retries: 10 } })
  try {
    await producer.connect()
    await producer.send({ topic, messages: [{ value: 'hello' }] })
    await consumer.connect()
    await consumer.subscribe({ topic, fromBeginning: true })
    return await new Promise((resolve, reject) => {
      consumer.run({ eachMessage: async ({ message }) => resolve(`read ${message.value}`) }).catch(reject)
    })
  } catch (error) {
    return `${error.type ?? error.name}: ${error.message}`
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()])
  }
}

for (const attempt of await json(process.stdin)) console.log((await outcomeOf(attempt)).replaceAll('\n', ' '))
