import { defineConfig } from 'vitest/config'

export default defineConfig({
  test: {
    include: ['packages/*/{src,app}/**/*.test.ts', 'tools/**/*.test.ts', 'examples/**/*.test.ts', 'bench/*.test.ts'],
    globalSetup: ['tools/test-setup.mjs'],
    // A hang guard, at least ten times what the slowest test expects; never an assertion about speed.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    maxWorkers: 2,
    // Node loads the TypeScript files itself. That is several times faster than Vite, but `vi.mock` does not work.
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
})
