// Selects the stages for a change. The selection depends only on the changed paths.
import { affectedPackages } from './packages.ts'
import { STYLES, type Stage } from './stages.ts'

export interface Selection {
  readonly selected: readonly Stage[]
  /** Stages that cover the change, but run only at night. */
  readonly nightly: readonly Stage[]
}

/** No package imports the code in these folders. */
const LEAVES = ['.ci/', '.github/', 'bench/', 'deploy/', 'examples/', 'interop/', 'packages/services/console/app/']

/** The cost of these stages in lane-seconds. A stage that runs alone blocks both lanes. */
export function costOf(stages: readonly Stage[]): number {
  return stages.reduce((sum, { cost, isAlone }) => sum + (isAlone === true ? 2 * cost : cost), 0)
}

export function isProse(path: string): boolean {
  return path.endsWith('.md') || path.startsWith('docs/')
}

/** Selects every stage that the change triggers, and no other. `paths` is null if the change is unknown. */
export function select(stages: readonly Stage[], paths: readonly string[] | null): Selection {
  const prose = paths?.filter(isProse) ?? []
  const code = paths?.filter((path) => !isProse(path)) ?? []
  const isProseOnly = paths !== null && code.length === 0
  const isTriggered = ({ requiredBy, covers = [], reads = [] }: Stage): boolean => {
    if (requiredBy === 'any code') return !isProseOnly
    if (requiredBy === 'prose only') return isProseOnly
    if (paths === null) return requiredBy !== undefined
    return hasMatch(code, [...(requiredBy ?? []), ...covers]) || hasMatch(prose, reads)
  }
  const triggered = stages
    .filter(isTriggered)
    .flatMap((stage) => (paths === null ? sampled(stage) : narrowed(stage, code)))
  return {
    selected: triggered.filter(({ isNightly }) => isNightly !== true),
    nightly: triggered.filter(({ isNightly }) => isNightly === true),
  }
}

function sampled(stage: Stage): Stage {
  return stage.sampleCommand === undefined ? stage : { ...stage, command: stage.sampleCommand }
}

/** Limits a suite to the packages that the change can affect. Shared tools and settings affect all of them. */
function narrowed(stage: Stage, code: readonly string[]): Stage[] {
  const imported = code.filter((path) => !LEAVES.some((folder) => path.startsWith(folder)))
  if (stage.isPerPackage !== true || imported.some((path) => !path.startsWith('packages/'))) return [stage]
  const folders = affectedPackages(imported)
  if (folders.length === 0) return []
  return [{ ...stage, command: `${stage.command!} -- --passWithNoTests ${folders.join(' ')}` }]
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

/** A stylesheet of the console can only change how a page looks, so only its own folder matches it. */
function hasMatch(paths: readonly string[], patterns: readonly string[]): boolean {
  const matches = (pattern: string, path: string): boolean => {
    if (path.startsWith(STYLES)) return pattern === STYLES
    return pattern.startsWith('*') ? path.endsWith(pattern.slice(1)) : path.startsWith(pattern)
  }
  return paths.some((path) => patterns.some((pattern) => matches(pattern, path)))
}
