// Runs once before all tests. It bundles the `ottla` command, so that tests can start it faster.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { currentBundle } from './command.mjs'

/** The entry points of worker threads, which tests start many times from their TypeScript sources. */
const THREADS = [
  '../packages/services/console/src/search/worker.ts',
  '../packages/services/registry/src/contract-checks/checker.ts',
  '../packages/cluster/server/src/threads/summary-thread.ts',
]

/**
 * A terminated thread never writes Node's compile cache, so each one would strip the types of all its modules again.
 * Outside a thread these modules throw, but only after they have been compiled.
 */
function warmCompileCache() {
  const imports = THREADS.map((path) => `import(${JSON.stringify(new URL(path, import.meta.url))})`)
  spawnSync(process.execPath, ['--eval', `Promise.allSettled([${imports.join()}]).then(() => process.exit())`])
}

export default async function setup() {
  try {
    const folder = await currentBundle()
    process.env.OTTLA_TEST_COMMAND = join(folder, 'command.js')
    process.env.NODE_COMPILE_CACHE = join(folder, 'code')
    warmCompileCache()
  } catch {
    // If a package cannot be bundled, only the tests of the command fail. They show the reason.
  }
}
