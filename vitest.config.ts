import { configDefaults, defineConfig } from 'vitest/config'

const ALL = [
  'packages/*/*/{src,app}/**/*.test.ts',
  'tools/**/*.test.ts',
  'examples/*/*.test.ts',
  'bench/*.test.ts',
  '.ci/*.test.ts',
]
/** These try thousands of random or hostile inputs, and need half of the time. `npm run test:long` runs them. */
const LONG = [
  '{packages/*/*/src/**,examples/*}/*.long.test.ts',
  'packages/app/simulator/src/{sim,campaign,shrink}.test.ts',
  // These are short, but need their own process: a simulation replaces gzip and zstd.
  'packages/app/simulator/src/{cut-off-leader,fixed-codecs,tiering}.test.ts',
  'packages/*/*/src/**/{crash,damage,fuzz,hostile-*}.test.ts',
  'packages/cluster/log/src/log-move.test.ts',
  'packages/app/cli/src/runbook.test.ts',
  'packages/cluster/server/src/cluster-tests/whole-replicas.test.ts',
  'packages/cluster/server/src/backup-tests/{drill,faults}.test.ts',
  'packages/cluster/server/src/tiering-tests/small-cache.test.ts',
  'packages/cluster/server/src/mirror-tests/campaign.test.ts',
  'packages/app/testing/src/mirror.test.ts',
  'packages/cluster/server/src/cluster-tests/versions/every-version.test.ts',
  'packages/app/cli/src/debug/debug-batches.test.ts',
]

export default defineConfig({
  test: {
    globalSetup: ['tools/test-setup.mjs'],
    setupFiles: ['tools/test-logs.ts'],
    silent: 'passed-only',
    // A hang guard, at least ten times what the slowest test expects; never an assertion about speed.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    maxWorkers: 2,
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
        test: { name: 'quick', include: ALL, exclude: [...configDefaults.exclude, ...LONG], isolate: false },
      },
      { extends: true, test: { name: 'long', include: LONG } },
    ],
  },
})
