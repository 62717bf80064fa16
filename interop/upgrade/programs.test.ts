// The README, guides and examples of a release run on the current build, with the expectations of that release's tests.
import { cpSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import { rootDir } from '../harness/cache.ts'
import { runCommand } from '../harness/process.ts'
import { type Release, releaseCheckout } from '../harness/releases.ts'

const TIMEOUT_MS = 600_000

const current = (path: string): string => pathToFileURL(join(rootDir, 'packages', path)).href

/** The tests that run a release's pages. */
const PAGE_TESTS = [
  'packages/app/cli/src/docs.test.ts',
  'packages/app/ottla/src/readme.test.ts',
  'packages/app/testing/src/share-groups.test.ts',
  'packages/clients/client/src/docs.test.ts',
  'packages/clients/sql/src/docs.test.ts',
  'packages/clients/streams/src/docs.test.ts',
]

/** What those tests import from their own packages, and the module of the current build that takes its place. */
const MODULES: Readonly<Record<string, string>> = {
  'app/cli/src/commands.test-support.ts': current('app/cli/src/commands.test-support.ts'),
  'app/ottla/src/testing.ts': 'ottla/testing',
  'app/testing/src/index.ts': 'ottla/testing',
  'clients/client/src/index.ts': 'ottla/client',
  'clients/client/src/kafkajs.ts': 'ottla/kafkajs',
  'clients/schema/src/serdes.ts': 'ottla/schema',
  'clients/sql/src/ask.test-support.ts': current('clients/sql/src/ask.test-support.ts'),
  'clients/sql/src/functions/json.ts': current('clients/sql/src/functions/json.ts'),
  'clients/sql/src/script.test-support.ts': current('clients/sql/src/script.test-support.ts'),
  'clients/streams/src/index.ts': 'ottla/streams',
  'clients/streams/src/testing.ts': 'ottla/streams/testing',
}

/** It pins the words of an error message, which may change between releases. */
const REWORDED_ERROR_TEST = 'says what to do if the gateway is not there'

const VITEST_CONFIG = `export default { test: {
  include: ['packages/**/*.test.ts', 'examples/*/*.test.ts'],
  tags: [{ name: 'long' }],
  testNamePattern: /^(?!.*${REWORDED_ERROR_TEST})/,
  maxWorkers: 2,
  silent: 'passed-only',
  testTimeout: 180_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 60_000 } },
  setupFiles: [${JSON.stringify(join(rootDir, 'tools', 'test-waits.ts'))}],
  experimental: { viteModuleRunner: false, nodeLoader: false },
} }`

/** A folder with the release's pages, examples and their tests, but none of its other code. */
function programsOf(release: Release): string {
  const dir = mkdtempSync(join(tmpdir(), 'interop-programs-'))
  const filter = (path: string): boolean => basename(path) !== 'node_modules'
  for (const path of ['README.md', 'docs', 'examples', ...PAGE_TESTS]) {
    cpSync(join(releaseCheckout(release), path), join(dir, path), { recursive: true, filter })
  }
  for (const [path, specifier] of Object.entries(MODULES)) {
    const file = join(dir, 'packages', path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, `export * from '${specifier}'\n`)
  }
  writeFileSync(join(dir, 'package.json'), '{ "type": "module" }\n')
  writeFileSync(join(dir, 'vitest.config.mjs'), VITEST_CONFIG)
  symlinkSync(join(rootDir, 'node_modules'), join(dir, 'node_modules'))
  return dir
}

async function expectSuccess(args: readonly string[], cwd: string, summary: RegExp): Promise<void> {
  const options = { cwd, timeoutMs: TIMEOUT_MS, env: { NO_COLOR: '1' } }
  const { code, stdout, stderr } = await runCommand(process.execPath, args, options)
  expect(code, stdout + stderr).toBe(0)
  expect(stdout).toMatch(summary)
}

test.for<Release>(['0e5108a0', 'daf7be635'])('the programs of %s work', async (release) => {
  const dir = programsOf(release)
  await expectSuccess([join(rootDir, 'node_modules', 'vitest', 'vitest.mjs'), 'run'], dir, /Tests +\d\d+ passed/)
  // The shop's third test downloads a database server. `project/shop` runs its current version.
  const shopTests = ['test/analytics.test.ts', 'test/services.test.ts']
  await expectSuccess(['--test', ...shopTests], join(dir, 'examples', 'orders'), /pass [1-9]/)
})
