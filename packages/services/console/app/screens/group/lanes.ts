/** Assigns topology steps to lanes, like the branches of a commit graph. Each step has its own row. */
import type { Step } from '../../../src/api-types.ts'

/**
 * Keeps the steps of each branch together. A step that joins branches follows the last of them. `steps` has parents
 * before their children.
 */
export function orderByBranch<T extends Pick<Step, 'name' | 'parents'>>(steps: readonly T[]): T[] {
  const waiting = new Map(steps.map((step) => [step.name, step]))
  const ordered: T[] = []
  const visit = (step: T): void => {
    if (step.parents.some((parent) => waiting.has(parent)) || !waiting.delete(step.name)) return
    ordered.push(step)
    for (const child of steps) {
      if (child.parents.includes(step.name)) visit(child)
    }
  }
  for (const step of steps) visit(step)
  return ordered
}

/**
 * Returns the lane of each step. The last child stays in the lane of its parent, and the others branch off to the
 * right.
 */
export function assignLanes(steps: readonly Pick<Step, 'name' | 'parents'>[]): number[] {
  const lastChild = new Map(steps.flatMap(({ parents }, row) => parents.map((parent) => [parent, row] as const)))
  const lanes = new Map<string, number>()
  /** For each lane, the last row that a line in it reaches. */
  const usedUntil: number[] = []
  return steps.map(({ name, parents }, row) => {
    const known = parents.filter((parent) => lanes.has(parent))
    const ending = known.filter((parent) => lastChild.get(parent) === row).map((parent) => lanes.get(parent)!)
    let lane = ending.length > 0 ? Math.min(...ending) : Math.max(-1, ...known.map((parent) => lanes.get(parent)!)) + 1
    while (ending.length === 0 && (usedUntil[lane] ?? -1) >= row) lane++
    lanes.set(name, lane)
    usedUntil[lane] = lastChild.get(name) ?? row
    return lane
  })
}
