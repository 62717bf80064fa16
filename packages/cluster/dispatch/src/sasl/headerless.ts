/** After SaslHandshake v0, the messages of a login have no header. They are handled as SaslAuthenticate v0. */
import { MAX_UNAUTHENTICATED_REQUEST_BYTES, type RequestPolicy } from '@ottla/net'
import { ApiKey, ErrorCode, type SaslAuthenticateResponse } from '@ottla/protocol'

/** The API key, version 0, correlation id 0, and an empty client id. */
const HEADER = Buffer.from([0, ApiKey.SaslAuthenticate, 0, 0, 0, 0, 0, 0, 0, 0])

export const HEADERLESS_POLICY: RequestPolicy = {
  maxBytes: MAX_UNAUTHENTICATED_REQUEST_BYTES,
  pipelined: false,
  borrow: false,
  trusted: false,
  addHeader: (message) => Buffer.concat([HEADER, ...withLength(message)]),
}

/** Such a frame cannot carry an error. The client only sees that the connection closes. */
export function headerlessResponse({ errorCode, authBytes }: SaslAuthenticateResponse): Buffer[] | null {
  return errorCode === ErrorCode.NONE ? withLength(authBytes) : null
}

function withLength(bytes: Buffer): Buffer[] {
  const length = Buffer.alloc(4)
  length.writeInt32BE(bytes.length)
  return [length, bytes]
}
