import { expect, it } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { SinkConnector, SinkRecord } from '../../connector.ts'
import { commandOf, redisSink } from './sink.ts'

const commandFor = (command: string, value: unknown, key: unknown = '7'): unknown[] | undefined => {
  const config = readConfig((redisSink as SinkConnector).config, { 'redis.command': command })
  const record = { topic: 'goods', key, keySchema: null, value, valueSchema: null } as unknown as SinkRecord
  return commandOf(config as never, record)?.map((part) => (part instanceof Uint8Array ? String(part) : part))
}

it('writes each kind of data, and deletes it if the record has no value', () => {
  const value = { name: 'tea', tags: ['a'], price: 2.5, note: null }
  expect(commandFor('HSET', value)).toEqual(['HSET', 'goods:7', 'name', 'tea', 'tags', '["a"]', 'price', '2.5'])
  expect(commandFor('XADD', value, null)?.slice(0, 5)).toEqual(['XADD', 'goods', '*', 'name', 'tea'])
  expect(commandFor('SET', Buffer.from('x'))).toEqual(['SET', 'goods:7', 'x'])
  expect(commandFor('ZADD', 1.5)).toEqual(['ZADD', 'goods', 1.5, '7'])
  expect(commandFor('RPUSH', {})).toEqual(['RPUSH', 'goods', '7'])
  const deletions = ['HSET', 'SET', 'SADD', 'ZADD', 'LPUSH', 'XADD'].map((command) =>
    commandFor(command, null)?.join(' '),
  )
  expect(deletions).toEqual(['DEL goods:7', 'DEL goods:7', 'SREM goods 7', 'ZREM goods 7', 'LREM goods 0 7', undefined])
  expect(() => commandFor('SET', 'x', null)).toThrow('the record has no key')
})

it('takes the newer names of the settings, and an empty keyspace leaves the key as it is', () => {
  const config = readConfig((redisSink as SinkConnector).config, { 'redis.type': 'STRING', 'redis.keyspace': '' })
  const record = { topic: 'goods', key: '7', keySchema: null, value: 'x', valueSchema: null } as unknown as SinkRecord
  expect(commandOf(config as never, record)?.join(' ')).toBe('SET 7 x')
})
