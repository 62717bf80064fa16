/** A Redis connection, configured with the settings of Redis's official connectors. */
import { once } from 'node:events'
import { formatAddress } from '@ottla/base'
import type * as ioredis from 'ioredis'
import { boolean, int, password, string } from '../../config/key.ts'
import { noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { RetriableError } from '../../errors.ts'
import { importOptional } from '../import-optional.ts'
import { errorClassifier, type FailureKind, messageOf } from '../reconnect.ts'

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
  'redis.host': string('The server host, if `redis.uri` is unset.', { default: 'localhost' }),
  'redis.port': int('The server port.', { default: 6379 }),
  'redis.database': int('The database number, unless `redis.uri` specifies one.', { default: 0 }),
  'redis.tls': boolean('Whether to connect with TLS.', { default: false }),
  'redis.username': string('The user name.', { default: null }),
  'redis.password': password("The user's password.", { default: null }),
}

export const otherRedisSettings: readonly OtherSettings[] = [
  noEffect('Each task uses one connection, and waits for its responses.', ['redis.pool', 'redis.timeout']),
  refused('The connector connects to a single server.', ['redis.cluster'], ['false']),
  refused(
    'Specify your certificate authority in the environment variable NODE_EXTRA_CA_CERTS, and use a password.',
    ['redis.insecure', 'redis.cacert', 'redis.key.file', 'redis.key.cert', 'redis.key.password'],
    ['false'],
  ),
]

/** An error that the server has sent as the response to one command. */
export type ReplyError = Error & { readonly name: 'ReplyError' }

export const classifyError: (error: unknown) => FailureKind = errorClassifier({
  codeOf: (error) => (isReplyError(error) ? error.message.replace(/^EXECABORT [^:]*: /, '') : null),
  record: /^(?:WRONGTYPE|ERR (?:value is not|invalid expire time|string exceeds))/,
  // EXECABORT without a reason only says that an earlier command has failed.
  permanent: /^(?:NOAUTH|NOPERM|MOVED|CROSSSLOT|BUSYGROUP|EXECABORT|ERR (?:unknown|wrong number|syntax|Invalid))/,
})

export type Command = readonly [name: string, ...parameters: readonly (string | Uint8Array | number)[]]

export class RedisConnection {
  readonly #redis: ioredis.Redis
  /** Why the connection was lost or refused. Commands only learn that it is closed. */
  #connectionError: Error | null = null

  private constructor(redis: ioredis.Redis) {
    this.#redis = redis
    redis.on('error', (error: Error) => (this.#connectionError = error))
    redis.on('ready', () => (this.#connectionError = null))
  }

  /** Connects with the first command. */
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
    return new RedisConnection(redis)
  }

  /** Strings arrive as Buffers. Throws a RetriableError, or an error reply that a retry cannot fix. */
  async run(command: Command): Promise<unknown> {
    const [response] = await this.#runAll([command])
    if (isReplyError(response)) throw response
    return response
  }

  /**
   * Runs the commands in a transaction, so a server that is full or read-only applies none of them. Throws like `run`
   * if a command cannot be queued. Individual results may be error replies.
   */
  async transact(commands: readonly Command[]): Promise<readonly unknown[]> {
    const responses = await this.#runAll([['MULTI'], ...commands, ['EXEC']])
    const refusal = responses.find(isReplyError)
    if (refusal !== undefined) throw refusal
    return responses.at(-1) as readonly unknown[]
  }

  /** Pipelines the commands. Individual results may be error replies. */
  async #runAll(commands: readonly Command[]): Promise<readonly unknown[]> {
    try {
      if (this.#redis.status === 'wait' || this.#redis.status === 'end') await this.#redis.connect()
      const calls = commands.map(([name, ...parameters]) => {
        return this.#redis.callBuffer(name, parameters.map(asArgument)).catch((error: unknown) => {
          if (isReplyError(error)) return error
          throw error
        })
      })
      const responses = await Promise.all(calls)
      const refusal = responses.find((response) => isReplyError(response) && classifyError(response) === 'transient')
      if (refusal !== undefined) throw refusal as ReplyError
      return responses
    } catch (error) {
      const reason = messageOf(this.#connectionError ?? error)
      // After a failover, only a new connection leads to the new primary.
      if (this.#redis.status === 'ready') {
        const ended = once(this.#redis, 'end')
        this.close()
        await ended.catch(() => {})
      }
      throw new RetriableError(`Redis is unavailable: ${reason}`, { cause: error })
    }
  }

  close(): void {
    this.#redis.disconnect()
  }
}

export function isReplyError(response: unknown): response is ReplyError {
  return response instanceof Error && response.name === 'ReplyError'
}

/** The first word of an error reply is its code. */
export function errorCodeOf(response: unknown): string | undefined {
  return isReplyError(response) ? response.message.split(' ', 1)[0] : undefined
}

function asArgument(parameter: string | Uint8Array | number): string | Buffer | number {
  return parameter instanceof Uint8Array ? Buffer.from(parameter) : parameter
}
