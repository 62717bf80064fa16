import { RetriableError } from '../../errors.ts'
import { errorClassifier, type FailureKind, messageOf } from '../reconnect.ts'

export const classifyError: (error: unknown) => FailureKind = errorClassifier({
  codeOf: (error) => sqlStateOf(error)?.concat(' ', messageOf(error)) ?? null,
  // Cardinality violation (equal keys in one upsert), data exception and constraint violation.
  record: /^2[123]/,
  // Unsupported features, logins, unknown objects, privileges, triggers, limits, invalid slots and removed WAL.
  // A standby uses some of these codes for what it can do after its promotion.
  permanent: /^(?:0[9AL]|2[078BF]|3[89DF]|4[24]|54|55000|58P01|P0)(?!.*\b(?:(?:in|during) recovery|recovery is in))/,
})

/** Any `pg` error that the server did not send is treated as a network error. */
export function wrapError(error: unknown): unknown {
  return sqlStateOf(error) === null ? new RetriableError(messageOf(error), { cause: error }) : error
}

/** null if the error is not from the server. Only its errors have a severity. */
function sqlStateOf(error: unknown): string | null {
  const { code, severity } = error as { code?: string; severity?: string }
  return severity === undefined ? null : (code ?? null)
}
