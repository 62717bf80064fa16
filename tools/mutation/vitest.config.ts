import { defineConfig, type ViteUserConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import type { Run } from './selection.ts'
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

/** Vitest's default of one second fails correct tests. The wait must also end before Stryker's own timeout. */
const WAIT_TIMEOUT_MS = 10_000

const run = JSON.parse(process.env['OTTLA_MUTATION_RUN'] ?? '{}') as Partial<Run>

const config: ViteUserConfig = defineConfig({
  plugins: [
    {
      // Stryker overrides the `pool` option, and accepts only the built-in pools.
      name: 'warm-pool',
      configureVitest({ project }) {
        if (run.reusesProcess === true) Object.assign(project.config, { pool: warmPool.name, poolRunner: warmPool })
      },
    },
  ],
  test: {
    root: process.cwd(),
    include: [...(run.tests ?? [])],
    setupFiles: ['tools/test-logs.ts', 'tools/test-waits.ts'],
    env: { OTTLA_TEST_WAIT_MS: String(WAIT_TIMEOUT_MS) },
    expect: { poll: { timeout: WAIT_TIMEOUT_MS } },
    tags: [{ name: 'long', skip: true }],
    testTimeout: 180_000,
    sequence: { sequencer: FailFastSequencer },
    isolate: false,
    experimental: { viteModuleRunner: false, nodeLoader: false },
  },
})

export default config
