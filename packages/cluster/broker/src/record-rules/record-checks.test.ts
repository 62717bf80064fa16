import { BatchBuilder, ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { makeTopic } from '../topics.test-support.ts'
import { RecordChecks } from './record-checks.ts'

it('a broker that has never read the rules rejects all records with a retriable error, and says so', async () => {
  const node = await TestNode.start()
  const open = (): Promise<never> => Promise.reject(new Error('no record has the marker'))
  const source = { topic: 'rules', marker: 'rule', open, configuredBy: () => null }
  const checks = new RecordChecks(node.broker, source, null)
  const builder = new BatchBuilder()
  builder.append(0, null, Buffer.from('a'), [])
  const batches = [{ topic: 'orders', records: builder.build(), principal: 'User:a', mayConfigure: () => true }]
  checks.onMetadataUpdate()
  expect(checks.needsAsyncCheck(() => batches)).toBe(false)

  await makeTopic(node, 'rules', { leader: 7 })
  checks.onMetadataUpdate()
  expect(checks.needsAsyncCheck(() => batches)).toBe(true)
  const refusals = await node.clock.drive(checks.refusals(batches))
  expect([...refusals.values()]).toMatchObject([{ errorCode: ErrorCode.REQUEST_TIMED_OUT }])
  expect(node.warnings).toMatchObject([{ topic: 'rules' }])
  expect(checks.needsAsyncCheck(() => batches)).toBe(true)
  checks.close()
})
