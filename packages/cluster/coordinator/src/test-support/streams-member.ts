import {
  createStreamsGroupHeartbeatRequest,
  createStreamsGroupHeartbeatRequestSubtopology,
  createStreamsGroupHeartbeatRequestTopicInfo,
  createStreamsGroupHeartbeatRequestTopology,
  ErrorCode,
  type StreamsGroupHeartbeatRequest,
  type StreamsGroupHeartbeatRequestTopology,
} from '@ottla/protocol'
import type { StreamsReply } from '../group/streams/heartbeat.ts'
import { groupBySubtopology, hasSameTasks, NO_TASKS, perKind, type Tasks, taskSet } from '../group/streams/tasks.ts'
import type { ShardWorld } from './shard-world.ts'

/**
 * A word count: subtopology 0 reads `lines` and writes `words`, and subtopology 1 reads `words` and counts. The state
 * of the counter is in `counts`. Both internal topics need as many partitions as `lines`.
 */
export function wordCount(epoch = 0): StreamsGroupHeartbeatRequestTopology {
  const topicInfo = (name: string) => createStreamsGroupHeartbeatRequestTopicInfo({ name })
  return createStreamsGroupHeartbeatRequestTopology({
    epoch,
    subtopologies: [
      createStreamsGroupHeartbeatRequestSubtopology({
        subtopologyId: '0',
        sourceTopics: ['lines'],
        repartitionSinkTopics: ['words'],
      }),
      createStreamsGroupHeartbeatRequestSubtopology({
        subtopologyId: '1',
        repartitionSourceTopics: [topicInfo('words')],
        stateChangelogTopics: [topicInfo('counts')],
      }),
    ],
  })
}

/** Sends one heartbeat to the group `g`. */
export function beatStreams(world: ShardWorld, request: Partial<StreamsGroupHeartbeatRequest>): StreamsReply {
  const whole = createStreamsGroupHeartbeatRequest({ groupId: 'g', ...request })
  const context = { apiVersion: 1, clientId: 'c', clientHost: '/127.0.0.1' }
  return world.execute((shard, now) => shard.streamsHeartbeat({ request: whole, context }, now))
}

/** The fields of a first heartbeat. */
export function joining(topology: StreamsGroupHeartbeatRequestTopology): Partial<StreamsGroupHeartbeatRequest> {
  return { memberEpoch: 0, rebalanceTimeoutMs: 60_000, topology, activeTasks: [], standbyTasks: [], warmupTasks: [] }
}

/** A thread of a Streams application in the group `g`. */
export class StreamsMember {
  readonly #world: ShardWorld
  readonly id: string
  readonly processId: string
  epoch = 0
  owned: Tasks = NO_TASKS
  #target: Tasks = NO_TASKS
  /** False if the next heartbeat must have all tasks: after a change, and after a lost response. */
  #isReported = false

  constructor(world: ShardWorld, id: string, processId: string = id) {
    this.#world = world
    this.id = id
    this.processId = processId
  }

  /** `isLost`: the client gets no response. */
  beat(isLost = false): number {
    const { id: memberId, processId, owned } = this
    const tasks = {
      activeTasks: groupBySubtopology(owned.active),
      standbyTasks: groupBySubtopology(owned.standby),
      warmupTasks: [],
    }
    const { response, missingTopics } = beatStreams(this.#world, {
      memberId,
      ...(this.epoch === 0 ? { ...joining(wordCount()), processId } : { memberEpoch: this.epoch }),
      ...(this.#isReported ? {} : tasks),
    })
    for (const { name, partitions } of missingTopics) this.#world.topics.set(name, partitions)
    this.#isReported = !isLost
    if (isLost) return ErrorCode.NETWORK_EXCEPTION
    if (response.errorCode !== ErrorCode.NONE) {
      this.#forget()
      return response.errorCode
    }
    this.epoch = response.memberEpoch
    if (response.activeTasks !== null) {
      this.#target = {
        active: taskSet(response.activeTasks),
        standby: taskSet(response.standbyTasks!),
        warmup: taskSet(response.warmupTasks!),
      }
    }
    return ErrorCode.NONE
  }

  /** Revokes tasks first, and takes new ones in another step. */
  follow(): void {
    const kept = perKind((kind) => new Set([...this.owned[kind]].filter((task) => this.#target[kind].has(task))))
    this.owned = hasSameTasks(kept, this.owned) ? this.#target : kept
    this.#isReported = false
  }

  leave(): void {
    beatStreams(this.#world, { memberId: this.id, memberEpoch: -1 })
    this.#forget()
  }

  #forget(): void {
    this.epoch = 0
    this.owned = NO_TASKS
    this.#target = NO_TASKS
    this.#isReported = false
  }
}
