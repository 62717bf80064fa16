// A reporter for Vitest that writes a `Report` to the file in CI_REPORT.
import { writeFileSync } from 'node:fs'
import type { Reporter, TestModule } from 'vitest/node'
import type { Report } from './verdict.ts'

interface Thrown {
  readonly name?: string
  readonly message: string
}

export default class CiReporter implements Reporter {
  onTestRunEnd(files: readonly TestModule[], unhandled: readonly Thrown[]): void {
    const tests = files.flatMap((file) => [...file.children.allTests()])
    const suites = files.flatMap((file) => [...file.children.allSuites()])
    const failures = [
      ...tests.map((test) => [test.fullName, test.result().errors ?? []] as const),
      ...suites.map((suite) => [suite.fullName, suite.errors()] as const),
      ...files.map((file) => [file.relativeModuleId, file.errors()] as const),
      ['outside of a test', unhandled] as const,
    ].filter(([, errors]) => errors.length > 0)
    const results = tests.map((test) => test.result())
    const skipped = results.filter((result) => result.state === 'skipped')
    const report: Report = {
      passed: results.filter(({ state }) => state === 'passed').length,
      failed: failures.length,
      skipped: skipped.length,
      skipReasons: [...new Set(skipped.flatMap(({ note }) => note ?? []))],
      errors: failures.flatMap(([where, errors]) =>
        errors.map(({ name = 'Error', message }: Thrown) => ({ name, where, message })),
      ),
    }
    writeFileSync(process.env['CI_REPORT']!, JSON.stringify(report))
  }
}
