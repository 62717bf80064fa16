/** The file cannot be read, or does not match its name. The output so far is kept. */
export class DebugLogError extends Error {
  override name = 'DebugLogError'
}
