/**
 * Runs scripts for groups with the consumer protocol (KIP-848). All commands use the group `g`. A partition is
 * TOPIC-NUMBER, and lists have commas.
 *
 *   join NAME [topics=LIST] [pattern=REGEX] [instance=ID] [assignor=NAME]
 *   beat NAME [has=LIST] [epoch=N] [topics=LIST] [instance=ID]      leave NAME [instance=ID] [epoch=-2]
 *   commit NAME PARTITION [epoch=N]      commit - PARTITION (without a member)      offsets
 *   topic NAME=PARTITIONS ...            lose COMMAND (the log loses its records)
 *   state           delete               tick TIME          reload
 */

import { SimRandom } from '@ottla/io-sim'
import {
  type ConsumerGroupHeartbeatRequest,
  createOffsetCommitRequest,
  createOffsetCommitRequestPartition,
  createOffsetCommitRequestTopic,
  ErrorCode,
} from '@ottla/protocol'
import { defaultGroupConfig } from './group/config.ts'
import { groupByTopic, partitionKey } from './group/consumer/partitions.ts'
import { beat } from './test-support/consumer-member.ts'
import { errorName, milliseconds } from './test-support/script.ts'
import { type Arguments, blocksOf, parseCommand } from './test-support/script-blocks.ts'
import { ShardWorld } from './test-support/shard-world.ts'

const REBALANCE_TIMEOUT_MS = 20_000
const SETTINGS = { ...defaultGroupConfig.consumer.settings(''), assignmentIntervalMs: 0 }

export function runConsumerScript(text: string): string {
  const player = new Player()
  return blocksOf(text)
    .flatMap(({ lines, commands }) => (commands === null ? lines : [...lines, '----', ...player.play(commands)]))
    .join('\n')
}

class Player {
  readonly #world = new ShardWorld(new SimRandom(1), {
    consumer: { ...defaultGroupConfig.consumer, settings: () => SETTINGS, maxSize: 3 },
    offsetsRetentionMs: 20_000,
    offsetsRetentionCheckIntervalMs: 10_000,
  })
  readonly #epochs = new Map<string, number>()

  play(commands: readonly string[]): string[] {
    const trace = commands.flatMap((line) => this.#run(line))
    return trace.length === 0 ? ['(nothing)'] : trace
  }

  #run(line: string): string[] {
    const world = this.#world
    const { command, args } = parseCommand(line)
    const { words, options } = args
    switch (command) {
      case 'join':
        return this.#heartbeat(args, {
          memberEpoch: 0,
          rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
          topicPartitions: [],
          subscribedTopicNames: listOf(options.get('topics') ?? (options.has('pattern') ? '' : 'orders')),
          subscribedTopicRegex: options.get('pattern') ?? null,
          serverAssignor: options.get('assignor') ?? null,
        })
      case 'beat':
        return this.#heartbeat(args, {
          memberEpoch: this.#epochOf(args),
          topicPartitions: this.#partitionsOf(options.get('has')),
          subscribedTopicNames: options.has('topics') ? listOf(options.get('topics')!) : null,
        })
      case 'leave':
        return this.#heartbeat(args, { memberEpoch: Number(options.get('epoch') ?? -1) })
      case 'commit':
        return [`commit ${errorName(this.#commit(args))}`]
      case 'offsets':
        return [
          `offsets: ${[...world.shard.state.offsets.entries()].map((one) => `${one.topic}-${one.partition}`).join() || 'none'}`,
        ]
      case 'topic':
        for (const [name, partitions] of options) world.topics.set(name, Number(partitions))
        return []
      case 'lose':
        world.autoCommit = false
        this.#run(line.slice('lose '.length))
        world.fail(ErrorCode.COORDINATOR_NOT_AVAILABLE)
        world.autoCommit = true
        return []
      case 'state':
        return [this.#state()]
      case 'delete':
        return [`delete ${errorName(world.execute((shard) => shard.deleteGroup('g')))}`]
      case 'tick':
        world.advance(milliseconds(words[0]!))
        return []
      case 'reload':
        world.reload()
        return []
      default:
        throw new Error(`unknown command ${command}`)
    }
  }

  #state(): string {
    const { errorCode, groupState, groupEpoch, assignmentEpoch, members } = this.#world.shard.describeConsumerGroup('g')
    if (errorCode !== ErrorCode.NONE) return errorName(errorCode)
    return `${groupState} epoch=${groupEpoch} assigned=${assignmentEpoch} members=${members
      .map(({ memberId }) => memberId)
      .sort()
      .join()}`
  }

  #epochOf({ words, options }: Arguments): number {
    return Number(options.get('epoch') ?? this.#epochs.get(words[0]!) ?? -1)
  }

  #partitionsOf(text: string | undefined): ConsumerGroupHeartbeatRequest['topicPartitions'] {
    if (text === undefined) return null
    const names = listOf(text).map((name) => name.split('-'))
    return groupByTopic(
      names.map(([topic, partition]) => partitionKey(this.#world.topics.idOf(topic!)!, Number(partition))),
    )
  }

  #heartbeat({ words, options }: Arguments, request: Partial<ConsumerGroupHeartbeatRequest>): string[] {
    const memberId = words[0]!
    const response = beat(this.#world, { memberId, instanceId: options.get('instance') ?? null, ...request })
    if (response.errorCode !== ErrorCode.NONE) return [`${memberId}: ${errorName(response.errorCode)}`]
    if (this.#world.autoCommit) this.#epochs.set(memberId, response.memberEpoch)
    const names = response.assignment?.topicPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => `${this.#world.topics.nameOf(topicId)}-${partition}`),
    )
    return [`${memberId}: epoch=${response.memberEpoch}${names === undefined ? '' : ` gets=${names.sort().join()}`}`]
  }

  #commit(args: Arguments): number {
    const [member, where] = args.words as [string, string]
    const [name, partition] = where.split('-') as [string, string]
    const partitions = [createOffsetCommitRequestPartition({ partitionIndex: Number(partition), committedOffset: 7n })]
    const request = createOffsetCommitRequest({
      groupId: 'g',
      memberId: member === '-' ? '' : member,
      generationIdOrMemberEpoch: this.#epochOf(args),
      topics: [createOffsetCommitRequestTopic({ name, partitions })],
    })
    const reply = this.#world.execute((shard, now) => shard.commitOffsets(request, 9, now))
    return typeof reply === 'number' ? reply : reply[0]!.partitions[0]!.errorCode
  }
}

function listOf(text: string): string[] {
  return text.split(',').filter((one) => one !== '')
}
