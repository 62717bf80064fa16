/** The APIs of every listener, on brokers and on controllers. */
import { ApiKey } from '@ottla/protocol'
import type { HandlerTable } from '../handler.ts'
import { saslHandshakeHandler } from './017-sasl-handshake.ts'
import { apiVersionsHandler } from './018-api-versions.ts'
import { saslAuthenticateHandler } from './036-sasl-authenticate.ts'

export const commonHandlers: HandlerTable = new Map([
  [ApiKey.SaslHandshake, saslHandshakeHandler],
  [ApiKey.ApiVersions, apiVersionsHandler],
  [ApiKey.SaslAuthenticate, saslAuthenticateHandler],
])
