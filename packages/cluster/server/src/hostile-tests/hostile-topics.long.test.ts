/**
 * A small request with thousands of topics. They are created and deleted in several parts, and the time for each does
 * not grow with their number.
 */
import {
  createDeleteTopicsRequest,
  createMetadataRequest,
  createMetadataRequestTopic,
  DeleteTopicsRequestType,
  DeleteTopicsResponseType,
  MetadataRequestType,
  MetadataResponseType,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { HostileStage } from './hostile.test-support.ts'

/** With quadratic code, deleting this many topics took a minute and a half. */
const MANY = 10_000

it('ten thousand topics are created by Metadata and deleted', async () => {
  const stage = await HostileStage.start()
  // The broker closes a connection that sends nothing in its first seconds, and a slow machine needs longer for the
  // topics.
  expect(await stage.isHealthy()).toBe(true)
  const names = Array.from({ length: MANY }, (_, index) => `x${index}`)
  const metrics = (): number => [...stage.metrics.samples()].length
  const before = metrics()
  const peer = await stage.connect()
  const topics = names.map((name) => createMetadataRequestTopic({ name }))
  const ask = createMetadataRequest({ topics, allowAutoTopicCreation: true })
  const count = (): number =>
    stage.node.broker.metadata.image.topics.names().filter((name) => name.startsWith('x')).length
  const asked = peer.request(MetadataRequestType, MetadataResponseType, 12, ask)
  // They are created in parts. The event loop is free in between, so this loop sees the number grow.
  const seen = new Set<number>()
  while (count() < MANY) {
    seen.add(count())
    await new Promise((resolve) => setImmediate(resolve))
  }
  await asked
  expect(seen.size).toBeGreaterThan(2)
  expect(await stage.isHealthy()).toBe(true)
  expect(metrics()).toBeGreaterThan(before + MANY)

  const gone = createDeleteTopicsRequest({ topicNames: names, timeoutMs: 60_000 })
  const response = await peer.request(DeleteTopicsRequestType, DeleteTopicsResponseType, 5, gone, 60_000)
  expect(new Set(response.responses.map(({ errorCode }) => errorCode))).toEqual(new Set([0]))
  expect(count()).toBe(0)
  expect(metrics() - before).toBeLessThan(50)
  expect(await stage.isHealthy()).toBe(true)
  peer.close()
  await stage.stop()
})
