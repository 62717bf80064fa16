/**
 * SaslHandshake, versions 0-1 (KIP-43, KIP-152): the client names the mechanism for its login.
 *
 * - If the listener does not have the mechanism, the response lists those that it has, and the connection closes.
 * - ILLEGAL_SASL_STATE: the listener has no SASL, or the client has already logged in and its session never expires
 *   (KIP-368).
 * - v0: the messages of the login follow without a header. Only clients from before Kafka 1.0 need this.
 */
import {
  createSaslHandshakeResponse,
  ErrorCode,
  type SaslHandshakeRequest,
  SaslHandshakeRequestType,
  type SaslHandshakeResponse,
  SaslHandshakeResponseType,
} from '@ottla/protocol'
import { type AnyHandler, type BaseCall, handler } from '../handler.ts'

export const saslHandshakeHandler: AnyHandler = handler<SaslHandshakeRequest, SaslHandshakeResponse>({
  request: SaslHandshakeRequestType,
  response: SaslHandshakeResponseType,
  handle: ({ mechanism }, call) => {
    const { sasl } = call.connection
    if (sasl === null || !sasl.acceptsHandshake) {
      return createSaslHandshakeResponse({ errorCode: ErrorCode.ILLEGAL_SASL_STATE })
    }
    const { mechanisms } = sasl
    sasl.isHeaderless = call.apiVersion === 0
    if (sasl.begin(mechanism)) return createSaslHandshakeResponse({ mechanisms })
    return rejectHandshake(
      call,
      ErrorCode.UNSUPPORTED_SASL_MECHANISM,
      mechanisms,
      `SASL mechanism ${mechanism} is not enabled`,
    )
  },
})

function rejectHandshake(
  call: BaseCall,
  errorCode: number,
  mechanisms: string[],
  detail: string,
): SaslHandshakeResponse {
  call.frame.connection.closeInOrder({ kind: 'refused', detail })
  return createSaslHandshakeResponse({ errorCode, mechanisms })
}
