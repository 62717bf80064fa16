import { globSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, sep } from 'node:path'
import { configDefaults, defineConfig } from 'vitest/config'
import { TEST_FILES } from './tools/test-files.ts'

/** Multi-process scenarios, simulations and fuzz campaigns. `npm run test:long` runs each in its own process. */
const LONG = TEST_FILES.map((pattern) => pattern.replace('.test.ts', '.long.test.ts'))
/** Files with a few tests tagged `long`. `npm test` skips those tests, and the long suite runs only them. */
const PARTLY_LONG = globSync(TEST_FILES, { cwd: import.meta.dirname })
  .filter((file) => /tags: .*'long'|@module-tag long/.test(readFileSync(join(import.meta.dirname, file), 'utf8')))
  .map((file) => file.replaceAll(sep, '/'))

export default defineConfig({
  test: {
    globalSetup: ['tools/test-setup.mjs'],
    setupFiles: [
      'tools/test-buffers.ts',
      'tools/test-logs.ts',
      'tools/test-signals.ts',
      'tools/test-threads.ts',
      'tools/test-waits.ts',
    ],
    silent: 'passed-only',
    // A hang guard, at least ten times what the slowest test expects; never an assertion about speed.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 60_000 } },
    tags: [
      { name: 'long', description: 'Too slow for `npm test`. Runs in `npm run test:long`.' },
      { name: 'heavy', description: 'A file whose long tests take over 30 s. CI omits them if the change is unknown.' },
    ],
    // Node loads the TypeScript files itself. That is several times faster than Vite, but `vi.mock` does not work.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // Only code that runs in the process of a test counts, so the command and the browser's code look less tested.
    coverage: {
      include: ['packages/*/*/src/**/*.ts'],
      exclude: ['**/generated/**', '**/*.test-support.ts', '**/*.d.ts'],
      reporter: ['text-summary', 'html', 'lcovonly'],
    },
    projects: [
      // These files share their processes, because loading the code takes longer than most of them. So a test must undo
      // each global change.
      {
        extends: true,
        test: {
          name: 'quick',
          include: TEST_FILES,
          exclude: [...configDefaults.exclude, ...LONG],
          isolate: false,
          // These tests spend half of their time waiting for timers and sockets.
          maxWorkers: 2 * availableParallelism(),
        },
      },
      {
        extends: true,
        test: {
          name: 'long',
          include: [...LONG, ...PARTLY_LONG],
          setupFiles: ['tools/test-long.ts'],
          maxWorkers: availableParallelism() + 1,
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
})
