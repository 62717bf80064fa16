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
 * Selects every stage that the paths require, whatever it costs. Related stages fill the rest of the budget: first
 * those whose own test file changed, then the cheapest. If `paths` is null, every path counts as changed.
 */
export function select(stages: readonly Stage[], paths: readonly string[] | null, budget: number): Selection {
  const hasChanged = (prefixes: readonly string[] = []): boolean =>
    prefixes.some((prefix) => paths === null || paths.some((path) => path.startsWith(prefix)))
  const selected = stages.filter(({ requiredBy }) => requiredBy === 'always' || hasChanged(requiredBy))
  const others = stages.filter((stage) => !selected.includes(stage)).sort((a, b) => a.cost - b.cost)
  const edited = others.filter(({ name }) => paths?.includes(`interop/${name}.test.ts`))
  const related = others.filter(({ relatedTo }) => hasChanged(relatedTo))
  const overBudget: Stage[] = []
  for (const stage of new Set([...edited, ...related])) {
    if (costOf([...selected, stage]) <= budget) selected.push(stage)
    else overBudget.push(stage)
  }
  return { selected, overBudget }
}
