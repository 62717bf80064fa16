import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { OffsetMetadata } from '../runtime/offset-metadata.ts'
import type { Task } from '../runtime/task.ts'
import { ActiveTask } from './active-task.ts'
import { RecordQueue } from './record-queue.ts'

it('never commits past records that are in transit between the consumer and the task', async () => {
  await using server = await startKafka({ topics: [{ name: 'in', partitions: 1 }] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.producer().sendBatch('in', [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  await using consumer = kafka.consumer({ groupId: 'app', topics: ['in'], autoOffsetReset: 'earliest' })
  const input = new RecordQueue('in', 0)
  const task = new ActiveTask('0_0', { offsetMetadata: new OffsetMetadata() } as Task, [input])
  const offsets: number[] = []
  await consumer.run({
    autoResolve: false,
    eachBatch: (batch) => {
      offsets.push(task.uncommitted(consumer)[0]!.offset)
      void input.offer(batch)
      input.take()
      input.close()
      offsets.push(task.uncommitted(consumer)[0]!.offset)
      consumer.stop()
    },
  })
  expect(offsets).toEqual([0, 1])
})
