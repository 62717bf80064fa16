/**
 * Runs scripts for share groups. The group is always `workers`. Its group coordinator and the share coordinator have
 * one partition each, in memory.
 *
 *   topic NAME=PARTITIONS       delete-topic NAME             join MEMBER TOPIC ...        beat MEMBER [epoch=N]       leave MEMBER
 *   describe                    offsets [TOPIC]               alter TOPIC-PARTITION=OFFSET ...                         forget TOPIC
 *   consume TOPIC-PARTITION start=N done=N (as the leader of the partition reports it)     end TOPIC-PARTITION=OFFSET
 *   delete                      list                          tick TIME                    move (the group coordinator)
 *   refuse [PARTITION] (the share coordinator does not answer)           accept           hide-records
 *
 * A command after `& ` runs at the same time as the next one.
 */
import { silentLogger } from '@ottla/base'
import { SimClock, SimRandom } from '@ottla/io-sim'
import {
  createAlterShareGroupOffsetsRequest,
  createAlterShareGroupOffsetsRequestPartition,
  createAlterShareGroupOffsetsRequestTopic,
  createDeleteGroupsRequest,
  createDeleteShareGroupOffsetsRequest,
  createDeleteShareGroupOffsetsRequestTopic,
  createDescribeShareGroupOffsetsRequestGroup,
  createDescribeShareGroupOffsetsRequestTopic,
  createListGroupsRequest,
  createShareGroupHeartbeatRequest,
  createWriteShareGroupStateRequestPartitionData,
  ErrorCode,
} from '@ottla/protocol'
import { defaultGroupConfig } from './group/config.ts'
import type { GroupRecord } from './group/records.ts'
import { GroupCoordinator } from './group-coordinator.ts'
import { MovingCoordinator } from './moving-coordinator.test-support.ts'
import { ShareCoordinator } from './share-coordinator.ts'
import type { ShareStateStore } from './share-groups.ts'
import { defaultShareStateConfig } from './share-state/config.ts'
import { failure } from './share-state/shard.ts'
import type { SharePartitionKey } from './share-state/share-partition.ts'
import { errorName, milliseconds } from './test-support/script.ts'
import { type Arguments, blocksOf, parseCommand } from './test-support/script-blocks.ts'
import { TestTopics } from './test-support/topics.ts'

const GROUP = 'workers'
const MAX_SIZE = 3

export async function runShareGroupsScript(text: string): Promise<string> {
  const player = new Player()
  await player.start()
  const output: string[] = []
  for (const { lines, commands } of blocksOf(text)) {
    output.push(...lines)
    if (commands !== null) output.push('----', ...(await player.play(commands)))
  }
  return output.join('\n')
}

