/**
 * The checks behind `npm test`: types, format, lint, unused code, our own rules, the public API, and the tests. The
 * tests often wait, so the other checks run beside them. Every step runs even if another has failed. The last line
 * counts checks and tests. With `--long`, only the long tests run.
 */
import { spawn } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const root = join(import.meta.dirname, '..')
const bin = (...parts: string[]): string => join(root, 'node_modules', ...parts)

interface Step {
  readonly name: string
  readonly command: string
  readonly args: readonly string[]
}

const report = join(tmpdir(), `ottla-tests-${process.pid}.json`)

const isLong = process.argv[2] === '--long'

const checks: readonly Step[] = [
  { name: 'types', command: bin('.bin', 'tsc'), args: ['-p', '.'] },
  { name: 'types of the playground', command: bin('.bin', 'tsc'), args: ['-p', 'packages/app/playground/page'] },
  { name: 'types of pages', command: bin('.bin', 'tsc'), args: ['-p', 'packages/services/console/app'] },
  { name: 'format', command: bin('.bin', 'biome'), args: ['check', '.'] },
  { name: 'lint', command: bin('.bin', 'oxlint'), args: ['--type-aware', '--quiet'] },
  { name: 'unused code', command: process.execPath, args: [bin('knip', 'bin', 'knip.js'), '--no-config-hints'] },
  { name: 'tidy', command: process.execPath, args: [join(root, 'tools', 'tidy', 'main.ts')] },
  { name: 'public API', command: process.execPath, args: [join(root, 'tools', 'api', 'main.ts'), '--check'] },
]

const tests: Step = {
  name: 'tests',
  command: process.execPath,
  args: [
    bin('vitest', 'vitest.mjs'),
    'run',
    `--project=${isLong ? 'long' : 'quick'}`,
    `--reporter=${join(root, 'tools', 'test-progress.ts')}`,
    '--reporter=json',
    `--outputFile.json=${report}`,
    ...process.argv.slice(isLong ? 3 : 2),
  ],
}

/** Resolves to null if the step has passed, and otherwise to its output. The tests print theirs at once. */
async function run(step: Step): Promise<string | null> {
  const started = performance.now()
  // Some tools look for `node` in the path. They must find the project's own Node.
  const env = { ...process.env, PATH: `${bin('.bin')}:${process.env['PATH'] ?? ''}` }
  const child = spawn(step.command, step.args, { cwd: root, stdio: step === tests ? 'inherit' : 'pipe', env })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (data: Buffer) => (output += data.toString()))
  child.on('error', (error) => (output += `${error.message}\n`))
  const isOk = await new Promise((resolve) => child.on('close', (status) => resolve(status === 0)))
  const seconds = ((performance.now() - started) / 1000).toFixed(1)
  console.log(isOk ? `ok   ${step.name} (${seconds} s)` : `FAIL ${step.name} (${seconds} s)\n${output}`)
  return isOk ? null : output
}

const testing = run(tests)
const chosen = isLong ? [] : checks
const broken: string[] = []
for (const check of chosen) {
  const output = await run(check)
  if (output !== null) broken.push(`\nFAIL ${check.name}\n${output}`)
}
const haveTestsPassed = (await testing) === null

const counts = readCounts()
// The progress of the tests has pushed these out of sight.
for (const failure of broken) console.log(failure)
console.log(`${counts.passed + chosen.length - broken.length} passed, ${counts.failed + broken.length} failed`)
process.exitCode = haveTestsPassed && broken.length === 0 && counts.passed > 0 ? 0 : 1

/**
 * Reads the report of the test runner. A missing report counts as a failure. So does a test file that could not start.
 */
function readCounts(): { passed: number; failed: number } {
  try {
    const { numPassedTests, numFailedTests, testResults } = JSON.parse(readFileSync(report, 'utf8')) as {
      numPassedTests: number
      numFailedTests: number
      testResults: { status: string; assertionResults: { status: string }[] }[]
    }
    rmSync(report, { force: true })
    const broken = testResults.filter(
      (file) => file.status === 'failed' && !file.assertionResults.some(({ status }) => status === 'failed'),
    )
    return { passed: numPassedTests, failed: numFailedTests + broken.length }
  } catch {
    return { passed: 0, failed: 1 }
  }
}
