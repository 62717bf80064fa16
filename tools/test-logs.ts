/**
 * Runs before each test file. Brokers and clients log directly to standard error, but Vitest only attributes `console`
 * output to a test. Redirecting one to the other shows the logs of failing tests and hides the rest.
 */
const { error: logError } = console

process.stderr.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
  logError(Buffer.from(chunk).toString().trimEnd())
  const callback = rest.at(-1)
  if (typeof callback === 'function') process.nextTick(callback)
  return true
}
