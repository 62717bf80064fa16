/** Reads a Redis stream. Accepts the settings of Redis's official stream source connector. */

import { int, string } from '../../config/key.ts'
import { noEffect } from '../../config/other-settings.ts'
import { type Connector, sourceConnector } from '../../connector.ts'
import { type Schema, struct } from '../../data/schema.ts'
import { RetriableError } from '../../errors.ts'
import { pause } from '../../timers.ts'
import { connectionConfig, isReplyError, otherRedisSettings, RedisConnection } from './connection.ts'

const TEXT: Schema = { type: 'string' }
const VALUE = struct({ id: TEXT, stream: TEXT, body: { type: 'map', keys: TEXT, values: TEXT } })
const RETRY_MS = 1000

type Entry = readonly [id: string, fields: readonly string[] | null]
/** null if there are no new entries. */
type ServerReply = readonly [readonly [stream: string, entries: readonly Entry[]]] | null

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
    'redis.stream.block': int('The time that the server waits for new entries, in ms.', { default: 100 }),
    'redis.stream.count': int('The maximum number of entries to read per batch.', { default: 50 }),
    'redis.stream.delivery': string('When entries are acknowledged: after they are stored, or when they are read.', {
      default: 'at-least-once',
      oneOf: ['at-least-once', 'at-most-once'],
    }),
    topic: string('The topic for the entries. It may contain `${stream}`.', { default: '${stream}' }),
  },
  otherSettings: [...otherRedisSettings, noEffect('`redis.stream.count` decides this.', ['batch.size'])],
  async *read({ config, name, logger, offsetOf, onStored, signal, reportRetry }) {
    const stream = config['redis.stream.name']
    const group = config['redis.stream.consumer.group']
    const consumer = config['redis.stream.consumer.name'].replaceAll('${task}', '0')
    const topic = config.topic.replaceAll('${stream}', stream)
    const source = { stream, group, consumer }
    const redis = await RedisConnection.open(config)
    const acknowledge = async (ids: readonly string[]): Promise<void> => {
      if (ids.length > 0) await redis.run(['XACK', stream, group, ...ids])
    }
    /** The entries that are read, but not stored yet. */
    const unacknowledged: string[] = []
    let stored = offsetOf(source)?.['offset']
    onStored((_source, { offset }) => {
      stored = offset
      const ids = unacknowledged.splice(0, unacknowledged.indexOf(String(offset)) + 1)
      // Unacknowledged entries are redelivered after a restart.
      acknowledge(ids).catch((error: Error) => {
        logger.log('warn', 'failed to acknowledge stream entries', { connector: name, error: error.message })
      })
    })
    try {
      await createGroup(redis, stream, group, config['redis.stream.offset'])
      // Read the consumer's pending entries first, then new ones.
      for (let next = '0'; !signal.aborted; ) {
        const limits = ['COUNT', config['redis.stream.count'], 'BLOCK', config['redis.stream.block']]
        let fresh: readonly Entry[]
        try {
          const request = ['GROUP', group, consumer, ...limits, 'STREAMS', stream, next]
          const response = (await redis.run(['XREADGROUP', ...request])) as ServerReply
          const received = response?.[0][1] ?? []
          if (next !== '>') next = received.at(-1)?.[0] ?? '>'
          const entries = received.filter(([id]) => !unacknowledged.includes(id))
          const old = entries.filter(([id]) => isStored(id, stored))
          fresh = entries.filter(([id]) => !isStored(id, stored))
          await acknowledge((config['redis.stream.delivery'] === 'at-most-once' ? entries : old).map(([id]) => id))
        } catch (error) {
          if (!(error instanceof RetriableError)) throw error
          reportRetry(error.message)
          await pause(RETRY_MS, signal)
          // The lost response may have contained entries, which are now pending and no longer delivered as new.
          next = '0'
          continue
        }
        reportRetry(null)
        unacknowledged.push(...fresh.map(([id]) => id))
        if (fresh.length === 0) continue
        yield fresh.map(([id, fields]) => ({
          topic,
          key: id,
          keySchema: TEXT,
          value: { id, stream, body: bodyOf(fields) },
          valueSchema: VALUE,
          source,
          offset: { offset: id },
        }))
      }
    } finally {
      redis.close()
    }
  },
})

async function createGroup(redis: RedisConnection, stream: string, group: string, begin: string): Promise<void> {
  try {
    await redis.run(['XGROUP', 'CREATE', stream, group, begin, 'MKSTREAM'])
  } catch (error) {
    if (!isReplyError(error) || !error.message.startsWith('BUSYGROUP')) throw error
  }
}

/** Ids are two numbers: the time, and a counter. */
function isStored(id: string, stored: unknown): boolean {
  if (typeof stored !== 'string') return false
  const [time = 0, count = 0] = id.split('-').map(Number)
  const [lastTime = 0, lastCount = 0] = stored.split('-').map(Number)
  return time < lastTime || (time === lastTime && count <= lastCount)
}

/** A deleted entry has no fields. */
function bodyOf(fields: readonly string[] | null): Readonly<Record<string, string>> {
  const body: Record<string, string> = {}
  for (let at = 0; at < (fields ?? []).length; at += 2) body[fields![at]!] = fields![at + 1]!
  return body
}
