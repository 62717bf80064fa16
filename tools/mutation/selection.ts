/** Chooses what to mutate, and which tests to run against it. */
import { globSync, readFileSync } from 'node:fs'
import { posix, sep } from 'node:path'
import { AREAS } from './areas.ts'
import type { LineRange } from './checkout.ts'

/** One execution of Stryker. Paths are relative to the repository. */
export interface Run {
  readonly name: string
  /** Files, each optionally followed by `:FIRST-LAST`. */
  readonly mutate: readonly string[]
  readonly tests: readonly string[]
  readonly reusesProcess: boolean
  /** A null `minScore` only reports the score. */
  readonly scores: readonly { label: string; modules: readonly string[]; minScore: number | null }[]
}

/** The modules behind `@ottla/state-machine/testing`, with which other packages test their logs. */
const LOG_TEST_KIT = /\/state-machine\/src\/(conformance|memory-log)/

function isProductionModule(path: string): boolean {
  const isSource = /^packages\/[^/]+\/[^/]+\/src\/.*\.ts$/.test(path)
  return isSource && !/\.(test|d)\.ts$|test-support|\/generated\//.test(path) && !LOG_TEST_KIT.test(path)
}

function findFiles(root: string, workspace: string, patterns: readonly string[]): string[] {
  const source = `packages/${workspace}/src`
  return globSync(patterns, { cwd: `${root}/${source}` })
    .map((path) => posix.join(source, path.replaceAll(sep, '/')))
    .filter((path) => !path.endsWith('.long.test.ts'))
    .sort()
}

export function areaRun(root: string, name: string): Run {
  if (!Object.hasOwn(AREAS, name)) {
    throw new Error(`area ${name} not found. Choose from ${Object.keys(AREAS).join(', ')}`)
  }
  const { workspace, folders = ['.'], tests, minScores = {}, reusesProcess = false } = AREAS[name]!
  const { total = null, ...parts } = minScores
  const findModules = (patterns: string[]): string[] => findFiles(root, workspace, patterns).filter(isProductionModule)
  const mutate = findModules([...folders.map((folder) => `${folder}/**/*.ts`), ...Object.keys(parts)])
  const testFiles = findFiles(root, workspace, tests ?? folders.map((folder) => `${folder}/**/*.test.ts`))
  return {
    name,
    mutate,
    // Every surviving mutant would rerun these cluster tests, which takes about a minute.
    tests: testFiles.filter((path) => !path.includes('/integration/')),
    reusesProcess,
    scores: [
      { label: 'total', modules: mutate, minScore: total },
      ...Object.entries(parts).map(([label, minScore]) => ({ label, modules: findModules([label]), minScore })),
    ],
  }
}

/** Stryker runs all tests once even if it has no mutant, which a changed import or comment must not cost. */
export function mayHaveCondition(root: string, { path, first, last }: LineRange): boolean {
  if (!isProductionModule(path)) return false
  // A long condition starts on the line after its `if (`.
  const lines = readFileSync(`${root}/${path}`, 'utf8')
    .split('\n')
    .slice(Math.max(0, first - 2), last)
  return lines.some((line) => /\b(if|while|for) \(|^\s*(case |default:)|&&|\|\||[=!]=| [<>]=?(\s|$)/.test(line))
}

/** A changed module gets the tests of the smallest area that contains it, or else all tests of its package. */
export function changeRuns(root: string, changes: readonly LineRange[]): Run[] {
  const areas = Object.keys(AREAS)
    .map((name) => areaRun(root, name))
    .sort((left, right) => left.mutate.length - right.mutate.length)
  const byOwner = Map.groupBy(
    changes.filter(({ path }) => isProductionModule(path)),
    ({ path }) => areas.find(({ mutate }) => mutate.includes(path)) ?? path.split('/').slice(1, 3).join('/'),
  )
  return Array.from(byOwner, ([owner, ranges]) => {
    const { name, tests, reusesProcess } =
      typeof owner === 'string'
        ? { name: owner.replace('/', '-'), tests: findFiles(root, owner, ['**/*.test.ts']), reusesProcess: false }
        : owner
    return {
      name: `changes-${name}`,
      mutate: ranges.map(({ path, first, last }) => `${path}:${first}-${last}`),
      tests,
      reusesProcess,
      scores: [{ label: 'total', modules: ranges.map(({ path }) => path), minScore: 100 }],
    }
  })
}
