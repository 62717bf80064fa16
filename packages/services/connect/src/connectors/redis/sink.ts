/** Writes records to Redis. Accepts the settings of Redis's official sink connector. */

import { long, string } from '../../config/key.ts'
import { noEffect, refused } from '../../config/other-settings.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { type Connector, type SinkRecord, type SinkTask, sinkConnector } from '../../connector.ts'
import { textOf } from '../../converters/simple.ts'
import { kindOf, requireFields } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import { inBatches } from '../batches.ts'
import {
  type Command,
  type ConnectionConfig,
  classifyError,
  connectionConfig,
  isReplyError,
  otherRedisSettings,
  RedisConnection,
} from './connection.ts'

interface SinkConfig extends ConnectionConfig {
  readonly 'redis.command': string
  readonly 'redis.type': string | null
  readonly 'redis.key': string
  readonly 'redis.keyspace': string | null
  readonly 'redis.key.ttl': number
  readonly 'redis.separator': string
}

const COMMANDS = ['HSET', 'SET', 'XADD', 'LPUSH', 'RPUSH', 'SADD', 'ZADD']

/** These bound how long a transaction blocks the server. */
const MAX_TRANSACTION_RECORDS = 500
const MAX_TRANSACTION_BYTES = 4 * 2 ** 20

const COMMAND_BY_TYPE: Readonly<Record<string, string>> = {
  HASH: 'HSET',
  STRING: 'SET',
  STREAM: 'XADD',
  LIST: 'RPUSH',
  SET: 'SADD',
  ZSET: 'ZADD',
}

const config: ConfigDefOf<SinkConfig> = {
  ...connectionConfig,
  'redis.command': string(
    'The command to run for each record. `HSET` and `SET` include the record key in the Redis key. `XADD` appends the record to a stream. The other commands add the record key to a list or set. Module commands such as `JSONSET` and `TSADD` are not supported.',
    { default: 'XADD', oneOf: COMMANDS },
  ),
  'redis.key': string('The key in Redis. It may contain `${topic}`.', { default: '${topic}' }),
  'redis.type': string('The newer form of `redis.command`.', { default: null, oneOf: Object.keys(COMMAND_BY_TYPE) }),
  'redis.keyspace': string('The newer name of `redis.key`. If empty, the record key alone is used.', {
    default: null,
  }),
  'redis.key.ttl': long('The time to live of keys, in seconds. A header with this name takes precedence.', {
    default: -1,
  }),
  'redis.separator': string('The separator between `redis.key` and the key of the record.', { default: ':' }),
}

export const redisSink: Connector = sinkConnector({
  class: 'com.redis.kafka.connect.RedisSinkConnector',
  version: '1.0.0',
  config,
  otherSettings: [
    ...otherRedisSettings,
    noEffect('Applies only with `redis.wait.replicas`.', ['redis.wait.timeout']),
    refused('Set min-replicas-to-write in Redis.', ['redis.wait.replicas'], ['0']),
    noEffect('Commands are always sent in transactions.', ['redis.multiexec']),
    refused('Strings are in UTF-8.', ['redis.charset'], ['UTF-8']),
  ],
  open: async ({ config: settings, reject }): Promise<SinkTask> => {
    const redis = await RedisConnection.open(settings)
    // Report a wrong address, password or ACL at startup, rather than at the first record.
    await redis.transact([]).catch((error: unknown) => {
      redis.close()
      throw error
    })
    return {
      write: inBatches(MAX_TRANSACTION_RECORDS, async (records) => {
        const planned: { readonly record: SinkRecord; readonly command: Command }[] = []
        let bytes = 0
        let count = 0
        for (; count < records.length && bytes < MAX_TRANSACTION_BYTES; count++) {
          const record = records[count]!
          try {
            for (const command of commandsOf(settings, record)) {
              planned.push({ record, command })
              for (const part of command) bytes += typeof part === 'number' ? 0 : part.length
            }
          } catch (error) {
            if (!(error instanceof DataError)) throw error
            await reject(record, error)
          }
        }
        const responses = await redis.transact(planned.map(({ command }) => command))
        for (const [index, response] of responses.entries()) {
          if (!isReplyError(response)) continue
          // The other commands have been applied, so each retry would repeat them.
          if (classifyError(response) !== 'record') throw response
          await reject(planned[index]!.record, response)
        }
        return count
      }),
      close: () => redis.close(),
    }
  },
})

