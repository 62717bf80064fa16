/**
 * Starts the console's search threads from the bundle that `test-setup.mjs` has built. Almost every test of the console
 * starts one, and loading its sources takes about three times as long.
 */
import { syncBuiltinESMExports } from 'node:module'
import { pathToFileURL } from 'node:url'
import threads, { type WorkerOptions } from 'node:worker_threads'
import { afterAll } from 'vitest'

const SOURCE = new URL('../packages/services/console/src/search/worker.ts', import.meta.url)
const command = process.env['OTTLA_TEST_COMMAND']
const bundle = command === undefined ? SOURCE : new URL('console-search.js', pathToFileURL(command))
const { Worker } = threads

threads.Worker = class extends Worker {
  constructor(entryPoint: string | URL, options?: WorkerOptions) {
    super(String(entryPoint) === SOURCE.href ? bundle : entryPoint, options)
  }
}
syncBuiltinESMExports()
afterAll(() => {
  threads.Worker = Worker
  syncBuiltinESMExports()
})
