import { createRequire } from 'node:module'
import { Kafka } from '@ottla/client/kafkajs'
import { expect, it } from 'vitest'
import kafkajs, * as named from './index.ts'

it('provides the client to default imports, named imports and require', () => {
  const required = createRequire(import.meta.url)('./index.ts') as typeof named
  expect([kafkajs.Kafka, named.Kafka, required.Kafka]).toEqual([Kafka, Kafka, Kafka])
})
