import { ErrorCode, type MetadataResponse, MetadataResponseType } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { Metadata, topicInfo } from './metadata.ts'

const ID = 'AAAAAAAAAAAAAAAAAAAAAQ'

function partitionResponse(leaderId: number, leaderEpoch: number, errorCode = 0, topicId = ID): MetadataResponse {
  const partition = {
    errorCode: 0,
    partitionIndex: 0,
    leaderId,
    leaderEpoch,
    replicaNodes: [1, 2],
    isrNodes: [1, 2],
    offlineReplicas: [],
    unknownTags: null,
  }
  const topic = { errorCode, name: 't', topicId, isInternal: false, topicAuthorizedOperations: 0, unknownTags: null }
  const brokers = [1, 2].map((nodeId) => ({ nodeId, host: `b${nodeId}`, port: 9092, rack: null, unknownTags: null }))
  return MetadataResponseType.create({
    brokers,
    topics: [{ ...topic, partitions: errorCode === 0 ? [partition] : [] }],
  })
}

it('does not go back to an older leader, unless the topic was recreated', () => {
  const metadata = new Metadata()
  metadata.learn(partitionResponse(1, 5))
  metadata.learn(partitionResponse(2, 4))
  expect(metadata.leader('t', 0)).toMatchObject({ leader: 1, leaderEpoch: 5 })
  metadata.learn(partitionResponse(2, 0, 0, 'AAAAAAAAAAAAAAAAAAAAAg'))
  expect(metadata.leader('t', 0)).toMatchObject({ leader: 2, leaderEpoch: 0 })
  expect([metadata.topicById(ID), metadata.topicById('AAAAAAAAAAAAAAAAAAAAAg')?.name]).toEqual([null, 't'])
})

it('ignores stale responses, until several report the previous topic id', () => {
  const metadata = new Metadata()
  const other = 'AAAAAAAAAAAAAAAAAAAAAg'
  metadata.learn(partitionResponse(1, 5))
  metadata.learn(partitionResponse(0, 0, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
  expect([metadata.learn(partitionResponse(2, 4)), metadata.leader('t', 0)?.leaderEpoch]).toEqual(['stale', 5])
  expect(metadata.learn(partitionResponse(2, 0, 0, other))).toBe('current')
  const ids = [1, 2, 3].map(() => [metadata.learn(partitionResponse(1, 5)), metadata.topic('t')?.id].join())
  expect(ids).toEqual([`stale,${other}`, `stale,${other}`, `current,${ID}`])
})

it('uses the new leader from the response of a broker that is no longer the leader (KIP-951)', () => {
  const metadata = new Metadata()
  metadata.learn(partitionResponse(1, 5))
  let changes = 0
  metadata.onChange(() => changes++)
  const third = [{ nodeId: 3, host: 'b3', port: 9092, rack: null }]
  expect(metadata.learnLeader('t', 0, { leaderId: 3, leaderEpoch: 6 }, third)).toBe(true)
  expect([metadata.leader('t', 0)?.leader, metadata.brokers.get(3)?.host, changes]).toEqual([3, 'b3', 1])
  expect(metadata.learnLeader('t', 0, { leaderId: 1, leaderEpoch: 6 }, [])).toBe(false)
  expect(metadata.learnLeader('t', 0, { leaderId: -1, leaderEpoch: -1 }, [])).toBe(false)
})

it('discards deleted and unused topics', () => {
  const metadata = new Metadata()
  metadata.learn(partitionResponse(1, 5))
  metadata.learn(partitionResponse(0, 0, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
  expect([metadata.topic('t'), metadata.topicError('t')]).toEqual([null, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION])
  metadata.learn(partitionResponse(1, 5))
  for (let i = 0; i < 3; i++) metadata.dropUnused()
  expect(metadata.names()).toEqual([])
})

it.each([-1, 1, 1000])('rejects a topic whose only partition has the index %i', (index) => {
  const metadata = new Metadata()
  metadata.learn(partitionResponse(1, 5))
  const forged = partitionResponse(2, 6)
  forged.topics[0]!.partitions[0]!.partitionIndex = index
  metadata.learn(forged)
  expect(metadata.topic('t')!.partitions).toMatchObject([{ index: 0, leader: 1 }])
  expect(metadata.topicError('t')).toBe(ErrorCode.CORRUPT_MESSAGE)
  expect(() => topicInfo(forged.topics[0]!)).toThrow('not numbered consecutively')
})
