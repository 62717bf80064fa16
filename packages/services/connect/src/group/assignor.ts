/** Assigns connectors and tasks to the workers of a group. */
import type { WorkUnit } from './messages.ts'

export interface AssignmentChange {
  readonly assigned: WorkUnit[]
  readonly revoked: WorkUnit[]
}

const keyOf = ({ connector, task }: WorkUnit): string => `${connector}\n${task}`

/**
 * Returns the change for each worker, given the units that it currently owns. A revoked unit is reassigned only in the
 * next rebalance, after its owner has stopped it, so no unit ever runs twice.
 */
export function assignWork(
  all: readonly WorkUnit[],
  owned: ReadonlyMap<string, readonly WorkUnit[]>,
): Map<string, AssignmentChange> {
  const changes = new Map(
    [...owned.keys()].map((worker) => [worker, { assigned: [], revoked: [] } as AssignmentChange]),
  )
  // Connectors are light and tasks are heavy, so each kind is balanced on its own.
  for (const isTask of [false, true]) {
    const ofKind = ({ task }: WorkUnit): boolean => (task !== null) === isTask
    assignKind(
      all.filter(ofKind),
      new Map([...owned].map(([worker, units]) => [worker, units.filter(ofKind)])),
      changes,
    )
  }
  return changes
}

function assignKind(
  all: readonly WorkUnit[],
  owned: ReadonlyMap<string, readonly WorkUnit[]>,
  changes: ReadonlyMap<string, AssignmentChange>,
): void {
  const free = new Map(all.map((unit) => [keyOf(unit), unit]))
  const maxLoad = Math.ceil(all.length / owned.size)
  const loads = new Map<string, number>()
  for (const [worker, units] of owned) {
    let load = 0
    for (const unit of units) {
      // Revoke units that were deleted, that another worker also owns, or that exceed this worker's share.
      if (!free.delete(keyOf(unit)) || load === maxLoad) changes.get(worker)!.revoked.push(unit)
      else load++
    }
    loads.set(worker, load)
  }
  for (const unit of free.values()) {
    const [worker] = [...loads].reduce((least, load) => (load[1] < least[1] ? load : least))
    changes.get(worker)!.assigned.push(unit)
    loads.set(worker, loads.get(worker)! + 1)
  }
}
