/** Divides connectors and tasks among the workers of a group. */
import type { WorkUnit } from './messages.ts'

export interface Change {
  readonly assigned: WorkUnit[]
  readonly revoked: WorkUnit[]
}

const keyOf = ({ connector, task }: WorkUnit): string => `${connector}\n${task}`

/**
 * Returns the change for each worker. `owned` has the parts that each worker runs now. A part that leaves a worker is
 * assigned only in the next round, when that worker has stopped it. So no part ever runs twice.
 */
export function divide(all: readonly WorkUnit[], owned: ReadonlyMap<string, readonly WorkUnit[]>): Map<string, Change> {
  const changes = new Map([...owned.keys()].map((worker) => [worker, { assigned: [], revoked: [] } as Change]))
  // Connectors are light and tasks are heavy, so each kind is balanced on its own.
  for (const isTask of [false, true]) {
    const ofKind = ({ task }: WorkUnit): boolean => (task !== null) === isTask
    divideKind(
      all.filter(ofKind),
      new Map([...owned].map(([worker, parts]) => [worker, parts.filter(ofKind)])),
      changes,
    )
  }
  return changes
}

function divideKind(
  all: readonly WorkUnit[],
  owned: ReadonlyMap<string, readonly WorkUnit[]>,
  changes: ReadonlyMap<string, Change>,
): void {
  const free = new Map(all.map((part) => [keyOf(part), part]))
  const most = Math.ceil(all.length / owned.size)
  const loads = new Map<string, number>()
  for (const [worker, parts] of owned) {
    let load = 0
    for (const part of parts) {
      // Not wanted any more, also with another worker, or too many for one worker.
      if (!free.delete(keyOf(part)) || load === most) changes.get(worker)!.revoked.push(part)
      else load++
    }
    loads.set(worker, load)
  }
  for (const part of free.values()) {
    const [worker] = [...loads].reduce((least, one) => (one[1] < least[1] ? one : least))
    changes.get(worker)!.assigned.push(part)
    loads.set(worker, loads.get(worker)! + 1)
  }
}
