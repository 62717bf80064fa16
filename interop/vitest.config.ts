import { defineConfig, type ViteUserConfig } from 'vitest/config'

const config: ViteUserConfig = defineConfig({
  test: {
    root: import.meta.dirname,
    setupFiles: ['harness/setup.ts'],
    reporters: ['verbose'],
    // Hang guards. Each wait in a test has its own, shorter limit.
    testTimeout: 900_000,
    hookTimeout: 900_000,
    chaiConfig: { truncateThreshold: 2000 },
    fileParallelism: false,
    maxConcurrency: 4,
    disableConsoleIntercept: true,
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
})

export default config
