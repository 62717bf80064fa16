import { type SaslOptions } from '@ottla/base'
import { type Authenticate, AuthenticationError, authenticatorOf } from '@ottla/net'
import { errorInfo } from '@ottla/protocol'
import { KafkaError } from './errors.ts'
import type { ClientWorld } from './world.ts'

/** Authenticates a connection with SASL. Applications get a failure as a KafkaError, also inside a custom mechanism. */
export function clientAuthenticator(options: SaslOptions, world: ClientWorld): Authenticate {
  const sasl: SaslOptions =
    options.mechanism === 'custom'
      ? {
          mechanism: 'custom',
          name: options.name,
          exchange: (send, broker) => options.exchange((bytes) => send(bytes).catch(rethrow), broker),
        }
      : options
  const authenticate = authenticatorOf(sasl, world)
  return (connection) => authenticate(connection).catch(rethrow)
}

function rethrow(error: unknown): never {
  if (!(error instanceof AuthenticationError)) throw error
  const { code, message, errorCode, refused } = error
  throw new KafkaError(code, message, { ...refused, errorCode, retriable: errorInfo(errorCode).retriable })
}
