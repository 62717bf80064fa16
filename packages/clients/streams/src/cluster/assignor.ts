import type { PartitionAssignor } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import {
  decodeAssignmentInfo,
  encodeSubscriptionInfo,
  SHUTDOWN_REQUESTED,
  type SubscriptionInfo,
} from './member-info.ts'
import { assignTasks, type SubTopologyTasks } from './task-assignor.ts'

export interface AssignorOptions extends Pick<SubscriptionInfo, 'processId' | 'applicationServer'> {
  readonly subTopologies: readonly SubTopologyTasks[]
  /** Applies only while this member is the group leader. */
  readonly numStandbyReplicas: number
  readonly offsetSums: () => SubscriptionInfo['offsetSums']
  readonly onStandbyTasks: (tasks: readonly string[]) => void
}

const ASSIGNMENT_ERRORS: ReadonlyMap<number, string> = new Map([
  [1, 'the leader of the group does not find all input topics: create them, and start the application again'],
  [SHUTDOWN_REQUESTED, 'a Java member of the group has failed, and has asked all members to stop: look at its log'],
])

/** The assignor for classic groups. It is wire-compatible with Java's, so that a group can mix both. */
export function taskAssignor(options: AssignorOptions): PartitionAssignor {
  const { processId, applicationServer } = options
  let unique = 0
  return {
    name: 'stream',
    cooperative: true,
    userData: () =>
      encodeSubscriptionInfo({
        processId,
        applicationServer,
        offsetSums: options.offsetSums(),
        unique: ++unique,
        errorCode: 0,
      }),
    assign: (members, counts) => assignTasks(options.subTopologies, counts, members, options.numStandbyReplicas),
    onAssignment(userData) {
      // The broker sends an empty assignment if the leader has none for this member.
      if (userData === null) return null
      const { errorCode, standbyTasks, nextRebalance } = decodeAssignmentInfo(userData)
      if (errorCode !== 0) {
        throw new StreamsError(
          errorCode === 1 ? 'MISSING_SOURCE_TOPIC' : 'ASSIGNMENT_FAILED',
          ASSIGNMENT_ERRORS.get(errorCode) ??
            `the group leader failed to assign tasks (error ${errorCode}): check its log`,
        )
      }
      options.onStandbyTasks(standbyTasks)
      return nextRebalance
    },
  }
}
