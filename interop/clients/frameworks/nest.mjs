// A NestJS service with an event and a request, as ES modules: node nest.mjs BROKER
import 'reflect-metadata'
import { Controller, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { ClientKafka, EventPattern, MessagePattern, Payload, Transport } from '@nestjs/microservices'
import kafkajs, { logLevel } from 'kafkajs'
import { firstValueFrom } from 'rxjs'

const client = { brokers: [process.argv[2]], logLevel: logLevel.ERROR }
const options = { client, consumer: { groupId: 'nest' }, subscribe: { fromBeginning: true } }
let onOrder
const ordered = new Promise((resolve) => (onOrder = resolve))

class Shop {
  add(numbers) {
    return { sum: numbers.reduce((sum, number) => sum + number, 0) }
  }

  order(order) {
    onOrder(order)
  }
}
// The decorators of TypeScript, called by hand.
Controller()(Shop)
for (const [name, decorator] of [
  ['add', MessagePattern('nest.add')],
  ['order', EventPattern('nest.order')],
]) {
  decorator(Shop.prototype, name, Object.getOwnPropertyDescriptor(Shop.prototype, name))
  Payload()(Shop.prototype, name, 0)
}
class Service {}
Module({ controllers: [Shop] })(Service)

const service = await NestFactory.createMicroservice(Service, {
  transport: Transport.KAFKA,
  options,
  logger: ['error'],
})
await service.listen()
const caller = new ClientKafka(options)
caller.subscribeToResponseOf('nest.add')
await caller.connect()
await firstValueFrom(caller.emit('nest.order', { id: 7 }))
const { sum } = await firstValueFrom(caller.send('nest.add', [1, 2, 3]))
console.log(JSON.stringify({ sum, order: await ordered, hasDefault: typeof kafkajs.Kafka }))
await caller.close()
await service.close()
