/** `npm run test:mutation` runs Stryker on a change or on the areas of `areas.ts`. See the README in this folder. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { installDependencies, packageScript } from '../npm.mjs'
import { AREAS } from './areas.ts'
import { changedLines, copyCheckout } from './checkout.ts'
import { judge, type Report } from './report.ts'
import { areaRun, changeRuns, mayHaveCondition, type Run } from './selection.ts'

const HERE = import.meta.dirname
const ROOT = join(HERE, '..', '..')
const OUTPUT = join(ROOT, 'coverage', 'mutation')

/** Every mutator but `ConditionalExpression`, which replaces a condition with `true` or `false`. */
const EXCLUDED_MUTATORS = [
  'ArithmeticOperator',
  'ArrayDeclaration',
  'ArrowFunction',
  'AssignmentOperator',
  'BlockStatement',
  'BooleanLiteral',
  'CallExpression',
  'EqualityOperator',
  'LogicalOperator',
  'MethodExpression',
  'ObjectLiteral',
  'OptionalChaining',
  'Regex',
  'StringLiteral',
  'UnaryOperator',
  'UpdateOperator',
]

function strykerOptions({ name, mutate }: Run, jobs: string | undefined): object {
  return {
    mutate,
    ...(jobs !== undefined && { concurrency: Number(jobs) }),
    mutator: { excludedMutations: EXCLUDED_MUTATORS },
    testRunner: 'vitest',
    vitest: { configFile: join(HERE, 'vitest.config.ts'), related: false, pool: 'forks' },
    // This is already a copy. In Stryker's own sandbox, the workspace links would lead to the original packages.
    inPlace: true,
    ignorePatterns: ['/coverage'],
    disableTypeChecks: false,
    tempDirName: 'coverage/mutation/originals',
    timeoutMS: 30_000,
    dryRunTimeoutMinutes: 20,
    reporters: ['progress-append-only', 'html', 'json'],
    htmlReporter: { fileName: join(OUTPUT, `${name}.html`) },
    jsonReporter: { fileName: join(OUTPUT, `${name}.json`) },
  }
}

/** Resolves to true if the run meets its thresholds. Rejects if Stryker does not finish. */
async function execute(run: Run, copy: string, jobs: string | undefined): Promise<boolean> {
  const { name, tests, reusesProcess } = run
  const configFile = join(OUTPUT, `${name}.config.json`)
  const reportFile = join(OUTPUT, `${name}.json`)
  writeFileSync(configFile, JSON.stringify(strykerOptions(run, jobs)))
  rmSync(reportFile, { force: true })
  const env = {
    ...process.env,
    OTTLA_MUTATION_RUN: JSON.stringify({ tests, reusesProcess }),
    NODE_COMPILE_CACHE: join(copy, 'coverage', 'compile-cache'),
  }
  const args = [packageScript(HERE, '@stryker-mutator/core', 'stryker'), 'run', configFile]
  const stryker = spawn(process.execPath, args, { cwd: copy, env, stdio: 'inherit' })
  // This process must outlive Stryker to remove the copy.
  const stop = (): void => void stryker.kill()
  process.on('SIGINT', stop).on('SIGTERM', stop)
  await once(stryker, 'exit')
  process.off('SIGINT', stop).off('SIGTERM', stop)
  if (stryker.exitCode !== 0) throw new Error(`Stryker did not finish ${name}. See its output above`)
  const { lines, hasPassed } = judge(run, JSON.parse(readFileSync(reportFile, 'utf8')) as Report)
  console.log(lines.join('\n'))
  return hasPassed
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    options: { since: { type: 'string' }, jobs: { type: 'string' } },
    allowPositionals: true,
  })
  const runs =
    values.since === undefined
      ? (positionals.length > 0 ? positionals : Object.keys(AREAS)).map((name) => areaRun(ROOT, name))
      : changeRuns(
          ROOT,
          changedLines(ROOT, values.since, positionals).filter((range) => mayHaveCondition(ROOT, range)),
        )
  if (runs.length === 0) {
    console.log(`No condition in production code was added or changed since ${values.since}.`)
    return
  }
  installDependencies(HERE)
  mkdirSync(OUTPUT, { recursive: true })
  const copy = realpathSync(mkdtempSync(join(tmpdir(), 'ottla-mutation-')))
  try {
    copyCheckout(ROOT, copy)
    for (const run of runs) {
      if (!(await execute(run, copy, values.jobs))) process.exitCode = 1
    }
  } finally {
    rmSync(copy, { recursive: true, force: true })
  }
}

try {
  await main()
} catch (error) {
  console.error((error as Error).message)
  process.exitCode = 2
}
