import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { selectedRows } from './selected-rows.ts'

it('ends a query that needs too much memory', async () => {
  await using server = await startKafka({ topics: ['notes'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.producer().sendBatch('notes', Array(30).fill({ value: '{"n":1}' }))
  const call = { limit: 1, signal: new AbortController().signal, checkTopic: () => {} }
  const query = "select lpad('', 10000000, 'a') as wide from notes order by n"
  await expect(
    selectedRows({ kafka, registry: new RegistryClient('http://127.0.0.1:1') }, { X: [] }, query, call),
  ).rejects.toThrow('exceeded its memory')
})
