/** Nodes with a planted bug: some methods of a running node are replaced. planted.ts describes the bugs. */

import { sleep, ZERO_UUID } from '@ottla/base'
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import { GroupState } from '@ottla/coordinator/simulation'
import { ErrorCode, type SyncGroupResponse } from '@ottla/protocol'
import type { KafkaNode } from '@ottla/server'
import { override } from './override.ts'
import { wrapMethod } from './replace-method.ts'

const HEARTBEATS_PER_EVICTION = 20
const MAX_ACCEPTED_JOINS = 6

export function plantDuplicatesAssignmentsBug({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const sync = groups.syncGroup.bind(groups)
  const first = new Map<string, SyncGroupResponse>()
  groups.syncGroup = async (request, context) => {
    const response = await sync(request, context)
    if (response.errorCode !== ErrorCode.NONE) return response
    const key = `${request.groupId} ${request.generationId}`
    const { assignment } = first.get(key) ?? response
    if (!first.has(key)) first.set(key, response)
    return { ...response, assignment }
  }
}

export function plantAcceptsOldGenerationsBug({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const heartbeat = groups.heartbeat.bind(groups)
  groups.heartbeat = async (request) => {
    const response = await heartbeat(request)
    const isOld =
      response.errorCode === ErrorCode.ILLEGAL_GENERATION || response.errorCode === ErrorCode.UNKNOWN_MEMBER_ID
    return isOld ? { ...response, errorCode: ErrorCode.NONE } : response
  }
}

export function plantEvictsMembersBug({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const heartbeat = groups.heartbeat.bind(groups)
  let heartbeatCount = 0
  groups.heartbeat = async (request) => {
    const response = await heartbeat(request)
    return ++heartbeatCount % HEARTBEATS_PER_EVICTION === 0
      ? { ...response, errorCode: ErrorCode.UNKNOWN_MEMBER_ID }
      : response
  }
}

export function plantRejectsNewMembersBug({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const join = groups.joinGroup.bind(groups)
  let joins = 0
  groups.joinGroup = async (request, context) => {
    const response = await join(request, context)
    return ++joins > MAX_ACCEPTED_JOINS ? { ...response, errorCode: ErrorCode.REBALANCE_IN_PROGRESS } : response
  }
}

export function plantForgetsNoOffsetsBug({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  groups.onTopicsDeleted = async () => {}
}

export function plantDropsTopicIdsOfOffsetsBug(): () => void {
  return wrapMethod(
    GroupState.prototype,
    'replay',
    (original) =>
      function (this: GroupState, offset, record, producerId) {
        const broken =
          record.kind === 'offset' && record.value !== null
            ? { ...record, value: { ...record.value, topicId: ZERO_UUID } }
            : record
        original.call(this, offset, broken, producerId)
      },
  )
}

export function plantKeepsLogsBug({ broker }: KafkaNode): void {
  const { logs } = broker.replicas
  logs.delete = async () => {}
  logs.renameStrayLogs = async () => []
}

export function plantKnowsOldIdsBug({ broker: { metadata } }: KafkaNode): void {
  type Image = KafkaNode['broker']['metadata']['image']
  const property = Object.getOwnPropertyDescriptor(Object.getPrototypeOf(metadata), 'image')!
  const seen = new Map<string, ReturnType<Image['topics']['topicById']>>()
  // Do not change the image: other nodes may share it. Return a changed copy.
  const shown = new WeakMap<Image, Image>()
  const broken = ({ topics }: Image): Image['topics'] =>
    override(topics, {
      topicById: (id) => {
        const topic = topics.topicById(id) ?? seen.get(id)
        if (topic !== undefined) seen.set(id, topic)
        return topic
      },
    })
  Object.defineProperty(metadata, 'image', {
    get: () => {
      const image = property.get!.call(metadata) as Image
      if (!shown.has(image)) shown.set(image, override(image, { topics: broken(image) }))
      return shown.get(image)!
    },
  })
}

export function plantCountsAheadBug({ broker: { metadata } }: KafkaNode): void {
  const publish = metadata.publish.bind(metadata)
  metadata.publish = (image, deletedTopics) => {
    const lastContainedOffset = image.provenance.lastContainedOffset + 1
    publish(override(image, { provenance: { ...image.provenance, lastContainedOffset } }), deletedTopics)
  }
}

export function plantTrustsOtherLeadersBug({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const commit = groups.offsetCommit.bind(groups)
  groups.offsetCommit = async (request, context) => {
    const partition = broker.replicas.findByName(GROUP_TOPIC, groups.partitionFor(request.groupId))
    const end = typeof partition === 'number' || !partition.isLeader ? Infinity : partition.log!.endOffset
    const response = await commit(request, context)
    const errors = response.topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode))
    if (typeof partition === 'number' || end === Infinity || !errors.includes(ErrorCode.NOT_COORDINATOR)) {
      return response
    }
    while (partition.highWatermark <= end) await sleep(broker.clock, 50)
    const topics = response.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) => ({ ...partition, errorCode: ErrorCode.NONE })),
    }))
    return { ...response, topics }
  }
}
