/**
 * Runs scripts for streams groups. All commands use the group `g`. The application is a word count: it reads `lines`,
 * and its internal topics are `words` and `counts`. A task is SUBTOPOLOGY/PARTITION.
 *
 *   join NAME [process=P] [topology=EPOCH] [instance=ID]
 *   beat NAME [active=TASKS] [standby=TASKS] [epoch=N] [shutdown=yes]
 *   leave NAME [instance=ID] [epoch=-2]            commit NAME TOPIC-P [epoch=N]  classic-commit (a commit without a member)
 *   topic NAME=PARTITIONS ...                      set SETTING=VALUE ...
 *   state           delete                         tick TIME          reload
 */

import { SimRandom } from '@ottla/io-sim'
import {
  createOffsetCommitRequest,
  createOffsetCommitRequestPartition,
  createOffsetCommitRequestTopic,
  type StreamsGroupHeartbeatResponse,
} from '@ottla/protocol'
import { defaultGroupConfig } from './group/config.ts'
import type { GroupRecord } from './group/records.ts'
import type { StreamsReply } from './group/streams/heartbeat.ts'
import { groupBySubtopology, partitionOf, subtopologyOf, type TaskIds, taskKey } from './group/streams/tasks.ts'
import { errorName, milliseconds } from './test-support/script.ts'
import { blocksOf } from './test-support/script-blocks.ts'
import { ShardWorld } from './test-support/shard-world.ts'
import { beatStreams, joining, wordCount } from './test-support/streams-member.ts'

export function runStreamsScript(text: string): string {
  const player = new Player()
  return blocksOf(text)
    .map(({ lines, commands }) => (commands === null ? lines : [...lines, '----', ...player.play(commands)]).join('\n'))
    .join('\n')
}

class Player {
  readonly #settings = {
    ...defaultGroupConfig.streams.settings(''),
    initialRebalanceDelayMs: 0,
    assignmentIntervalMs: 0,
  }
  readonly #world = new ShardWorld(new SimRandom(1), {
    streams: { maxSize: 3, settings: () => this.#settings },
  })
  readonly #epochs = new Map<string, number>()
  #trace: string[] = []

  constructor() {
    this.#world.onAppend = (record) => this.#trace.push(`  ${shown(record)}`)
  }

  play(commands: readonly string[]): string[] {
    this.#trace = []
    for (const command of commands) {
      const [name = '', ...words] = command.split(/\s+/)
      const options = new Map(words.filter((one) => one.includes('=')).map((one) => one.split('=') as [string, string]))
      this.#run(
        name,
        words.filter((one) => !one.includes('=')),
        options,
      )
    }
    return this.#trace.length === 0 ? ['(nothing)'] : this.#trace
  }

  #run(command: string, [member = '', where = '']: readonly string[], options: ReadonlyMap<string, string>): void {
    const world = this.#world
    switch (command) {
      case 'join': {
        const topology = wordCount(Number(options.get('topology') ?? 0))
        const processId = options.get('process') ?? member
        const instanceId = options.get('instance') ?? null
        return this.#answered(
          member,
          beatStreams(world, { memberId: member, instanceId, processId, ...joining(topology) }),
        )
      }
      case 'beat':
        return this.#beat(member, options)
      case 'leave':
        return this.#answered(
          member,
          beatStreams(world, {
            memberId: member,
            memberEpoch: Number(options.get('epoch') ?? -1),
            instanceId: options.get('instance') ?? null,
          }),
        )
      case 'commit':
        return this.#commit(member, where, Number(options.get('epoch') ?? this.#epochs.get(member)))
      case 'classic-commit':
        return this.#commit('', 'lines-0', -1)
      case 'topic':
        for (const [name, partitions] of options) world.topics.set(name, Number(partitions))
        return
      case 'set':
        for (const [name, value] of options) Object.assign(this.#settings, { [name]: Number(value) })
        return
      case 'state': {
        const { groupState, groupEpoch, assignmentEpoch } = world.shard.describeStreamsGroup('g')
        this.#trace.push(`${groupState || 'no streams group'} epoch=${groupEpoch} assigned=${assignmentEpoch}`)
        return
      }
      case 'delete':
        this.#trace.push(`delete ${errorName(world.execute((shard) => shard.deleteGroup('g')))}`)
        return
      case 'tick':
        world.advance(milliseconds(member))
        return
      case 'reload':
        world.reload()
        return
      default:
        throw new Error(`unknown command ${command}`)
    }
  }

  #beat(memberId: string, options: ReadonlyMap<string, string>): void {
    const reports = options.has('active') || options.has('standby')
    const tasks = reports
      ? { activeTasks: tasksOf(options.get('active')), standbyTasks: tasksOf(options.get('standby')), warmupTasks: [] }
      : {}
    const memberEpoch = Number(options.get('epoch') ?? this.#epochs.get(memberId))
    const shutdownApplication = options.has('shutdown')
    const instanceId = options.get('instance') ?? null
    this.#answered(
      memberId,
      beatStreams(this.#world, { memberId, memberEpoch, instanceId, shutdownApplication, ...tasks }),
    )
  }

  #answered(name: string, { response, missingTopics }: StreamsReply): void {
    if (response.errorCode !== 0) {
      this.#trace.push(`${name}: ${errorName(response.errorCode)}`, `  ${response.errorMessage}`)
      return
    }
    this.#epochs.set(name, response.memberEpoch)
    this.#trace.push(`${name}: epoch=${response.memberEpoch}${assigned(response)}`)
    for (const { statusDetail } of response.status ?? []) this.#trace.push(`  ${statusDetail}`)
    for (const topic of missingTopics) this.#trace.push(`  create ${topic.name} with ${topic.partitions} partitions`)
  }

  #commit(memberId: string, where: string, generationIdOrMemberEpoch: number): void {
    const [name = '', partition] = where.split('-')
    const partitions = [createOffsetCommitRequestPartition({ partitionIndex: Number(partition), committedOffset: 7n })]
    const topics = [createOffsetCommitRequestTopic({ name, partitions })]
    const request = createOffsetCommitRequest({ groupId: 'g', memberId, generationIdOrMemberEpoch, topics })
    const reply = this.#world.execute((shard, now) => shard.commitOffsets(request, 9, now))
    this.#trace.push(`commit ${errorName(typeof reply === 'number' ? reply : reply[0]!.partitions[0]!.errorCode)}`)
  }
}

function assigned({ activeTasks, standbyTasks }: StreamsGroupHeartbeatResponse): string {
  if (activeTasks === null || standbyTasks === null) return ''
  return ` active=${namesOf(activeTasks)}${standbyTasks.length === 0 ? '' : ` standby=${namesOf(standbyTasks)}`}`
}

function namesOf(tasks: readonly TaskIds[]): string {
  return tasks.flatMap(({ subtopologyId, partitions }) => partitions.map((one) => taskKey(subtopologyId, one))).join()
}

function tasksOf(text = ''): { subtopologyId: string; partitions: number[]; unknownTags: null }[] {
  const tasks = text.split(',').filter((one) => one !== '')
  return groupBySubtopology(tasks.map((task) => taskKey(subtopologyOf(task), partitionOf(task))))
}

function shown(record: GroupRecord): string {
  if (record.kind !== 'streams') return `${record.kind} record`
  const { type, key, value } = record.record
  const member = 'memberId' in key ? ` of ${key.memberId}` : ''
  return `${type.replace('StreamsGroup', '')}${member}${value === null ? ' deleted' : ''}`
}
