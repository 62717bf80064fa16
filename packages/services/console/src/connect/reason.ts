/** Finds the reason in the stack trace of a failed connector. */

/** A Java stack trace lists the root cause last. */
export function rootCause(trace: string | undefined): string | null {
  if (trace === undefined || trace === '') return null
  const lines = trace.split('\n')
  const first = lines.findLast((line) => line.startsWith('Caused by: ')) ?? lines[0]!
  const reason = first.replace(/^(?:Caused by|retries): /, '').replace(/^[\w.$]*(?:Error|Exception): /, '')
  return reason.trim() === '' ? lines[0]! : reason.trim()
}
