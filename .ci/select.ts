// Selects the stages for a change. The selection depends only on the changed paths.
import type { Budget, Stage } from './stages.ts'

export interface Selection {
  readonly selected: readonly Stage[]
  /** Stages that cover the change but are left to the nightly run. */
  readonly skippedCovering: readonly Stage[]
  /** Stages that are only related to the change, and exceed the budget. */
  readonly skippedRelated: readonly Stage[]
}

/** The cost of these stages in lane-seconds. A stage that runs alone blocks both lanes. */
export function costOf(stages: readonly Stage[]): number {
  return stages.reduce((sum, { cost, isAlone }) => sum + (isAlone === true ? 2 * cost : cost), 0)
}

export function isProse(path: string): boolean {
  return path.endsWith('.md') || path.startsWith('docs/')
}

/**
 * Selects the required stages, then the covering ones, and then the related ones, cheapest first. If the covering
 * stages exceed their budget, those that cover the most changed files per second are preferred.
 *
 * `paths` is null if the change is unknown, which matches every path in `requiredBy` and `relatedTo`.
 */
export function select(stages: readonly Stage[], paths: readonly string[] | null, budget: Budget): Selection {
  const prose = paths?.filter(isProse) ?? []
  const code = paths?.filter((path) => !isProse(path)) ?? []
  const isProseOnly = paths !== null && code.length === 0
  const hasChanged = (patterns: readonly string[] = []): boolean =>
    paths === null ? patterns.length > 0 : countMatches(code, patterns) > 0
  const isRequired = ({ requiredBy }: Stage): boolean => {
    if (requiredBy === 'any code') return !isProseOnly
    if (requiredBy === 'prose only') return isProseOnly
    return hasChanged(requiredBy)
  }
  const relevance = ({ covers = [], reads = [], cost }: Stage): number =>
    (countMatches(code, covers) + countMatches(prose, reads)) / cost

  const required = stages.filter(isRequired)
  const optional = stages.filter((stage) => !required.includes(stage))
  const covering = optional.filter((stage) => relevance(stage) > 0).sort((a, b) => relevance(b) - relevance(a))
  const related = optional
    .filter((stage) => !covering.includes(stage) && hasChanged(stage.relatedTo))
    .sort((a, b) => a.cost - b.cost)

  const selected = [...required, ...takeWithin(covering, budget.covering)]
  selected.push(...takeWithin(related, budget.total - costOf(selected)))
  const isSkipped = (stage: Stage): boolean => !selected.includes(stage)
  return { selected, skippedCovering: covering.filter(isSkipped), skippedRelated: related.filter(isSkipped) }
}

/** Splits the stages into parts of similar cost, and returns the part that `shard` names, such as `2/4`. */
export function selectShard(stages: readonly Stage[], shard: string): Stage[] {
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.map(Number) ?? []
  if (index < 1 || index > count) throw new Error(`invalid shard "${shard}": expected INDEX/COUNT, such as 2/4`)
  const parts = Array.from({ length: count }, (): Stage[] => [])
  for (const stage of stages.toSorted((a, b) => costOf([b]) - costOf([a]))) {
    const [cheapest] = parts.toSorted((a, b) => costOf(a) - costOf(b))
    cheapest!.push(stage)
  }
  return parts[index - 1]!
}

function takeWithin(candidates: readonly Stage[], maxCost: number): Stage[] {
  const taken: Stage[] = []
  for (const stage of candidates) {
    if (stage.isNightly !== true && costOf([...taken, stage]) <= maxCost) taken.push(stage)
  }
  return taken
}

function countMatches(paths: readonly string[], patterns: readonly string[]): number {
  return paths.filter((path) => patterns.some((pattern) => matches(pattern, path))).length
}

function matches(pattern: string, path: string): boolean {
  return pattern.startsWith('*') ? path.endsWith(pattern.slice(1)) : path.startsWith(pattern)
}
