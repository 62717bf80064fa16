import { expect, it, onTestFinished, vi } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { SourceConnector, SourceRecord } from '../../connector.ts'
import type { Fields } from '../../data/values.ts'
import { RetriableError } from '../../errors.ts'
import { type Command, RedisConnection } from './connection.ts'
import { redisStreamSource } from './source.ts'
import { StreamReader } from './stream-reader.ts'

const source = redisStreamSource as SourceConnector

/** A stream whose entries arrive one at a time. The first response with the entry `lost` does not reach the source. */
function streamOf(ids: readonly string[], lost: string, onEnd: () => void) {
  const pending: string[] = []
  const coming = [...ids]
  let isLost = false
  let joins = 0
  const read = (after: string): unknown => {
    if (after === '>' && coming.length === 0) onEnd()
    const found = after === '>' ? coming.splice(0, 1) : pending.filter((id) => id > after)
    if (after === '>') pending.push(...found)
    if (!isLost && found.includes(lost)) {
      isLost = true
      throw new RetriableError('the connection was lost')
    }
    return [['s', found.map((id) => [id, [Buffer.from('v'), Buffer.from(id)]])]]
  }
  const run = async ([name, ...parameters]: Command): Promise<unknown> => {
    if (name === 'XREADGROUP') return read(String(parameters.at(-1)))
    if (name === 'XGROUP' && joins++ > 0) throw Object.assign(new Error('BUSYGROUP'), { name: 'ReplyError' })
    if (name === 'XACK') {
      for (const id of parameters.slice(2)) pending.splice(pending.indexOf(String(id)), 1)
    }
    return null
  }
  return { pending, run, close: () => {} }
}

it('reads the entries of a lost response again, before later ones', async () => {
  const end = new AbortController()
  const redis = streamOf(['1-1', '2-1', '3-1'], '2-1', () => end.abort())
  const open = vi.spyOn(RedisConnection, 'open').mockResolvedValue(redis as unknown as RedisConnection)
  onTestFinished(() => open.mockRestore())
  let stored: (source: Fields, offset: Fields) => void = () => {}
  const chunks = source.read({
    config: readConfig(source.config, { 'redis.stream.name': 's' }),
    name: 'source',
    signal: end.signal,
    reportRetry: () => {},
    logger: { log: () => {} } as never,
    props: {},
    offsetOf: () => null,
    onStored: (listener) => {
      stored = listener
    },
  })
  const read: SourceRecord[] = []
  for await (const chunk of chunks) read.push(...(chunk as readonly SourceRecord[]))
  expect(read.map(({ key }) => key)).toEqual(['1-1', '2-1', '3-1'])
  stored(read[2]!.source, read[2]!.offset)
  expect(redis.pending).toEqual([])
})

it.each(['read', 'stored'])('does not repeat an entry as an empty one if it is trimmed once %s', async (state) => {
  let fields: Buffer[] | null = [Buffer.from('v'), Buffer.from('1')]
  const run = async ([name]: Command): Promise<unknown> => {
    if (name === 'XGROUP') throw Object.assign(new Error('BUSYGROUP'), { name: 'ReplyError' })
    return name === 'XREADGROUP' ? [['s', [['1-1', fields]]]] : []
  }
  const options = { stream: 's', group: 'g', consumer: 'c', startId: '0', count: 1, blockMs: 1, isAtMostOnce: false }
  const reader = new StreamReader({ run } as RedisConnection, options, state === 'stored' ? { offset: '1-1' } : null)
  if (state === 'read') await reader.read()
  fields = null
  await reader.join()
  expect(await reader.read()).toEqual([])
})
