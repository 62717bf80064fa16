/**
 * Looks for a smaller run of a failed seed: fewer operations, faults and clients that still break the same invariant.
 * Leaving something out changes everything after it, so the smaller run may fail for another reason. Only the invariant
 * must be the same.
 */
import type { Violation } from './checkers/index.ts'
import type { RunChoice } from './command-line.ts'
import { type Shape } from './shapes.ts'
import type { Fault } from './swarm.ts'

/** Runs the seed with this choice and returns its violations. */
export type Attempt = (choice: RunChoice) => Promise<readonly Violation[]>

export interface SmallestRun {
  readonly choice: RunChoice
  readonly violations: readonly Violation[]
  /** The number of runs that this took. */
  readonly runs: number
}

/** The values that the seed uses if the choice does not set them. */
export interface DrawnValues {
  readonly shape: Shape
  readonly clients: number
  readonly faults: ReadonlySet<Fault>
}

const MAX_RUNS = 40
const MIN_OPERATIONS = 10

/** The smallest failing run that was found within `maxRuns` attempts. If there is none, the original run. */
export async function shrink(
  failed: RunChoice,
  violations: readonly Violation[],
  drawn: DrawnValues,
  attempt: Attempt,
  maxRuns: number = MAX_RUNS,
): Promise<SmallestRun> {
  const invariants = new Set(violations.map(({ invariant }) => invariant))
  let smallest = {
    ...failed,
    cluster: failed.cluster ?? drawn.shape,
    clients: failed.clients ?? drawn.clients,
    faults: failed.faults ?? [...drawn.faults],
  }
  let found = violations
  let runs = 0
  /** Tries a change. If the run still fails, it becomes the smallest run. */
  const accepts = async (change: Partial<typeof smallest>): Promise<boolean> => {
    if (runs === maxRuns) return false
    runs++
    const choice = { ...smallest, ...change }
    const breaches = (await attempt(choice)).filter(({ invariant }) => invariants.has(invariant))
    if (breaches.length === 0) return false
    smallest = choice
    found = breaches
    return true
  }
  const fewerOperations = async (): Promise<void> => {
    for (const part of [1 / 2, 3 / 4, 7 / 8]) {
      while (await accepts({ operations: Math.max(MIN_OPERATIONS, Math.floor(smallest.operations * part)) })) {
        if (smallest.operations === MIN_OPERATIONS) return
      }
    }
  }
  // The balancer needs all four brokers.
  const shapes: readonly Shape[] = smallest.balancer === true ? [] : ['1', '3', '3+2', '3+3']
  for (const cluster of shapes.slice(0, shapes.indexOf(smallest.cluster))) {
    if (await accepts({ cluster })) break
  }
  await fewerOperations()
  for (const fault of smallest.faults) await accepts({ faults: smallest.faults.filter((kept) => kept !== fault) })
  while (smallest.clients > 1 && (await accepts({ clients: Math.ceil(smallest.clients / 2) })));
  while (smallest.clients > 1 && (await accepts({ clients: smallest.clients - 1 })));
  await fewerOperations()
  return { choice: smallest, violations: found, runs }
}
