import type { BrokerRegistration } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import { ControllerError } from './controller-error.ts'
import type { ControllerState } from './state.ts'

/** Checks the brokers that a client has chosen for a partition. Throws ControllerError. */
export function checkReplicas(state: ControllerState, replicas: readonly number[]): void {
  const refuse = (message: string): never => {
    throw new ControllerError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message)
  }
  if (replicas.length === 0) refuse('The manual partition assignment includes an empty replica list.')
  const sorted = [...replicas].sort((a, b) => a - b)
  sorted.forEach((id, index) => {
    const broker = state.brokers.get(id)
    if (broker === undefined) {
      refuse(`The manual partition assignment includes broker ${id}, but no such broker is registered.`)
    } else if (isCordoned(broker)) {
      refuse(`The manual partition assignment includes broker ${id}, but all its log directories are cordoned.`)
    }
    if (id === sorted[index - 1]) {
      refuse(`The manual partition assignment includes the broker ${id} more than once.`)
    }
  })
}

/** True if all of the broker's log directories are cordoned, so it accepts no new replicas (KIP-1066). */
export function isCordoned({ cordonedDirectories, directories }: BrokerRegistration): boolean {
  const cordoned = cordonedDirectories ?? []
  return cordoned.length > 0 && directories.every((id) => cordoned.includes(id))
}
