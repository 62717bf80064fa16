import { type BearerToken, type CustomSasl, NetworkError, type OauthBearerOptions, type SaslOptions } from '@ottla/base'
import { type Authenticate, AuthenticationError, createAuthenticator } from '@ottla/net'
import { errorInfo } from '@ottla/protocol'
import { callProvider, providerError } from './callbacks.ts'
import { KafkaError, toError } from './errors.ts'
import type { ClientWorld } from './world.ts'

/** Authenticates a connection with SASL. Applications get a failure as a KafkaError, also inside a custom mechanism. */
export function clientAuthenticator(options: SaslOptions, world: ClientWorld): Authenticate {
  const authenticate =
    options.mechanism === 'oauthbearer'
      ? bearerAuthenticator(options, world)
      : createAuthenticator(
          options.mechanism === 'custom'
            ? { mechanism: 'custom', name: options.name, exchange: guardedExchange(options) }
            : options,
          world,
        )
  return (connection) => authenticate(connection).catch(rethrow)
}

/**
 * A provider may cache a token until it expires, so a token can expire on its way to the broker. The rejection of a
 * token that used to work is therefore retriable, provided that the provider now has another one.
 */
function bearerAuthenticator(options: OauthBearerOptions, world: ClientWorld): Authenticate {
  let lastAccepted: string | null = null
  return async (connection) => {
    const token = await fetchToken(options)
    const wasAccepted = token.value === lastAccepted
    try {
      const lifetimeMs = await createAuthenticator({ mechanism: 'oauthbearer', token: () => token }, world)(connection)
      lastAccepted = token.value
      return lifetimeMs
    } catch (error) {
      if (error instanceof AuthenticationError && wasAccepted && (await fetchToken(options)).value !== token.value) {
        throw new NetworkError('the OAuth token expired during authentication', 'EPROVIDER', error)
      }
      throw error
    }
  }
}

async function fetchToken(options: OauthBearerOptions): Promise<BearerToken> {
  const token = await callProvider('sasl.token', () => options.token())
  if (typeof token?.value === 'string') return token
  throw new KafkaError('INVALID_ARGUMENT', 'the OAuth token provider must return { value }, with the token as a string')
}

function guardedExchange(options: CustomSasl): CustomSasl['exchange'] {
  return async (send, broker) => {
    let hasSent = false
    try {
      await options.exchange((bytes) => {
        hasSent = true
        return send(bytes).catch(rethrow)
      }, broker)
    } catch (error) {
      // Until its first message, a mechanism is obtaining credentials. Later, it may be rejecting the broker.
      throw hasSent ? toError(error) : providerError('sasl.exchange', error)
    }
  }
}

function rethrow(error: unknown): never {
  if (!(error instanceof AuthenticationError)) throw error
  const { code, message, errorCode, refused } = error
  throw new KafkaError(code, message, { ...refused, errorCode, retriable: errorInfo(errorCode).retriable })
}
