import { ConfigResourceType } from '@ottla/metadata'
import { createConfigRecord, ErrorCode, readRecords } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import type { TestNode } from '../handler.test-support.ts'
import { batch } from '../replication/partition.test-support.ts'
import { append, makeTopic, partitionOf } from '../topics.test-support.ts'
import { batchesOf } from './read-batches.ts'
import { allowShareGroups, type Configs, Member, startShareGroup } from './share-group.test-support.ts'

const REJECT = [3]
const RELEASE = [2]
const QUEUE = 'dlq.workers'

/** A broker with three records in `orders`, which a member has. */
async function started(configs: Configs = {}): Promise<{ node: TestNode; member: Member }> {
  const node = await startShareGroup({ 'errors.deadletterqueue.topic.name': QUEUE, ...configs })
  await allowShareGroups(node, 2)
  await append(node, 'orders', batch(['a', 'b', 'c']))
  const member = new Member(node, 'a')
  expect((await member.fetch())[0]).toBe('0-2 x1')
  return { node, member }
}

/** The value and the headers of each record in the queue. */
async function deadLettersIn(node: TestNode): Promise<[string | null, Record<string, string>][]> {
  const { chunks } = await partitionOf(node, QUEUE).log!.read(0, 1 << 20)
  return batchesOf(chunks, []).flatMap(({ chunk, from }) =>
    readRecords(chunk, from).records!.map(({ value, headers }): [string | null, Record<string, string>] => [
      value === null ? null : String(value),
      Object.fromEntries(headers.map((header) => [header.key.replace('__dlq.errors.', ''), String(header.value)])),
    ]),
  )
}

describe('the dead letter queue of a share group', () => {
  it('gets rejected records, with the reason', async () => {
    const { node, member } = await started({ 'errors.deadletterqueue.copy.record.enable': 'true' })
    await makeTopic(node, QUEUE, { configs: { 'errors.deadletterqueue.group.enable': 'true' } })
    const rejectedAtMs = Math.floor(node.clock.now())
    expect(await member.acknowledge({ '1-1': REJECT })).toBe(0)
    await node.settle()
    const from = { topic: 'orders', partition: '0', group: 'workers' }
    const message = 'Offset rejected by client.'
    expect(await deadLettersIn(node)).toEqual([['b', { ...from, offset: '1', 'delivery.count': '1', message }]])
    expect(await partitionOf(node, QUEUE).log!.offsetForTimestamp(rejectedAtMs)).toMatchObject({ offset: 0 })
  })

  it('marks the copy of a corrupt record, and logs a warning', async () => {
    const { node, member } = await started({ 'errors.deadletterqueue.copy.record.enable': 'true' })
    await makeTopic(node, QUEUE, { configs: { 'errors.deadletterqueue.group.enable': 'true' } })
    const { chunks } = await partitionOf(node, 'orders').log!.read(0, 1 << 20)
    chunks[0]!.write('x', chunks[0]!.lastIndexOf('c'))
    expect(await member.acknowledge({ '1-2': REJECT })).toBe(0)
    await node.settle()
    const marked = [null, { 'payload.omitted': 'checksum mismatch' }]
    expect(await deadLettersIn(node)).toMatchObject([marked, marked])
    expect(node.warnings).toMatchObject([{ first: 1, last: 2, reason: 'checksum mismatch' }])
  })

  it('copies the records that follow an unreadable one', async () => {
    const { node, member } = await started({ 'errors.deadletterqueue.copy.record.enable': 'true' })
    await makeTopic(node, QUEUE, { configs: { 'errors.deadletterqueue.group.enable': 'true' } })
    const log = partitionOf(node, 'orders').log!
    const read = log.read.bind(log)
    log.read = async (offset, ...rest) => {
      const result = await read(offset, ...rest)
      return offset === 0 ? { ...result, errorCode: ErrorCode.KAFKA_STORAGE_ERROR } : result
    }
    expect(await member.acknowledge({ '0-2': REJECT })).toBe(0)
    await node.settle()
    expect((await deadLettersIn(node)).map(([value]) => value)).toEqual([null, 'b', 'c'])
  })

  it('marks the copy of a record that is too large for the queue', async () => {
    const { node, member } = await started({ 'errors.deadletterqueue.copy.record.enable': 'true' })
    const configs = { 'errors.deadletterqueue.group.enable': 'true', 'max.message.bytes': '400' }
    await makeTopic(node, QUEUE, { configs })
    expect(await member.acknowledge({ '1-1': REJECT })).toBe(0)
    await node.settle()
    expect(await deadLettersIn(node)).toMatchObject([
      [null, { 'payload.omitted': 'the record exceeds half of max.message.bytes' }],
    ])
  })

  it('gets records that were delivered too often, by default without their contents', async () => {
    const { node, member } = await started({ 'share.delivery.count.limit': '2' })
    await makeTopic(node, QUEUE, { configs: { 'errors.deadletterqueue.group.enable': 'true' } })
    expect(await member.acknowledge({ '0-2': RELEASE })).toBe(0)
    expect((await member.fetch())[0]).toBe('0-2 x2')
    expect(await member.acknowledge({ '0-2': RELEASE })).toBe(0)
    await node.settle()
    const letters = await deadLettersIn(node)
    expect(letters.map(([value, { offset }]) => [value, offset])).toEqual([
      [null, '0'],
      [null, '1'],
      [null, '2'],
    ])
    expect(letters[0]![1]['message']).toBe('Offset delivery count exceeded the threshold.')
    expect(node.broker.shares.partitions.find('workers', partitionOf(node, 'orders'))!.inFlightRecords).toBe(0)
  })

  it('gets records later if this broker cannot authenticate to the leader of the queue', async () => {
    const { node, member } = await started()
    await makeTopic(node, QUEUE, { leader: 2, configs: { 'errors.deadletterqueue.group.enable': 'true' } })
    const produced = { responses: [{ partitionResponses: [{ errorCode: 0 }] }] }
    const failure = new Error('the password is wrong')
    const responses = [() => Promise.resolve(produced), () => Promise.reject(failure)]
    node.broker.peers.request = () => responses.pop()!() as Promise<never>
    expect(await member.acknowledge({ '1-1': REJECT })).toBe(0)
    await node.clock.runFor(5000)
    expect([responses.length, node.errors]).toEqual([0, []])
  })

  it('is never a control topic', async () => {
    const { node, member } = await started({ 'errors.deadletterqueue.topic.name': '_sql-commands' })
    for (const [name, value] of Object.entries({
      'errors.deadletterqueue.topic.name.prefix': '',
      'errors.deadletterqueue.auto.create.topics.enable': 'true',
    })) {
      const record = createConfigRecord({ resourceType: ConfigResourceType.BROKER, resourceName: '', name, value })
      await node.replay({ type: 'ConfigRecord', version: 0, record })
    }
    expect(await member.acknowledge({ '0-2': REJECT })).toBe(0)
    await node.settle()
    expect(node.broker.metadata.image.topics.topic('_sql-commands')).toBeUndefined()
    expect(String(node.errors[0]!['error'])).toContain('control topic')
  })

  it('if the topic cannot be used, the group continues, and the log says what to do', async () => {
    const { node, member } = await started()
    expect(await member.acknowledge({ '0-2': REJECT })).toBe(0)
    await node.settle()
    expect(node.errors).toMatchObject([{ group: 'workers', queue: QUEUE }])
    expect(String(node.errors[0]!['error'])).toContain(`create topic ${QUEUE}, or set`)
    expect(node.broker.shares.partitions.find('workers', partitionOf(node, 'orders'))!.inFlightRecords).toBe(0)
  })
})
