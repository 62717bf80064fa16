/** Reads a Redis stream. Accepts the settings of Redis's official stream source connector. */

import { isUtf8 } from 'node:buffer'
import { int, string } from '../../config/key.ts'
import { noEffect } from '../../config/other-settings.ts'
import { type Connector, type SourceProgress, type SourceRecord, sourceConnector } from '../../connector.ts'
import { type Schema, struct } from '../../data/schema.ts'
import { DataError, RetriableError } from '../../errors.ts'
import { withReconnect } from '../reconnect.ts'
import { connectionConfig, otherRedisSettings, RedisConnection } from './connection.ts'
import { offsetOfEntry, type StreamEntry, StreamReader } from './stream-reader.ts'

const TEXT_SCHEMA: Schema = { type: 'string' }

export const redisStreamSource: Connector = sourceConnector({
  class: 'com.redis.kafka.connect.RedisStreamSourceConnector',
  version: '1.0.0',
  config: {
    ...connectionConfig,
    'redis.stream.name': string('The stream to read.'),
    'redis.stream.offset': string('The id after which a new consumer group begins.', { default: '0-0' }),
    'redis.stream.consumer.group': string('The consumer group in Redis.', { default: 'kafka-consumer-group' }),
    'redis.stream.consumer.name': string('The consumer in this group. It may contain `${task}`.', {
      default: 'consumer-${task}',
    }),
    'redis.stream.block': int('How long the server waits for new entries, in ms.', { default: 100 }),
    'redis.stream.count': int('The maximum number of entries to read per batch.', { default: 50 }),
    'redis.stream.delivery': string('When entries are acknowledged: after they are stored, or when they are read.', {
      default: 'at-least-once',
      oneOf: ['at-least-once', 'at-most-once'],
    }),
    'ottla.stream.value.type': string('The type of the values in `body`. `string` rejects values that are not UTF-8.', {
      default: 'string',
      oneOf: ['string', 'bytes'],
    }),
    topic: string('The topic for the entries. It may contain `${stream}`.', { default: '${stream}' }),
  },
  otherSettings: [...otherRedisSettings, noEffect('Use `redis.stream.count` instead.', ['batch.size'])],
  async *read(context) {
    const { config, props, name, logger, signal } = context
    const stream = config['redis.stream.name']
    const group = config['redis.stream.consumer.group']
    const consumer = config['redis.stream.consumer.name'].replaceAll('${task}', '0')
    const topic = config.topic.replaceAll('${stream}', stream)
    const source = { stream, group, consumer }
    const type = config['ottla.stream.value.type'] as 'string' | 'bytes'
    const valueSchema = struct({
      id: TEXT_SCHEMA,
      stream: TEXT_SCHEMA,
      body: { type: 'map', keys: TEXT_SCHEMA, values: { type } },
    })
    const options = {
      ...source,
      startId: config['redis.stream.offset'],
      count: config['redis.stream.count'],
      blockMs: config['redis.stream.block'],
      isAtMostOnce: config['redis.stream.delivery'] === 'at-most-once',
    }
    const redis = await RedisConnection.open(config)
    const reader = new StreamReader(redis, options, context.offsetOf(source))
    let isStopped = false
    context.onStored((_source, offset) => {
      void reader
        .markStored(offset)
        .catch((error: Error) => {
          logger.log('warn', 'failed to acknowledge stream entries', { connector: name, error: error.message })
        })
        // The final commit follows the end of `read`, and has reopened the connection.
        .finally(() => isStopped && redis.close())
    })
    const recordOf = (entry: StreamEntry): SourceRecord | SourceProgress => {
      const progress = { source, offset: offsetOfEntry(entry) }
      try {
        const value = { id: entry.id, stream, body: bodyOf(entry, type) }
        return { ...progress, topic, key: entry.id, keySchema: TEXT_SCHEMA, value, valueSchema }
      } catch (error) {
        if (!(error instanceof DataError) || props['errors.tolerance'] !== 'all') throw error
        logger.log('warn', 'dropped a Redis stream entry', { connector: name, error: error.message })
        return progress
      }
    }
    async function* read(): AsyncIterable<readonly (SourceRecord | SourceProgress)[]> {
      await reader.join()
      while (!signal.aborted) {
        const entries = await reader.read()
        context.reportRetry(null)
        if (entries.length > 0) yield entries.map(recordOf)
      }
    }
    try {
      yield* withReconnect(context, read, (error) => error instanceof RetriableError, 'the stream')
    } finally {
      isStopped = true
      redis.close()
    }
  },
})

/** Throws a DataError if a map cannot represent the entry. */
function bodyOf({ id, fields }: StreamEntry, type: 'string' | 'bytes'): Readonly<Record<string, string | Buffer>> {
  const body = new Map<string, string | Buffer>()
  for (let at = 0; at < fields.length; at += 2) {
    const name = fields[at]!
    const value = fields[at + 1]!
    if (!isUtf8(name) || body.has(String(name))) {
      throw new DataError(`stream entry ${id} has a field name that is repeated or not UTF-8. See errors.tolerance`)
    }
    if (type === 'string' && !isUtf8(value)) {
      throw new DataError(`stream entry ${id} has a value that is not valid UTF-8. Set ottla.stream.value.type=bytes`)
    }
    body.set(String(name), type === 'string' ? String(value) : value)
  }
  return Object.fromEntries(body)
}
