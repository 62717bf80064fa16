/** A Redis connection, configured with the settings of Redis's official connectors. */
import { formatAddress } from '@ottla/base'
import type * as ioredis from 'ioredis'
import { boolean, int, password, string } from '../../config/key.ts'
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { RetriableError } from '../../errors.ts'
import { importOptional } from '../import-optional.ts'

export interface ConnectionConfig {
  readonly 'redis.uri': string
  readonly 'redis.host': string
  readonly 'redis.port': number
  readonly 'redis.database': number
  readonly 'redis.tls': boolean
  readonly 'redis.username': string | null
  readonly 'redis.password': string | null
}

export const connectionConfig: ConfigDefOf<ConnectionConfig> = {
  'redis.uri': string('The server: `redis://HOST:PORT/DATABASE`, or `rediss://` for TLS.', {
    default: '',
    importance: 'HIGH',
    check: (uri: string) =>
      uri === '' || (/^rediss?:\/\//.test(uri) && URL.canParse(uri)) ? null : 'Must be redis://HOST:PORT',
  }),
  'redis.host': string('The server, if there is no `redis.uri`.', { default: 'localhost' }),
  'redis.port': int('Its port.', { default: 6379 }),
  'redis.database': int('The number of the database, if `redis.uri` has none.', { default: 0 }),
  'redis.tls': boolean('Whether the connection has TLS.', { default: false }),
  'redis.username': string('The user name.', { default: null }),
  'redis.password': password('The password of the user.', { default: null }),
}

export const otherRedisSettings: readonly OtherSettings[] = [
  noEffect('A task has one connection, and waits for its responses.', ['redis.pool', 'redis.timeout']),
  refused('The connector talks to one server.', ['redis.cluster'], ['false']),
  refused(
    'Specify your certificate authority in the environment variable NODE_EXTRA_CA_CERTS, and use a password.',
    ['redis.insecure', 'redis.cacert', 'redis.key.file', 'redis.key.cert', 'redis.key.password'],
    ['false'],
  ),
]

/** An error that the server has sent as the response to one command. */
export type ReplyError = Error & { readonly name: 'ReplyError' }

/** Error replies that indicate temporary unavailability. */
const RETRIABLE = /^(LOADING|BUSY|READONLY|MASTERDOWN|TRYAGAIN|CLUSTERDOWN|OOM|NOREPLICAS|MISCONF) /

export type Command = readonly [name: string, ...parameters: readonly (string | Uint8Array | number)[]]

export class RedisConnection {
  readonly #redis: ioredis.Redis

  private constructor(redis: ioredis.Redis) {
    this.#redis = redis
  }

  static async open(config: ConnectionConfig): Promise<RedisConnection> {
    const { Redis: Client } = (await importOptional('ioredis', 'Redis')) as typeof ioredis
    const { 'redis.username': username, 'redis.password': secret } = config
    const uri =
      config['redis.uri'] || `redis://${formatAddress({ host: config['redis.host'], port: config['redis.port'] })}`
    const redis = new Client(config['redis.tls'] ? uri.replace(/^redis:/, 'rediss:') : uri, {
      db: config['redis.database'],
      ...(username === null ? {} : { username }),
      ...(secret === null ? {} : { password: secret }),
      lazyConnect: true,
      // The worker retries, and this class then reconnects.
      retryStrategy: () => null,
      maxRetriesPerRequest: 0,
    })
    // Without a listener, the client writes lost connections to the console. The next command reports them.
    redis.on('error', () => {})
    const connection = new RedisConnection(redis)
    await connection.run(['PING'])
    return connection
  }

  /** Throws a RetriableError if the server is unavailable, or else its error reply. */
  async run(command: Command): Promise<unknown> {
    const [response] = await this.runAll([command])
    if (isReplyError(response)) throw response
    return response
  }

  /** Pipelines the commands. Individual results may be error replies. */
  async runAll(commands: readonly Command[]): Promise<readonly unknown[]> {
    try {
      if (this.#redis.status === 'wait' || this.#redis.status === 'end') await this.#redis.connect()
      const calls = commands.map(([name, ...parameters]) => {
        return this.#redis.call(name, parameters.map(asArgument)).catch((error: unknown) => {
          if (isReplyError(error)) return error
          throw error
        })
      })
      const responses = await Promise.all(calls)
      const busy = responses.find((response) => isReplyError(response) && RETRIABLE.test(response.message))
      if (busy !== undefined) throw busy as ReplyError
      return responses
    } catch (error) {
      throw new RetriableError(`Redis cannot be used: ${(error as Error).message}`, { cause: error })
    }
  }

  close(): void {
    this.#redis.disconnect()
  }
}

export function isReplyError(response: unknown): response is ReplyError {
  return response instanceof Error && response.name === 'ReplyError'
}

function asArgument(parameter: string | Uint8Array | number): string | Buffer | number {
  return parameter instanceof Uint8Array ? Buffer.from(parameter) : parameter
}
