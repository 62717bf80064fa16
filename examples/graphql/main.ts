// Starts the server, and a client that orders something every second and prints what it sees. Ends with ctrl-c.
import { parseArgs } from 'node:util'
import { createClient } from 'graphql-ws'
import { Kafka } from 'ottla/client'
import { startServer } from './server.ts'

const { values: options } = parseArgs({
  options: { brokers: { type: 'string', default: '127.0.0.1:9092' }, port: { type: 'string', default: '4000' } },
})
const kafka = new Kafka({ brokers: options.brokers.split(',') })
const server = await startServer(kafka, Number(options.port))
console.log(`GraphQL: ${server.url}`)

const client = createClient({ url: server.url })
const show = { next: (result: unknown) => console.log(JSON.stringify(result)), error: console.error, complete() {} }
client.subscribe({ query: 'subscription { orders(customer: "ann") { value { item price } cursor } }' }, show)
const timer = setInterval(() => {
  client.subscribe({ query: 'mutation { order(customer: "ann", item: "tea", price: 3) }' }, show)
  client.subscribe({ query: '{ spent(customer: "ann") }' }, show)
}, 1000)

process.once('SIGINT', () => {
  clearInterval(timer)
  Promise.resolve(client.dispose())
    .then(() => server.close())
    .catch(console.error)
})
await server.running
await kafka.close()
