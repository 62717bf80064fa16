/** The test files of both suites, and those among them that a change to prose can break. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'

export const TEST_FILES: string[] = [
  'packages/*/*/{src,app}/**/*.test.ts',
  'tools/**/*.test.ts',
  'examples/*/*.test.ts',
  'bench/*.test.ts',
  '.ci/*.test.ts',
]

/** Whether a test, or the module of the same name, has a string literal that names a Markdown file. */
export function readsMarkdown(testFile: string): boolean {
  return [testFile, testFile.replace(/(\.long)?\.test\.ts$/, '.ts')].some(
    (file) => existsSync(file) && /\.md(?:'|`[,)])/.test(readFileSync(file, 'utf8')),
  )
}

export function documentationTests(root: string): string[] {
  return globSync(TEST_FILES, { cwd: root })
    .filter((file) => readsMarkdown(join(root, file)))
    .map((file) => file.replaceAll(sep, '/'))
}
