import { setImmediate } from 'node:timers/promises'
import type { Producer, RecordMetadata } from '@ottla/client'
import { expect, it } from 'vitest'
import type { OutputRecord } from '../record.ts'
import { RecordCollector } from './record-collector.ts'

it('reports offsets in the order of the sends, although a later send is acknowledged first', async () => {
  const responses = [Promise.withResolvers<RecordMetadata[]>(), Promise.withResolvers<RecordMetadata[]>()]
  let sendCount = 0
  const producer = { sendBatch: () => responses[sendCount++]!.promise, flush: () => Promise.resolve() }
  const offsets: unknown[] = []
  const collector = new RecordCollector(producer as unknown as Producer, ([first]) => offsets.push(first!.offset))
  while (sendCount < responses.length) {
    collector.add({ topic: 'changelog' } as OutputRecord)
    await collector.send(null)
  }
  for (const offset of [1, 0]) {
    responses[offset]!.resolve([{ topic: 'changelog', partition: 0, offset } as RecordMetadata])
    await setImmediate()
  }
  await collector.flush(null)
  expect(offsets).toEqual([0, 1])
})
