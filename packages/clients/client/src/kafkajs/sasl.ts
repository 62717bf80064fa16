import { type CustomSasl, type SaslOptions } from '@ottla/base'
import { KafkaJSSASLAuthenticationError } from './errors.ts'
import type { Logger, Mechanism, SASLOptions, SaslAuthenticateArgs } from './types/client.ts'

/** Converts the `sasl` options of KafkaJS to options of this client. */
export function saslOptions(sasl: SASLOptions | Mechanism, logger: Logger): SaslOptions {
  if ('authenticationProvider' in sasl) return customMechanism(sasl, logger)
  const mechanism = sasl.mechanism.toLowerCase() as SASLOptions['mechanism']
  const options = { ...sasl, mechanism } as SASLOptions
  switch (options.mechanism) {
    case 'plain':
    case 'scram-sha-256':
    case 'scram-sha-512':
      return options
    case 'oauthbearer':
      return { mechanism: 'oauthbearer', token: options.oauthBearerProvider }
    case 'aws':
      return awsMechanism(options)
  }
  throw new KafkaJSSASLAuthenticationError(
    `unsupported SASL mechanism "${sasl.mechanism}". Use plain, scram-sha-256, scram-sha-512, oauthbearer or aws, ` +
      'or pass your own `authenticationProvider`.',
  )
}

function awsMechanism({
  authorizationIdentity,
  accessKeyId,
  secretAccessKey,
  sessionToken = '',
}: Extract<SASLOptions, { mechanism: 'aws' }>): CustomSasl {
  const message = [authorizationIdentity, accessKeyId, secretAccessKey, sessionToken].join('\0')
  return {
    mechanism: 'custom',
    name: 'AWS',
    exchange: async (send) => {
      await send(Buffer.from(message))
    },
  }
}

/** Converts a custom mechanism. Its messages have their length in the first four bytes. */
function customMechanism({ mechanism, authenticationProvider }: Mechanism, logger: Logger): CustomSasl {
  const name = mechanism.toUpperCase()
  return {
    mechanism: 'custom',
    name,
    exchange: async (send, { host, port }) => {
      const saslAuthenticate = async <T>({ request, response }: SaslAuthenticateArgs<T>): Promise<T | void> => {
        const message = await request.encode()
        const responseBytes = await send(message.subarray(LENGTH_BYTES))
        if (response === undefined) return
        const length = Buffer.alloc(LENGTH_BYTES)
        length.writeInt32BE(responseBytes.length)
        return response.parse(await response.decode(Buffer.concat([length, responseBytes])))
      }
      const named = logger.namespace(`SaslAuthenticator-${name}`)
      await authenticationProvider({ host, port, logger: named, saslAuthenticate }).authenticate()
    },
  }
}

const LENGTH_BYTES = 4
