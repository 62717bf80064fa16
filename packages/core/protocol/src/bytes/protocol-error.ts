/**
 * The bytes are not a valid message, or the message cannot be written in the requested version. The codecs throw no
 * other error for bad input.
 */
export class ProtocolError extends Error {
  override name = 'ProtocolError'
}

/** For generated code: the field is null, but this version does not allow null. */
export function nullField(field: string): never {
  throw new ProtocolError(`${field} is null`)
}

/**
 * For generated code: the field has a value, but this version does not have the field, and it must not be dropped
 * silently.
 */
export function unsupportedField(field: string, version: number): never {
  throw new ProtocolError(`${field} is set but does not exist in version ${version}`)
}
