// Chooses the stages for a commit. The same commit always gets the same stages.
import { createHash } from 'node:crypto'
import type { Stage } from './stages.ts'

export interface Change {
  readonly commit: string
  /** The paths that the latest commits touch. null if git cannot tell: then everything counts as touched. */
  readonly paths: readonly string[] | null
}

export interface Selection {
  readonly chosen: readonly Stage[]
  /** Touched, but beyond the budget. Another commit has another order. */
  readonly overBudget: readonly Stage[]
}

export function costOf({ cost, isAlone }: Stage): number {
  return isAlone === true ? 2 * cost : cost
}

export function numberOf(text: string): number {
  return createHash('sha256').update(text).digest().readUInt32BE()
}

export function select(stages: readonly Stage[], { commit, paths }: Change, budget: number): Selection {
  const isTouched = ({ when }: Stage): boolean =>
    typeof when !== 'string' && (paths?.some((path) => when.some((prefix) => path.startsWith(prefix))) ?? true)
  const rank = ({ name }: Stage): number => numberOf(`${commit} ${name}`)
  const chosen = stages.filter(({ when }) => when === 'always')
  const overBudget: Stage[] = []
  let left = budget - chosen.reduce((sum, stage) => sum + costOf(stage), 0)
  for (const stage of stages.filter(isTouched).sort((a, b) => rank(a) - rank(b))) {
    if (costOf(stage) > left) overBudget.push(stage)
    else {
      chosen.push(stage)
      left -= costOf(stage)
    }
  }
  return { chosen, overBudget }
}