/** Throws a DataError. */
function commandsOf(settings: SinkConfig, record: SinkRecord): readonly Command[] {
  const command = commandOf(settings, record)
  if (command === null) return []
  if (record.value === null) return [command]
  const [name, key, ...operands] = command
  const commands = operands.length > 0 ? [command] : []
  if (name === 'HSET') {
    const fields = requireFields(record.value, 'Redis')
    const names = record.valueSchema?.fields?.map((field) => field.name) ?? Object.keys(fields)
    const nulls = names.filter((field) => (fields[field] ?? null) === null)
    if (nulls.length > 0) commands.push(['HDEL', key!, ...nulls])
  }
  if (commands.length === 0 || (name === 'XADD' && operands.length === 1)) {
    throw new DataError('the value has no fields')
  }
  const seconds = ttlOf(settings, record)
  if (seconds > 0) commands.push(['EXPIRE', key!, seconds])
  return commands
}

function ttlOf(settings: SinkConfig, { headers }: SinkRecord): number {
  const own = Number(headers.find(({ key }) => key === 'redis.key.ttl')?.value)
  return Number.isSafeInteger(own) && own > 0 ? own : settings['redis.key.ttl']
}

/** null if the record changes nothing. Throws a DataError. */
export function commandOf(settings: SinkConfig, record: SinkRecord): Command | null {
  const command = COMMAND_BY_TYPE[settings['redis.type'] ?? ''] ?? settings['redis.command']
  const keyspace = (settings['redis.keyspace'] ?? settings['redis.key']).replaceAll('${topic}', record.topic)
  const separator = keyspace === '' ? '' : settings['redis.separator']
  const { key, value, valueSchema } = record
  if (command === 'XADD') return value === null ? null : ['XADD', keyspace, '*', ...fieldValuePairs(record)]
  if (key === null) throw new DataError(`the record has no key, but ${command} requires one`)
  const own = key instanceof Uint8Array ? key : textOf(record.keySchema, key)
  const full = Buffer.concat([Buffer.from(keyspace + separator), Buffer.from(own)])
  switch (command) {
    case 'SET':
      if (value === null) return ['DEL', full]
      return ['SET', full, value instanceof Uint8Array ? value : textOf(valueSchema, value)]
    case 'HSET':
      return value === null ? ['DEL', full] : ['HSET', full, ...fieldValuePairs(record)]
    case 'SADD':
      return value === null ? ['SREM', keyspace, own] : ['SADD', keyspace, own]
    case 'ZADD':
      if (value === null) return ['ZREM', keyspace, own]
      if (typeof value !== 'number') throw new DataError(`ZADD requires a number as the value, not ${kindOf(value)}`)
      return ['ZADD', keyspace, value, own]
    default:
      return value === null ? ['LREM', keyspace, 0, own] : [command, keyspace, own]
  }
}

/** Fields without a value are omitted, because Redis has no null. */
function fieldValuePairs({ value, valueSchema }: SinkRecord): (string | Uint8Array)[] {
  const fields = Object.entries(requireFields(value, 'Redis')).filter(([, item]) => (item ?? null) !== null)
  return fields.flatMap(([name, item]) => {
    const schema = valueSchema?.fields?.find((field) => field.name === name)?.schema ?? valueSchema?.values ?? null
    return [name, item instanceof Uint8Array ? item : textOf(schema, item)]
  })
}
