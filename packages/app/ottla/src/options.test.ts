import { expect, it } from 'vitest'
import { avro, json, protobuf } from './schema.ts'
import { TopologyTestDriver } from './streams/testing.ts'
import { StreamsBuilder } from './streams.ts'
import { startKafka } from './testing.ts'
import { Gateway } from './web.ts'

const url = 'http://127.0.0.1:1'
const CALLS = {
  avro: (options) => avro('"string"', options),
  json: (options) => json({ type: 'string' }, options),
  protobuf: (options) => protobuf('syntax = "proto3"; message A {}', options),
  driver: (options) => new TopologyTestDriver(new StreamsBuilder().build(), options),
  startKafka: async (options) => await (await startKafka(options)).stop(),
  gateway: (options) => new Gateway({ url, ...options }),
  createToken: (options) => new Gateway({ url }).createToken(options),
  send: (options) => new Gateway({ url }).topic('a').send({ value: 1 }, options),
} satisfies Record<string, (options: object) => unknown>

it.each<[keyof typeof CALLS, object, string]>([
  ['avro', { autoRegisterSchemas: false }, 'Did you mean register?'],
  ['json', { register: 'false' }, 'must be a boolean'],
  ['protobuf', { mesage: 'A' }, 'Did you mean message?'],
  ['driver', { 'application.id': 'a' }, 'Did you mean applicationId?'],
  ['startKafka', { gateway: { allowOrigins: [] } }, 'Did you mean allowedOrigins?'],
  ['startKafka', { topics: [{ name: 'a', numPartitions: 2 }] }, 'Did you mean partitions?'],
  ['gateway', { user: 'ann' }, 'Did you mean username?'],
  ['gateway', { token: Promise.resolve('a') }, 'string or function'],
  ['createToken', { key: ['ann'] }, 'Did you mean keys?'],
  ['send', { idempotenceKey: 'a' }, 'Did you mean idempotencyKey?'],
])('%s rejects %o', async (call, options, message) => {
  await expect(Promise.resolve(options).then<unknown>(CALLS[call])).rejects.toThrow(message)
})
