import { BatchBuilder } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { makeTopic } from '../topics.test-support.ts'
import { RecordChecks } from './record-checks.ts'

it('accepts records without a check if nobody can read the rules for a while, and says so', async () => {
  const node = await TestNode.start()
  const open = (): Promise<never> => Promise.reject(new Error('no record has the marker'))
  const checks = new RecordChecks(node.broker, { topic: 'rules', marker: 'rule', open, configuredBy: () => null })
  const builder = new BatchBuilder()
  builder.append(0, null, Buffer.from('a'), [])
  const batches = [{ topic: 'orders', records: builder.build(), mayConfigure: () => true }]
  checks.onMetadataUpdate()
  expect(checks.isInDoubt(() => batches)).toBe(false)

  await makeTopic(node, 'rules', { leader: 7 })
  checks.onMetadataUpdate()
  expect(checks.isInDoubt(() => batches)).toBe(true)
  expect(await node.clock.drive(checks.refusals(batches))).toEqual(new Map())
  expect(node.warnings).toMatchObject([{ topic: 'rules' }])
  expect(checks.isInDoubt(() => batches)).toBe(false)
  checks.close()
})
