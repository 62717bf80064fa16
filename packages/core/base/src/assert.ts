/**
 * A bug in the program: a condition that the code relies on is false. The process stops and logs its state. Bad input
 * never causes this error.
 */
export class AssertionError extends Error {
  override name = 'AssertionError'
}

/**
 * Stays on in production. Pass a literal as the message. If the message must be built, build it only after the
 * condition failed (`if (!ok) unreachable(...)`), so that the passing path allocates nothing.
 */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message)
}

/**
 * For a branch that the program never reaches. If you pass a value of a union type, the compiler checks that all its
 * cases are handled.
 */
export function unreachable(message: string, value?: never): never {
  throw new AssertionError(value === undefined ? message : `${message}: ${String(value)}`)
}
