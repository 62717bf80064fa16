import type { BrokerRegistration } from '@ottla/metadata'
import { ErrorCode, excludeEachOther, replicaAssignmentError, SHARED_REPLICAS_ADVICE } from '@ottla/protocol'
import { ControllerError } from '../controller-error.ts'
import type { ControllerState } from '../state.ts'

/**
 * Checks the brokers that a client has chosen for a partition. Those in `current` may already share a machine, which
 * must not block other changes to the partition. Throws ControllerError.
 */
export function checkReplicas(
  state: ControllerState,
  replicas: readonly number[],
  current: readonly number[] = [],
): void {
  const error = replicaAssignmentError(replicas, (id) => {
    const broker = state.brokers.get(id)
    return broker && { isCordoned: isCordoned(broker) }
  })
  if (error !== null) throw new ControllerError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, error)
  const brokers = replicas.map((id) => state.brokers.get(id)!)
  for (const added of brokers.filter(({ id }) => !current.includes(id))) {
    const neighbor = brokers.find((other) => other !== added && excludeEachOther(other, added))
    if (neighbor === undefined) continue
    throw new ControllerError(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `Brokers ${added.id} and ${neighbor.id} both run on machine ${added.machine!.name}. ${SHARED_REPLICAS_ADVICE}.`,
    )
  }
}

/** True if all of the broker's log directories are cordoned, so it accepts no new replicas (KIP-1066). */
export function isCordoned({ cordonedDirectories, directories }: BrokerRegistration): boolean {
  const cordoned = cordonedDirectories ?? []
  return cordoned.length > 0 && directories.every((id) => cordoned.includes(id))
}
