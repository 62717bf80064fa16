/** The topology of an application, as its members describe it and as the group stores it. */
import {
  ErrorCode,
  encodeMessage,
  type StreamsGroupHeartbeatRequest,
  type StreamsGroupTopologyValue,
  StreamsGroupTopologyValueType,
} from '@ottla/protocol'
import { GroupError } from '../group-error.ts'
import type { StreamsScope, StreamsSoftState } from './scope.ts'
import type { StoredStreamsGroup } from './stored-group.ts'
import { partitionOf, subtopologyOf, TASK_KINDS, type Tasks } from './tasks.ts'
import { type ConfiguredTopology, configure } from './topology.ts'

/** Returns the stored topology, or the request's for a new group. Throws GroupError if the request changes it. */
export function resolveTopology(
  group: StoredStreamsGroup,
  { topology }: StreamsGroupHeartbeatRequest,
): StreamsGroupTopologyValue {
  const stored = group.topology
  if (topology === null) {
    if (stored !== null) return stored
    throw new GroupError(ErrorCode.STREAMS_INVALID_TOPOLOGY, 'The group has no topology. The member must join again.')
  }
  if (stored === null) return topology
  // The member runs an older version of the application. The response has a status that says so.
  if (stored.epoch > topology.epoch) return stored
  if (encodeTopology(stored).equals(encodeTopology(topology))) return stored
  throw new GroupError(ErrorCode.INVALID_REQUEST, 'Topology updates are not supported yet.')
}

function encodeTopology({ epoch, subtopologies }: StreamsGroupTopologyValue): Buffer {
  const sorted = subtopologies.toSorted((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1))
  return encodeMessage(StreamsGroupTopologyValueType, { epoch, subtopologies: sorted, unknownTags: null }, 0)
}

export function configureCached(
  { topics }: StreamsScope,
  softState: StreamsSoftState,
  topology: StreamsGroupTopologyValue,
): ConfiguredTopology {
  const { configured } = softState
  if (configured?.topology === topology && configured.topicsVersion === topics.version) return configured.result
  const result = configure(topology, topics)
  softState.configured = { topology, topicsVersion: topics.version, result }
  return result
}

/** Throws GroupError if the member reports tasks that do not exist. */
export function checkTasks(owned: Tasks, { subtopologies, problem }: ConfiguredTopology): void {
  if (subtopologies === null || problem !== null) return
  for (const task of TASK_KINDS.flatMap((kind) => [...owned[kind]])) {
    const id = subtopologyOf(task)
    const count = subtopologies.get(id)?.taskCount
    if (count === undefined) {
      throw new GroupError(ErrorCode.INVALID_REQUEST, `Subtopology ${id} does not exist in the topology.`)
    }
    const partition = partitionOf(task)
    if (partition >= 0 && partition < count) continue
    throw new GroupError(
      ErrorCode.INVALID_REQUEST,
      `Task ${partition} for subtopology ${id} is invalid. Number of tasks for this subtopology: ${count}`,
    )
  }
}
