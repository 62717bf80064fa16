/** Handles a standard output or standard error that is closed or fails. */

let runsServer = false
let needsReader = true

/**
 * Watches both streams. In `ottla debug log FILE | head`, the command ends when `head` has ended, because nobody reads
 * its output. A server continues without a log.
 */
export function handleOutputErrors(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (runsServer || (error.code === 'EPIPE' && !needsReader)) return
    if (error.code === 'EPIPE') process.exit(0)
    process.stderr.write(`ottla: cannot write the output: ${error.message}\n`)
    process.exit(1)
  })
  process.stderr.on('error', () => {})
}

/** Marks this process as a server, which must survive a closed pipe or terminal, or a full log disk. */
export function ignoreOutputErrors(): void {
  runsServer = true
}

/** For a command that changes something, which must not report success and end halfway. */
export function continueWithoutReader(): void {
  needsReader = false
}
