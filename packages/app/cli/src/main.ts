#!/usr/bin/env node
/**
 * The `ottla` command. The code of a subcommand is loaded only when the subcommand runs, so that all commands start
 * fast.
 */
import * as nodeModule from 'node:module'
import { errorText, handleOutputErrors } from '@ottla/host/process'
import { exitCodeOf } from './exit-codes.ts'

/** By this time, V8 has compiled all of a node's startup code. */
const COMPILE_CACHE_FLUSH_DELAY_MS = 2000

// Each flush and each large read occupies a thread of libuv's pool. Node reads this variable when it first uses the
// pool.
process.env['UV_THREADPOOL_SIZE'] ??= '16'

handleOutputErrors()
// Node writes its compile cache only on normal exit, but the process may be killed.
setTimeout(() => nodeModule.flushCompileCache(), COMPILE_CACHE_FLUSH_DELAY_MS).unref()

try {
  const { program } = await import('./program.ts')
  await program().parseAsync(process.argv)
} catch (error) {
  process.stderr.write(`ottla: ${errorText(error)}\n`)
  // A failed start may still hold timers or sockets that would keep the process alive.
  process.exit(exitCodeOf(error))
}
