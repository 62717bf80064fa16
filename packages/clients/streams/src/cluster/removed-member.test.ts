import type { Logger } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { groupCoordinator } from '@ottla/client/internal'
import { LeaveGroupRequestType } from '@ottla/protocol'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

test('an application continues if the group removes it during a commit', async () => {
  await using server = await startKafka({ topics: ['numbers'], config: { 'group.min.session.timeout.ms': '100' } })
  const removed = Promise.withResolvers<void>()
  const logger: Logger = {
    enabled: () => true,
    log: (_level, message) => {
      if (message.includes('the group has removed this consumer')) setImmediate(removed.resolve)
    },
    child: () => logger,
  }
  await using kafka = new Kafka({ brokers: server.brokers, logger })
  let calls = 0
  const builder = new StreamsBuilder()
  builder
    .stream('numbers')
    // The commit waits for this function.
    .peek(async () => {
      calls++
      await removed.promise
    })
    .groupByKey()
    .count({ store: 'counts' })
  await using streams = new KafkaStreams(builder.build(), {
    kafka,
    applicationId: 'app',
    processingGuarantee: 'exactly_once_v2',
    commitIntervalMs: 1,
    sessionTimeoutMs: 1500,
  })
  const running = streams.run()
  const waitOptions = { timeout: 30_000 }
  await kafka.producer().send('numbers', { key: 'a', value: '1' })
  await vi.waitFor(() => expect(calls).toBeGreaterThan(0), waitOptions)
  const [group] = await kafka.admin().groups.describe('app')
  const members = [{ memberId: group!.members[0]!.memberId, groupInstanceId: null, reason: null, unknownTags: null }]
  const leave = LeaveGroupRequestType.create({ groupId: 'app', members })
  await kafka.engine.call(LeaveGroupRequestType, leave, groupCoordinator('app'))
  const countedAgain = vi.waitFor(() => {
    expect(calls).toBeGreaterThan(1)
    expect(streams.store('counts').get('a')).toBe(1)
  }, waitOptions)
  await Promise.race([running, countedAgain])
}, 60_000)
