/** Writes records to Redis. Accepts the settings of Redis's official sink connector. */

import { long, string } from '../../config/key.ts'
import { noEffect, refused } from '../../config/other-settings.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { type Connector, type SinkRecord, type SinkTask, sinkConnector } from '../../connector.ts'
import { textOf } from '../../converters/simple.ts'
import { fieldsOf, kindOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import {
  type Command,
  type ConnectionConfig,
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
    '`HSET`, `SET`: the key of the record is a part of the key in Redis. `XADD`: the record is added to a stream. The others add the key of the record to a list or set.',
    { default: 'XADD', oneOf: COMMANDS },
  ),
  'redis.key': string('The key in Redis. It may contain `${topic}`.', { default: '${topic}' }),
  'redis.type': string('The newer form of `redis.command`.', { default: null, oneOf: Object.keys(COMMAND_BY_TYPE) }),
  'redis.keyspace': string('The newer name of `redis.key`. If it is empty, the key is that of the record.', {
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
    noEffect('It belongs to `redis.wait.replicas`.', ['redis.wait.timeout']),
    refused('Set min-replicas-to-write in Redis.', ['redis.wait.replicas'], ['0']),
    refused('Each record is a command of its own.', ['redis.multiexec'], ['false']),
    refused('Strings are in UTF-8.', ['redis.charset'], ['UTF-8']),
  ],
  open: async ({ config: settings, reject }): Promise<SinkTask> => {
    const redis = await RedisConnection.open(settings)
    return {
      write: async (records) => {
        const commands: Command[] = []
        const sent: SinkRecord[] = []
        for (const record of records) {
          try {
            const command = commandOf(settings, record)
            if (command === null) continue
            commands.push(command)
            sent.push(record)
            const seconds = ttlOf(settings, record)
            if (seconds <= 0 || record.value === null) continue
            commands.push(['EXPIRE', command[1]!, seconds])
            sent.push(record)
          } catch (error) {
            if (!(error instanceof DataError)) throw error
            await reject(record, error)
          }
        }
        const responses = await redis.runAll(commands)
        for (const [at, response] of responses.entries()) if (isReplyError(response)) await reject(sent[at]!, response)
      },
      close: () => redis.close(),
    }
  },
})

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
  if (command === 'XADD') return value === null ? null : ['XADD', keyspace, '*', ...pairsOf(record)]
  if (key === null) throw new DataError(`the record has no key, and ${command} needs one`)
  const own = key instanceof Uint8Array ? key : textOf(record.keySchema, key)
  const full = Buffer.concat([Buffer.from(keyspace + separator), Buffer.from(own)])
  switch (command) {
    case 'SET':
      if (value === null) return ['DEL', full]
      return ['SET', full, value instanceof Uint8Array ? value : textOf(valueSchema, value)]
    case 'HSET':
      return value === null ? ['DEL', full] : ['HSET', full, ...pairsOf(record)]
    case 'SADD':
      return value === null ? ['SREM', keyspace, own] : ['SADD', keyspace, own]
    case 'ZADD':
      if (value === null) return ['ZREM', keyspace, own]
      if (typeof value !== 'number') throw new DataError(`ZADD needs a number as the value, and not ${kindOf(value)}`)
      return ['ZADD', keyspace, value, own]
    default:
      return value === null ? ['LREM', keyspace, 0, own] : [command, keyspace, own]
  }
}

/** Fields without a value are omitted, because Redis has no null. */
function pairsOf({ value, valueSchema }: SinkRecord): (string | Uint8Array)[] {
  const fields = Object.entries(fieldsOf(value, 'Redis')).filter(([, one]) => (one ?? null) !== null)
  if (fields.length === 0) throw new DataError('the value has no fields')
  return fields.flatMap(([name, one]) => {
    const schema = valueSchema?.fields?.find((field) => field.name === name)?.schema ?? null
    return [name, one instanceof Uint8Array ? one : textOf(schema, one)]
  })
}
