import { methodIds, type TestClass } from './catalog.ts'
import type { ResultStore } from './results.ts'
import { type ExpectedFailure, explanationOf } from './verdict.ts'

const COLUMNS = [
  'passed',
  'fault',
  'difference',
  'unsupported',
  'timing',
  'version',
  'internals',
  'plugin',
  'unexplained',
] as const

const row = (cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`

/** The counts of the selected tests as Markdown, with everything that they leave out. */
export function formatReport(
  classes: readonly TestClass[],
  store: ResultStore,
  expected: readonly ExpectedFailure[],
): string {
  const resultsOf = (part: readonly TestClass[]) => part.flatMap(methodIds).flatMap((id) => store.get(id) ?? [])
  const count = (part: readonly TestClass[], ...columns: readonly string[]): number =>
    resultsOf(part)
      .flatMap(({ id, tests }) =>
        tests.map((test) =>
          test.outcome === 'failed' ? (explanationOf(expected, id, test)?.category ?? 'unexplained') : test.outcome,
        ),
      )
      .filter((column) => columns.includes(column)).length
  const countsRow = (title: string, part: readonly TestClass[]): string =>
    row([title, count(part, ...COLUMNS), ...COLUMNS.map((column) => count(part, column))])

  const header = ['module', 'run', ...COLUMNS]
  const modules = Map.groupBy(classes, ({ module, version }) => `${module} ${version}`)
  const applicable = count(classes, ...COLUMNS) - count(classes, 'internals', 'plugin')
  const commits = new Set(resultsOf(classes).map(({ commit }) => commit))
  const pending = classes.flatMap(methodIds).filter((id) => store.get(id) === undefined)
  const incomplete = new Set(pending.map((id) => id.split('#')[0]))
  return [
    row(header),
    row(header.map(() => '---')),
    ...Array.from(modules, ([title, part]) => countsRow(title, part)),
    countsRow('all', classes),
    '',
    `Passed: ${count(classes, 'passed')} of the ${applicable} tests that need neither JVM internals nor a Java plugin.`,
    `Not counted: ${count(classes, 'skipped')} tests that Kafka skips, and ${count(classes, 'no cluster')} that start no node.`,
    commits.size === 1
      ? `Measured on commit ${[...commits].join()}.`
      : `These are the latest results of each test, from runs on ${commits.size} commits.`,
    ...(pending.length === 0
      ? []
      : [`Not yet run: ${pending.length} methods of ${incomplete.size} classes (${[...incomplete].join(', ')}).`]),
  ].join('\n')
}