class Player {
  readonly #clock = new SimClock()
  readonly #topics = new TestTopics()
  readonly #ends = new Map<string, number>()
  readonly #epochs = new Map<string, number>()
  readonly #shares = new ShareCoordinator({
    config: defaultShareStateConfig,
    clock: this.#clock,
    logger: silentLogger,
    partitionCount: () => 1,
    partitionExists: (topicId, partition) => partition < (this.#countOf(topicId) ?? 0),
    prune: () => {},
  })
  readonly #groups = new GroupCoordinator({
    config: { ...defaultGroupConfig, share: { ...defaultGroupConfig.share, maxSize: MAX_SIZE } },
    clock: this.#clock,
    random: new SimRandom(1),
    logger: silentLogger,
    topics: this.#topics,
    partitionCount: () => 1,
    shareState: this.#store(),
  })
  readonly #groupHost = new MovingCoordinator(this.#clock, this.#groups, (record) => this.#noteRecord(record))
  readonly #shareHost = new MovingCoordinator(this.#clock, this.#shares, () => {})
  #refuses: (key: SharePartitionKey) => boolean = () => false
  #showsRecords = true
  #trace: string[] = []

  async start(): Promise<void> {
    await this.#groupHost.start()
    await this.#shareHost.start()
  }

  async play(commands: readonly string[]): Promise<string[]> {
    this.#trace = []
    let together: Promise<void>[] = []
    for (const line of commands) {
      const { command, args } = parseCommand(line.replace(/^& /, ''))
      if (command === 'tick') await this.#clock.runFor(milliseconds(args.words[0]!))
      else if (command === 'move') await this.#groupHost.move()
      else together.push(this.#run(command, args))
      if (line.startsWith('& ')) continue
      await this.#clock.drive(Promise.all(together))
      together = []
    }
    return this.#trace.length === 0 ? ['(nothing)'] : this.#trace
  }

  async #run(command: string, { words, options }: Arguments): Promise<void> {
    const [word = '', ...others] = words
    switch (command) {
      case 'topic':
        for (const [name, count] of options) this.#topics.set(name, Number(count))
        return
      case 'delete-topic': {
        const deletedTopicIds = new Set([this.#topics.idOf(word)!])
        this.#groups.shares.onTopicsDeleted(deletedTopicIds)
        this.#shares.onMetadataUpdate({ topics: { deletedTopicIds } } as never)
        this.#topics.set(word, null)
        return
      }
      case 'end':
        for (const [name, offset] of options) this.#ends.set(name, Number(offset))
        return
      case 'refuse':
      case 'accept':
        this.#refuses = ({ partition }) => command === 'refuse' && (word === '' || partition === Number(word))
        return
      case 'hide-records':
        this.#showsRecords = false
        return
      case 'join':
        return await this.#beat(word, 0, others)
      case 'beat':
        return await this.#beat(word, Number(options.get('epoch') ?? this.#epochs.get(word)), null)
      case 'leave':
        return await this.#beat(word, -1, null)
      case 'consume':
        return await this.#consume(word, options)
      default:
        return await this.#administer(command, word, options)
    }
  }

  async #beat(memberId: string, memberEpoch: number, subscribedTopicNames: string[] | null): Promise<void> {
    const request = createShareGroupHeartbeatRequest({ groupId: GROUP, memberId, memberEpoch, subscribedTopicNames })
    const context = { apiVersion: 1, clientId: 'c', clientHost: '/127.0.0.1' }
    const response = await this.#groups.shares.heartbeat({ request, context })
    if (response.errorCode !== ErrorCode.NONE) {
      this.#trace.push(`${memberId}: ${errorName(response.errorCode)}: ${response.errorMessage}`)
      return
    }
    this.#epochs.set(memberId, response.memberEpoch)
    const partitions = response.assignment?.topicPartitions.flatMap((topic) =>
      topic.partitions.map((partition) => `${this.#topics.nameOf(topic.topicId)}-${partition}`),
    )
    const assigned = partitions === undefined ? '' : ` partitions=(${partitions.join(' ')})`
    const again = response.heartbeatIntervalMs === 0 ? '' : ` again=${response.heartbeatIntervalMs}ms`
    this.#trace.push(`${memberId}: epoch=${response.memberEpoch}${assigned}${again}`)
  }

  async #consume(name: string, options: ReadonlyMap<string, string>): Promise<void> {
    const { topicId, partition } = this.#keyOf(name)
    const data = createWriteShareGroupStateRequestPartitionData({
      partition,
      stateEpoch: -1,
      leaderEpoch: -1,
      startOffset: Number(options.get('start')),
      deliveryCompleteCount: Number(options.get('done')),
    })
    const topics = [{ topicId, partitions: [data], unknownTags: null }]
    const { results } = await this.#shares.write({ groupId: GROUP, topics, unknownTags: null })
    this.#trace.push(`consume ${errorName(results[0]!.partitions[0]!.errorCode)}`)
  }

  async #administer(command: string, word: string, options: ReadonlyMap<string, string>): Promise<void> {
    const { shares } = this.#groups
    switch (command) {
      case 'describe': {
        const [group] = await shares.describe([GROUP])
        const members = group!.members.map(({ memberId, memberEpoch }) => `${memberId}:${memberEpoch}`)
        const state = `${group!.groupState} epoch=${group!.groupEpoch} assigned=${group!.assignmentEpoch}`
        this.#trace.push(group!.errorMessage ?? `${state} members=(${members.join(' ')})`)
        return
      }
      case 'offsets': {
        const partitions = Array.from({ length: this.#topics.partitionCountOf(word) ?? 1 }, (_, i) => i)
        const topics =
          word === '' ? null : [createDescribeShareGroupOffsetsRequestTopic({ topicName: word, partitions })]
        const described = await shares.describeOffsets(
          createDescribeShareGroupOffsetsRequestGroup({ groupId: GROUP, topics }),
        )
        for (const topic of described.topics) {
          for (const { partitionIndex, startOffset, lag, errorCode } of topic.partitions) {
            const error = errorCode === ErrorCode.NONE ? '' : ` ${errorName(errorCode)}`
            this.#trace.push(`${topic.topicName}-${partitionIndex} start=${startOffset} lag=${lag}${error}`)
          }
        }
        return
      }
      case 'alter': {
        const topics = Array.from(options, ([name, offset]) => {
          const [topicName = '', partition] = name.split('-')
          const data = { partitionIndex: Number(partition), startOffset: Number(offset) }
          return createAlterShareGroupOffsetsRequestTopic({
            topicName,
            partitions: [createAlterShareGroupOffsetsRequestPartition(data)],
          })
        })
        const execute = await shares.alterOffsets(createAlterShareGroupOffsetsRequest({ groupId: GROUP, topics }))
        const codes = execute.responses.map(({ partitions }) => partitions[0]!.errorCode)
        this.#trace.push(`alter ${[execute.errorCode, ...codes].map(errorName).join(' ')}`)
        return
      }
      case 'forget': {
        const topics = [createDeleteShareGroupOffsetsRequestTopic({ topicName: word })]
        const execute = await shares.deleteOffsets(createDeleteShareGroupOffsetsRequest({ groupId: GROUP, topics }))
        const codes = execute.responses.map(({ errorCode }) => errorCode)
        this.#trace.push(`forget ${[execute.errorCode, ...codes].map(errorName).join(' ')}`)
        return
      }
      case 'delete': {
        const { results } = await this.#groups.deleteGroups(createDeleteGroupsRequest({ groupsNames: [GROUP] }))
        this.#trace.push(`delete ${errorName(results[0]!.errorCode)}`)
        return
      }
      case 'list': {
        const { groups } = await this.#groups.listGroups(createListGroupsRequest())
        this.#trace.push(...groups.map(({ groupId, groupType, groupState }) => `${groupId} ${groupType} ${groupState}`))
        return
      }
      default:
        throw new Error(`unknown command ${command}`)
    }
  }

  #store(): ShareStateStore {
    const request = <P>({ groupId, topicId }: SharePartitionKey, partition: P) => ({
      groupId,
      topics: [{ topicId, partitions: [{ ...partition, unknownTags: null }], unknownTags: null }],
      unknownTags: null,
    })
    const refused = failure(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    return {
      initialize: async (key, stateEpoch, startOffset) => {
        if (this.#refuses(key)) return refused
        const asked = request(key, { partition: key.partition, stateEpoch, startOffset })
        return (await this.#shares.initialize(asked)).results[0]!.partitions[0]!
      },
      delete: async (key) => {
        if (this.#refuses(key)) return refused
        return (await this.#shares.delete(request(key, { partition: key.partition }))).results[0]!.partitions[0]!
      },
      summary: async (key) => {
        const asked = request(key, { partition: key.partition, leaderEpoch: -1 })
        return (await this.#shares.summary(asked)).results[0]!.partitions[0]!
      },
      endOffset: (topicId, partition) =>
        Promise.resolve({ offset: this.#ends.get(`${this.#topics.nameOf(topicId)}-${partition}`) ?? 0 }),
    }
  }

  #keyOf(name: string): SharePartitionKey {
    const [topic = '', partition] = name.split('-')
    return { groupId: GROUP, topicId: this.#topics.idOf(topic)!, partition: Number(partition) }
  }

  #countOf(topicId: string): number | null {
    const name = this.#topics.nameOf(topicId)
    return name === null ? null : this.#topics.partitionCountOf(name)
  }

  #noteRecord(record: GroupRecord): void {
    if (record.kind !== 'share' || !this.#showsRecords) return
    const { type, key, value } = record.record
    const member = 'memberId' in key ? ` of ${key.memberId}` : ''
    this.#trace.push(`  ${type.replace('ShareGroup', '')}${member}${value === null ? ' deleted' : ''}`)
  }
}
