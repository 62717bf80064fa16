/** Validates untrusted JSON with valibot schemas. */
import * as v from 'valibot'
import { HttpError } from './http-error.ts'

const TYPE_DESCRIPTIONS: Readonly<Record<string, string>> = {
  string: 'a string',
  boolean: 'true or false',
  number: 'a number',
  safe_integer: 'an integer',
  array: 'an array',
}

/** A JSON object with all its fields. Valibot's own objects accept arrays and drop fields such as `constructor`. */
export const anyObject: v.GenericSchema<unknown, Readonly<Record<string, unknown>>> = v.custom<Record<string, unknown>>(
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
  'must be a JSON object',
)

/** A JSON object with these fields. Other fields are ignored. */
export function jsonObject<const E extends v.ObjectEntries>(
  entries: E,
): v.GenericSchema<unknown, v.InferOutput<v.ObjectSchema<E, undefined>>> {
  return v.pipe(anyObject as v.GenericSchema, v.object(entries, 'is required') as v.GenericSchema) as never
}

/**
 * A validation message that is a complete sentence, so `validateInput` does not prefix it with the path of the field.
 */
export function verbatim(message: string): (issue: v.BaseIssue<unknown>) => string {
  return (issue) => {
    Object.assign(issue, { isVerbatim: true })
    return message
  }
}

/**
 * Returns the output of the schema, or throws the error for the first invalid field. The message is prefixed with the
 * path of the field, unless it is `verbatim`. No message quotes the invalid value, because it may be a secret.
 */
export function validateInput<T>(
  schema: v.GenericSchema<unknown, T>,
  value: unknown,
  errorOf: (message: string, field: string) => Error = (message) => new HttpError(400, message),
): T {
  const result = v.safeParse(schema, value, { abortEarly: true, message: defaultMessage })
  if (result.success) return result.output
  const [issue] = result.issues
  const field = v.getDotPath(issue) ?? ''
  const name = field === '' ? 'the body' : `\`${field}\``
  throw errorOf('isVerbatim' in issue ? issue.message : `${name} ${issue.message}`, field)
}

function defaultMessage({ type, expected }: v.BaseIssue<unknown>): string {
  if (type === 'picklist') return `must be one of ${expected!.replace(/[()"]/g, '').replaceAll(' | ', ', ')}`
  return `must be ${TYPE_DESCRIPTIONS[type] ?? expected ?? 'valid'}`
}
