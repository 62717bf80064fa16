import { defineConfig } from 'vitest/config'

export default defineConfig({
  test: {
    include: ['packages/*/{src,app}/**/*.test.ts', 'tools/**/*.test.ts', 'examples/**/*.test.ts', 'bench/*.test.ts'],
    globalSetup: ['tools/test-setup.mjs'],
    // A hang guard, at least ten times what the slowest test expects; never an assertion about speed.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    maxWorkers: 2,
  },
})
