// Services that meet a fault while they read many partitions. The order of deliveries and the number of duplicates
// depend on timing, so only the outcome is compared: whether the consumer crashed, and which messages it skipped.
import type { Consumer, ConsumerRunConfig, EachBatchPayload, KafkaMessage } from '@ottla/client/kafkajs'
import * as fc from 'fast-check'
import { Activity, CONSUMER_TIMING } from './activity.ts'
import type { Environment } from './environment.ts'

const MESSAGES_PER_PARTITION = 4
const LOSS_TIMEOUT_MS = 20_000

export interface RecoveryProgram {
  readonly kind: 'recovery'
  readonly partitions: number
  readonly concurrency: number
  readonly retries: number
  readonly fromBeginning: boolean
  readonly handler: 'eachMessage' | 'manualCommits' | 'autoResolve' | 'manualResolve' | 'batchCommits'
  /** An eviction is what the coordinator does when a session expires. An outage lasts until the consumer crashes. */
  readonly fault: 'eviction' | 'outage' | 'outageOfOnePartition'
  /** If true, a background heartbeat can reveal an eviction before the handler's next request does. */
  readonly isHandlerSlow: boolean
  /** The number of messages that succeed before the fault. */
  readonly faultAfter: number
}

export const recoveryPrograms: fc.Arbitrary<RecoveryProgram> = fc.record({
  kind: fc.constant('recovery'),
  partitions: fc.constantFrom(1, 4, 12),
  concurrency: fc.constantFrom(1, 3),
  retries: fc.integer({ min: 1, max: 3 }),
  fromBeginning: fc.boolean(),
  handler: fc.constantFrom('eachMessage', 'manualCommits', 'autoResolve', 'manualResolve', 'batchCommits'),
  fault: fc.constantFrom('eviction', 'outage', 'outageOfOnePartition'),
  isHandlerSlow: fc.boolean(),
  faultAfter: fc.nat(MESSAGES_PER_PARTITION - 1),
})

export async function runRecovery(environment: Environment, program: RecoveryProgram): Promise<void> {
  const topic = await environment.createTopic('$orders', program.partitions)
  const groupId = environment.resolve('$group')
  const activity = new Activity()
  const retry = { retries: program.retries, initialRetryTime: 1, maxRetryTime: 1 }
  const kafka = environment.kafka({ socketFactory: activity.socketFactory })
  const consumer = environment.own(kafka.consumer({ groupId, retry, ...CONSUMER_TIMING }))
  const memberIds: string[] = []
  let hasCrashed = false
  consumer.on(consumer.events.FETCH, () => activity.fetched())
  let hasStopped = false
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    hasCrashed = true
    hasStopped = !payload.restart
    activity.changed()
  })
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    memberIds.push(payload.memberId)
    activity.changed()
  })

  const messages = Array.from({ length: program.partitions * MESSAGES_PER_PARTITION }, (_, index) => ({
    partition: index % program.partitions,
    value: String(index),
  }))
  const unprocessed = new Set(messages.map(({ value }) => value))
  let calls = 0
  let failingPartition = -1
  const save = async (partition: number, { value }: KafkaMessage): Promise<void> => {
    activity.changed()
    const isFaultDue = calls++ === program.faultAfter
    if (isFaultDue && program.fault === 'eviction') {
      await environment.evict(groupId, memberIds[0]!)
      if (program.isHandlerSlow) {
        await new Promise((resolve) => setTimeout(resolve, 2 * CONSUMER_TIMING.heartbeatInterval))
      }
    } else if (isFaultDue) {
      failingPartition = partition
    }
    const isAffected = program.fault === 'outage' ? failingPartition >= 0 : failingPartition === partition
    if (isAffected && !hasCrashed) throw new Error('the database is down')
    unprocessed.delete(String(value))
  }

  await consumer.subscribe({ topic, fromBeginning: program.fromBeginning })
  await consumer.run({ ...handlerOf(program, consumer, save), partitionsConsumedConcurrently: program.concurrency })
  await activity.settle(() => true)
  await (await environment.fixtureProducer()).send({ topic, messages })
  await activity.until(() => hasStopped || memberIds.length > 1)
  // A consumer that is backing off looks idle, so only a long silence shows that messages were skipped.
  const deadline = Date.now() + LOSS_TIMEOUT_MS
  await activity.until(() => hasStopped || unprocessed.size === 0 || Date.now() > deadline)
  await consumer.disconnect()
  environment.record('crashed', hasCrashed)
  // A loss is never acceptable, even if KafkaJS or its corrected copy loses the same messages.
  if (unprocessed.size > 0) throw new Error(`${unprocessed.size} of ${messages.length} messages were skipped`)
}

function handlerOf(
  program: RecoveryProgram,
  consumer: Consumer,
  save: (partition: number, message: KafkaMessage) => Promise<void>,
): ConsumerRunConfig {
  const eachBatch = async (payload: EachBatchPayload): Promise<void> => {
    for (const message of payload.batch.messages) {
      if (!payload.isRunning() || payload.isStale()) break
      await save(payload.batch.partition, message)
      if (program.handler !== 'autoResolve') payload.resolveOffset(message.offset)
      if (program.handler === 'batchCommits') await payload.commitOffsetsIfNecessary(payload.uncommittedOffsets())
      await payload.heartbeat()
    }
  }
  const handlers: Record<RecoveryProgram['handler'], ConsumerRunConfig> = {
    eachMessage: { eachMessage: ({ partition, message }) => save(partition, message) },
    manualCommits: {
      autoCommit: false,
      eachMessage: async ({ topic, partition, message }) => {
        await save(partition, message)
        await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
      },
    },
    batchCommits: { eachBatch, eachBatchAutoResolve: false, autoCommit: false },
    autoResolve: { eachBatch },
    manualResolve: { eachBatch, eachBatchAutoResolve: false },
  }
  return handlers[program.handler]
}
