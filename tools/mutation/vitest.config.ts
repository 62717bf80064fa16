import { defineConfig, type ViteUserConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { AREAS } from './areas.ts'
import { warmPool } from './warm-pool.ts'

/** A run ends at its first failure, so favor fast files and those that killed a recent mutant. */
class FailFastSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const cost = (file: TestSpecification): number => {
      const result = this.ctx.cache.getTestSpecificationResult(file)
      return result === undefined ? 0 : result.duration / (result.failed ? 10 : 1)
    }
    return files.toSorted((left, right) => cost(left) - cost(right))
  }
}

const area = AREAS[process.env['OTTLA_MUTATION_AREA'] ?? '']

const config: ViteUserConfig = defineConfig({
  plugins: [
    {
      // Stryker overrides the `pool` option, and accepts only the built-in pools.
      name: 'warm-pool',
      configureVitest({ project }) {
        if (area?.reusesProcess === true) Object.assign(project.config, { pool: warmPool.name, poolRunner: warmPool })
      },
    },
  ],
  test: {
    root: process.cwd(),
    include: [...(area?.tests ?? [])],
    // Every surviving mutant would rerun these cluster tests, which takes about a minute.
    exclude: ['**/*.long.test.ts', '**/integration/**'],
    setupFiles: ['tools/test-logs.ts'],
    tags: [{ name: 'long', skip: true }],
    testTimeout: 180_000,
    sequence: { sequencer: FailFastSequencer },
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
})

export default config
