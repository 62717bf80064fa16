import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { threadId } from 'node:worker_threads'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, onTestFinished, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'
import create from './threads.test-support.ts'

const waitOptions = { timeout: 60_000 }

test('two threads share the tasks, queries and metrics cover both, and an error in one stops both', async () => {
  await using server = await startKafka({ topics: [{ name: 'words', partitions: 2 }] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const stateDir = mkdtempSync(join(tmpdir(), 'ottla-threads-'))
  onTestFinished(() => rmSync(stateDir, { recursive: true }))
  vi.stubEnv('TEST_BROKER', server.bootstrapServers)
  vi.stubEnv('TEST_STATE', stateDir)
  await using streams = create(kafka)
  const ended = streams.run().catch((error: unknown) => error)
  const members = async () => (await kafka.admin().groups.describe('app'))[0]!.members
  await vi.waitFor(
    async () => expect(await members()).toMatchObject([{ assignment: [{}] }, { assignment: [{}] }]),
    waitOptions,
  )

  // These two keys have different partitions.
  const keys = ['a', 'd']
  const send = (key: string, value: string) => kafka.producer().send('words', { key, value })
  for (const key of keys) {
    for (const value of ['no JSON', '"word"']) await send(key, value)
  }
  const threads = () => Promise.all(keys.map((key) => streams.query<string, number>('threads', key)))
  await vi.waitFor(async () => expect(await threads()).not.toContain(null), waitOptions)
  const [own, other] = (await threads())[0] === threadId ? keys : keys.toReversed()
  expect(await streams.query('threads', own)).toBe(threadId)
  expect(await streams.query('threads', other)).not.toBe(threadId)
  expect(streams.metrics().droppedRecords).toBe(2)
  expect(() => streams.store('threads')).toThrow('use `query`')

  await send(other!, '"fatal"')
  expect(String(await ended)).toMatch(/thread 2 .* failed: .*a fatal word/)
  expect(await members()).toEqual([])
}, 120_000)

test('says what is wrong with the options for threads', async () => {
  await using server = await startKafka({ topics: ['words'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const builder = new StreamsBuilder()
  builder.stream('words').forEach(() => {})
  const make = (options: object) => new KafkaStreams(builder.build(), { kafka, applicationId: 'app', ...options })
  expect(() => make({ numStreamThreads: 0 })).toThrow('must be a positive integer')
  expect(() => make({ numStreamThreads: 2 })).toThrow('require `threadModule`')
  await using streams = make({ numStreamThreads: 2, threadModule: new URL('../errors.ts', import.meta.url) })
  await expect(streams.run()).rejects.toThrow('its default export must be a function')
}, 60_000)
