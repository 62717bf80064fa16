import { LoopBudget } from '@ottla/base'
import { expect, it } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { batch } from '../replication/partition.test-support.ts'
import { makeTopic } from '../topics.test-support.ts'
import { readFrom } from './topic-reader.ts'

it('rejects a damaged batch instead of skipping its rules', async () => {
  const node = await TestNode.start()
  await makeTopic(node, 'rules', { leader: 2 })
  const records = batch(['rule'])
  records.write('m', records.indexOf('rule'))
  const response = { errorCode: 0, responses: [{ partitions: [{ errorCode: 0, highWatermark: 1, records }] }] }
  const { peers, metadata } = node.broker
  peers.request = () => Promise.resolve(response) as Promise<never>
  const reading = readFrom(peers, metadata.image.topics.topic('rules')!, 0, 0, LoopBudget.of(node.clock))
  await expect(reading).rejects.toThrow('CORRUPT_MESSAGE')
})
