/** Puts steps side by side like the branches in a picture of commits. Each step has a row of its own. */
import type { Step } from '../../../src/api-types.ts'

/** Returns the lane of each step. The first child stays in the lane of its parent. All others get a new one. */
export function lanesOf(steps: readonly Pick<Step, 'name' | 'parents'>[]): number[] {
  const open = new Map<string, number>()
  let count = 0
  return steps.map(({ name, parents }) => {
    const parent = parents.find((one) => open.has(one))
    const lane = parent === undefined ? count++ : open.get(parent)!
    if (parent !== undefined) open.delete(parent)
    open.set(name, lane)
    return lane
  })
}
