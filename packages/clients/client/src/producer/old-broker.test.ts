import { PeerConnection } from '@ottla/net'
import { ApiKey } from '@ottla/protocol'
import { startKafka } from '@ottla/testing'
import { afterEach, expect, it, vi } from 'vitest'
import { Kafka } from '../index.ts'

/** The highest versions in Apache Kafka 2.1 of the requests that the producer sends. */
const KAFKA_2_1 = new Map<number, number>([
  [ApiKey.Produce, 7],
  [ApiKey.Metadata, 7],
  [ApiKey.FindCoordinator, 2],
  [ApiKey.InitProducerId, 1],
])

afterEach(() => vi.restoreAllMocks())

it('works with a broker that only supports the versions of Apache Kafka 2.1', async () => {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its connection below
  const { versionFor } = PeerConnection.prototype
  const used = new Map<number, number | null>()
  vi.spyOn(PeerConnection.prototype, 'versionFor').mockImplementation(function (this: PeerConnection, type) {
    const version = versionFor.call(this, {
      ...type,
      key: type.key,
      minVersion: type.minVersion,
      maxVersion: Math.min(type.maxVersion, KAFKA_2_1.get(type.key)!),
    })
    used.set(type.key, version)
    return version
  })
  await using server = await startKafka({ topics: ['old'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const producer = kafka.producer({ compression: 'zstd' })
  expect(await producer.send('old', { key: 'a', value: 'b' })).toMatchObject({ offset: 0 })
  expect(kafka.engine.metadata.topic('old')?.partitions).toHaveLength(1)
  expect([...used]).toEqual(
    expect.arrayContaining([
      [ApiKey.Produce, 7],
      [ApiKey.Metadata, 7],
      [ApiKey.InitProducerId, 1],
    ]),
  )
})
