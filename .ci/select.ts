// Selects the stages for a change. The selection depends only on the changed paths.
import type { Stage } from './stages.ts'

export interface Selection {
  readonly selected: readonly Stage[]
  /** Related to the change, but not required by it, and beyond the budget. These are reported as skipped. */
  readonly overBudget: readonly Stage[]
}

/** The cost of these stages in lane-seconds. A stage that runs alone blocks both lanes. */
export function costOf(stages: readonly Stage[]): number {
  return stages.reduce((sum, { cost, isAlone }) => sum + (isAlone === true ? 2 * cost : cost), 0)
}

/**
 * Selects every stage that the paths require, whatever it costs. Related stages fill the rest of the budget, cheapest
 * first. `paths` is null if the change is unknown, which matches every `requiredBy` and `relatedTo`.
 */
export function select(stages: readonly Stage[], paths: readonly string[] | null, budget: number): Selection {
  const hasChanged = (patterns: readonly string[] = []): boolean =>
    patterns.some((pattern) => paths === null || paths.some((path) => matches(pattern, path)))
  const isRequired = ({ requiredBy, covers }: Stage): boolean =>
    requiredBy === 'always' || hasChanged(requiredBy) || (paths !== null && hasChanged(covers))
  const selected = stages.filter(isRequired)
  const related = stages.filter((stage) => !isRequired(stage) && hasChanged(stage.relatedTo))
  const overBudget: Stage[] = []
  for (const stage of related.sort((a, b) => a.cost - b.cost)) {
    if (costOf([...selected, stage]) <= budget) selected.push(stage)
    else overBudget.push(stage)
  }
  return { selected, overBudget }
}

function matches(pattern: string, path: string): boolean {
  return pattern.startsWith('*') ? path.endsWith(pattern.slice(1)) : path.startsWith(pattern)
}
