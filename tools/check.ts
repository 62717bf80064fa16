/**
 * The program behind `npm test`: the static checks, and the quick tests beside them. Every step runs even if another
 * fails, and only failing steps print their output. The last line counts checks and tests together.
 *
 * With `--long`, only the long tests run. With `--docs`, only the checks and tests that read Markdown run. Other
 * arguments are passed to Vitest.
 */
import { spawn } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { type Counts, lineOf } from '../.ci/verdict.ts'
import { packageScript } from './npm.mjs'
import { documentationTests } from './test-files.ts'

interface Step {
  readonly name: string
  /** A script for Node, and its arguments. */
  readonly args: readonly string[]
}

const root = join(import.meta.dirname, '..')
const reportFile = join(tmpdir(), `ottla-tests-${process.pid}.json`)
const tsc = packageScript(root, 'typescript', 'tsc')

const DOCUMENTATION_CHECKS: readonly Step[] = [
  { name: 'tidy', args: ['tools/tidy/main.ts'] },
  { name: 'public API', args: ['tools/api/main.ts', '--check'] },
]

const CHECKS: readonly Step[] = [
  { name: 'types', args: [tsc, '-p', '.', '--singleThreaded'] },
  { name: 'types of the playground', args: [tsc, '-p', 'packages/app/playground/page'] },
  { name: 'types of the console', args: [tsc, '-p', 'packages/services/console/app'] },
  { name: 'format', args: [packageScript(root, '@biomejs/biome', 'biome'), 'check', '.'] },
  { name: 'lint', args: [packageScript(root, 'oxlint'), '--type-aware', '--quiet'] },
  { name: 'unused code', args: [packageScript(root, 'knip'), '--no-config-hints'] },
  ...DOCUMENTATION_CHECKS,
]

function selectSuite(args: readonly string[]): { checks: readonly Step[]; vitestArgs: string[] } {
  const [first, ...rest] = args
  if (first === '--long') return { checks: [], vitestArgs: ['--project=long', ...rest] }
  if (first === '--docs') return { checks: DOCUMENTATION_CHECKS, vitestArgs: [...documentationTests(root), ...rest] }
  return { checks: CHECKS, vitestArgs: ['--project=quick', '--tagsFilter=!long', ...args] }
}

const { checks, vitestArgs } = selectSuite(process.argv.slice(2))

const TESTS: Step = {
  name: 'tests',
  args: [
    packageScript(root, 'vitest'),
    'run',
    '--reporter=./tools/test-progress.ts',
    '--reporter=./.ci/reporter.ts',
    ...vitestArgs,
  ],
}

/** Resolves to null if the step passes, and otherwise to its output. The tests print their progress directly. */
async function run(step: Step): Promise<string | null> {
  const started = performance.now()
  const stdout = step === TESTS ? 'inherit' : 'pipe'
  const child = spawn(process.execPath, step.args, { cwd: root, stdio: ['ignore', stdout, 'pipe'] })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => (output += text))
  }
  child.on('error', (error) => (output += `${error.message}\n`))
  const hasPassed = await new Promise((resolve) => child.on('close', (status) => resolve(status === 0)))
  const seconds = ((performance.now() - started) / 1000).toFixed(1)
  const clearProgress = process.stdout.isTTY ? '\r\u001b[K' : ''
  console.log(`${clearProgress}${hasPassed ? 'ok  ' : 'FAIL'} ${step.name} (${seconds} s)`)
  return hasPassed ? null : `\nFAIL ${step.name}\n${output}`
}

/** A missing report means that the test runner crashed, which counts as one failure. */
function readTestCounts(): Counts {
  try {
    return JSON.parse(readFileSync(reportFile, 'utf8')) as Counts
  } catch {
    return { passed: 0, failed: 1, skipped: 0 }
  } finally {
    rmSync(reportFile, { force: true })
  }
}

if (readFileSync(join(root, 'tsconfig.json'), 'utf8').includes('\r\n')) {
  console.error('This checkout has CRLF line endings, which .gitattributes prevents in new clones. Clone it again.')
  process.exit(1)
}
// Some tools start `node` from the PATH, and must find this one.
process.env['PATH'] = [dirname(process.execPath), process.env['PATH']].join(delimiter)
// The type checker and the linter are Go programs. On one thread, they need a quarter less CPU time and leave the
// other cores to the tests.
process.env['GOMAXPROCS'] ??= '1'
process.env['CI_REPORT'] = reportFile

const testing = run(TESTS)
const failures: string[] = []
for (const check of checks) {
  const failure = await run(check)
  if (failure !== null) failures.push(failure)
}
const checkCounts = { passed: checks.length - failures.length, failed: failures.length, skipped: 0 }
const testFailure = await testing
if (testFailure !== null) failures.push(testFailure)

const testCounts = readTestCounts()
for (const failure of failures) console.log(failure)
if (checks === CHECKS) console.log('Slow tests are skipped here. `npm run test:long` runs them.')
console.log(lineOf([checkCounts, testCounts]))
process.exitCode = failures.length === 0 && testCounts.passed > 0 ? 0 : 1
