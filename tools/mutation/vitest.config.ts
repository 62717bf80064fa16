import { defineConfig, type ViteUserConfig } from 'vitest/config'
import { AREAS } from './areas.ts'

const config: ViteUserConfig = defineConfig({
  test: {
    root: process.cwd(),
    include: [...(AREAS[process.env['OTTLA_MUTATION_AREA'] ?? '']?.tests ?? [])],
    // Every surviving mutant would rerun these cluster tests, which takes about a minute.
    exclude: ['**/*.long.test.ts', '**/integration/**'],
    setupFiles: ['tools/test-logs.ts'],
    tags: [{ name: 'long', skip: true }],
    testTimeout: 180_000,
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
})

export default config
