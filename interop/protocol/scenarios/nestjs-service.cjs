// A NestJS microservice and a client that calls it over topics that do not exist yet: node nestjs-service.cjs BROKER TOPIC GROUP
require('reflect-metadata')
const { Controller, Module } = require('@nestjs/common')
const { NestFactory } = require('@nestjs/core')
const { ClientKafka, MessagePattern, Payload, Transport } = require('@nestjs/microservices')

const [broker, topic, groupId] = process.argv.slice(2)
const options = { client: { brokers: [broker] }, consumer: { groupId } }

class Sums {
  add(numbers) {
    return numbers.reduce((sum, number) => sum + number, 0)
  }
}
// The decorators of TypeScript, called by hand.
Controller()(Sums)
MessagePattern(topic)(Sums.prototype, 'add', Object.getOwnPropertyDescriptor(Sums.prototype, 'add'))
Payload()(Sums.prototype, 'add', 0)

class Service {}
Module({ controllers: [Sums] })(Service)

async function main() {
  const service = await NestFactory.createMicroservice(Service, { transport: Transport.KAFKA, options })
  await service.listen()
  const client = new ClientKafka(options)
  client.subscribeToResponseOf(topic)
  await client.connect()
  console.log('running')
  client.send(topic, [1, 2, 3]).subscribe((sum) => console.log(`got ${sum}`))
  process.on('SIGTERM', () => Promise.all([client.close(), service.close()]).then(() => process.exit(0)))
}

main()
