/** A value does not match its schema. The fields tell redaction which parts of the error contain no record data. */
export class MismatchError extends TypeError {
  readonly code = 'SCHEMA_MISMATCH'
  /** The path of the value, or '' for the root. It ends at the first map, because map keys are record data. */
  field: string
  /** False only if the message consists of names from the schema. */
  readonly quotesData: boolean

  constructor(path: string, problem: string, quotesData = true) {
    super(`${path === '' ? 'the value' : path} ${problem}`)
    this.field = path
    this.quotesData = quotesData
  }
}

/** Compares the code, because each bundle has its own copy of the class. */
export function isMismatch(error: unknown): error is MismatchError {
  return error instanceof TypeError && 'code' in error && error.code === 'SCHEMA_MISMATCH'
}
