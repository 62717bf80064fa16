import { type Logger, NetworkError, type OauthBearerOptions } from '@ottla/base'
import { type ClientCredentialsOptions, KafkaError, oauthClientCredentials } from '@ottla/client'

/** The client's token cache. An outage of the provider becomes a NetworkError, which requests between nodes retry. */
export function createClientCredentialsLogin(options: ClientCredentialsOptions, logger: Logger): OauthBearerOptions {
  const login = oauthClientCredentials(options)
  let lastError: KafkaError | undefined
  return {
    mechanism: 'oauthbearer',
    token: async () => {
      try {
        return await login.token()
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        // The cache repeats the same error until its next attempt.
        if (error !== lastError) {
          logger.log('warn', 'cannot obtain an OAuth token for other nodes', { error: error.message })
        }
        lastError = error
        throw error.retriable ? new NetworkError(error.message, 'EPROVIDER', error) : error
      }
    },
  }
}
