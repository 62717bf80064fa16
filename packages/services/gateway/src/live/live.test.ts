import { describe, expect, it } from 'vitest'
import { ask, basic, listen, SECURED, setUp, valuesOf } from '../gateways.test-support.ts'

const numbers = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at)
const records = (from: number, to: number): { value: string }[] => numbers(from, to).map((n) => ({ value: `${n}` }))

describe('server-sent events', () => {
  it('resumes on another gateway without a gap, also before the first event and in new partitions', async () => {
    const { kafka, url, another } = await setUp({ brokers: 3, topics: [{ name: 'a', partitions: 3 }, 'b'] })
    const producer = kafka.producer()
    await producer.send('a', { value: 'old' })
    const first = await listen(`${url}/topics/a,b/events`)
    first.close()
    for (const n of numbers(0, 9)) {
      await producer.send(n < 8 ? 'a' : 'b', { value: `${n}`, partition: n < 8 ? n % 3 : 0 })
    }
    const second = await listen(`${url}/topics/a,b/events`, { 'last-event-id': first.firstId })
    const before = await second.take(4)
    const other = await another()
    const third = await listen(`${other.url}/topics/a,b/events?from=earliest`, { 'last-event-id': before[3]!.id! })
    expect(valuesOf([...before, ...(await third.take(5))]).sort((a, b) => Number(a) - Number(b))).toEqual(numbers(0, 9))
    await kafka.admin().topics.addPartitions('a', 4)
    await expect
      .poll(() => ask(`POST ${url}/topics/a/records`, { records: [{ value: 9, partition: 3 }] }))
      .toMatchObject({ status: 200 })
    expect(valuesOf(await third.take(1))).toEqual([9])
  })

  it('keeps line breaks, long integers, bytes, null and empty, and repeated headers', async () => {
    const { kafka, url } = await setUp({ topics: ['a'], registry: true })
    const values = [
      '{\r\n"n":9007199254740993}',
      'x\n\nid: 1\r',
      Buffer.of(255, 0),
      '',
      null,
      'null',
      Buffer.from('000000006300', 'hex'),
    ]
    const headers = { h: ['1', Buffer.of(255), null], e: '' }
    await kafka.producer().sendBatch(
      'a',
      values.map((value) => ({ key: '1', value, headers, timestamp: 5 })),
    )
    const events = await (await listen(`${url}/topics/a/events?from=earliest`)).take(values.length)
    expect(events[0]!.data).toBe(
      '{"topic":"a","partition":0,"offset":0,"timestamp":5,"key":"1","value":{  "n":9007199254740993},"headers":{"h":["1",{"base64":"/w=="},null],"e":""}}',
    )
    expect(valuesOf(events).slice(1)).toEqual([values[1], { base64: '/wA=' }, '', null, 'null', { base64: 'AAAAAGMA' }])
    expect(events[6]!.data).toContain('"error":"the value cannot be decoded')
  })

  it('refuses cursors that are forged, too long, after the end or for an earlier topic, and reports a gap', async () => {
    const { kafka, cluster, url } = await setUp({ topics: ['a'] })
    await kafka.producer().sendBatch('a', records(0, 5))
    const { firstId } = await listen(`${url}/topics/a/events?from=earliest`)
    const statusOf = async (id: string): Promise<number> =>
      (await ask(`GET ${url}/topics/a/events`, undefined, { 'last-event-id': id })).status
    const wrong = [
      'x',
      `b${firstId}`,
      `${firstId};${firstId}`,
      firstId.replace(/0$/, '6'),
      `${firstId},0`,
      'x'.repeat(20_000),
    ]
    expect(await Promise.all(wrong.map(statusOf))).toEqual([400, 400, 400, 416, 416, 431])
    await kafka.admin().topics.deleteRecords({ topic: 'a', partition: 0, offset: 3 })
    const stream = await listen(`${url}/topics/a/events?cursor=${firstId}`)
    const events = await stream.take(3)
    expect(valuesOf(events)).toEqual(['gap', 3, 4])
    expect(JSON.parse(events[0]!.data!)).toMatchObject({ from: 0, to: 3 })
    await kafka.admin().topics.delete('a')
    expect(valuesOf(await stream.take(2))).toEqual(['end'])
    await cluster.createTopics('a')
    expect(await statusOf(firstId)).toBe(416)
  })

  it('sends the state, a marker and the changes, and no aborted record', async () => {
    const { kafka, url } = await setUp({ topics: [{ name: 'a', configs: { 'cleanup.policy': 'compact' } }] })
    const producer = kafka.producer({ transactionalId: 't' })
    const put = (...pairs: [string, string | null][]): Promise<unknown> =>
      producer.transact((one) =>
        one.sendBatch(
          'a',
          pairs.map(([key, value]) => ({ key, value })),
        ),
      )
    await put(['x', '1'], ['y', '2'], ['z', '3'], ['x', '4'], ['y', null])
    const aborted = await producer.beginTransaction()
    await aborted.send('a', { key: 'x', value: 'never' })
    await aborted.abort()
    const stream = await listen(`${url}/topics/a/events?from=state`)
    const state = await stream.take(3)
    expect(valuesOf(state)).toEqual([3, 4, 'ready'])
    await put(['z', null])
    expect(valuesOf(await stream.take(1))).toEqual([null])
    const resumed = await listen(`${url}/topics/a/events?from=state`, { 'last-event-id': state[0]!.id! })
    expect(valuesOf(await resumed.take(4))).toEqual([4, null, null, 'ready'])
  })

  it('shares one fetch among listeners, and a slow listener neither blocks others nor misses records', async () => {
    const { kafka, cluster, url } = await setUp({ topics: ['a'] })
    const sent = (): number =>
      [...cluster.metrics.samples()].find(({ id }) => id.name === 'BytesOutPerSec' && id.tags?.['topic'] === 'a')
        ?.value ?? 0
    const [slow, ...fast] = await Promise.all(numbers(0, 6).map(() => listen(`${url}/topics/a/events`)))
    const producer = kafka.producer()
    const padding = ' '.repeat(100_000)
    for (const n of numbers(0, 200)) {
      await producer.send('a', { value: n + padding })
      for (const one of fast) expect(valuesOf(await one.take(1))).toEqual([n])
    }
    const shared = sent()
    expect(shared / (200 * padding.length)).toBeCloseTo(1, 1)
    expect(valuesOf(await slow!.take(200))).toEqual(numbers(0, 200))
    expect(sent()).toBeGreaterThan(shared)
  })

  it('checks the rights of each listener', async () => {
    const { kafka, url } = await setUp({ topics: ['a'], config: SECURED })
    const { acls } = kafka.admin()
    const events = `${url}/topics/a/events`
    const admin = await listen(events, basic('admin'))
    expect((await ask(`GET ${events}`)).status).toBe(401)
    expect((await ask(`GET ${events}`, undefined, basic('bob', 'wrong'))).status).toBe(401)
    expect((await ask(`GET ${events}`, undefined, basic('bob'))).status).toBe(403)
    const acl = { resource: 'topic', name: 'a', principal: 'User:bob', operation: 'read' } as const
    await acls.create(acl)
    await expect.poll(() => ask(`POST ${url}/tokens`, { read: ['a'] }, basic('bob'))).toMatchObject({ status: 200 })
    const bob = await listen(events, basic('bob'))
    admin.close()
    await kafka.producer().send('a', { value: '1' })
    expect(valuesOf(await bob.take(1))).toEqual([1])
    const later = await listen(events, basic('admin'))
    await acls.delete(acl)
    expect((await bob.take(2)).map(({ data }) => data)).toEqual([expect.stringContaining('40301')])
    await kafka.producer().send('a', { value: '2' })
    expect(valuesOf(await later.take(1))).toEqual([2])
    await acls.create(acl)
    await expect.poll(() => ask(`POST ${url}/tokens`, { read: ['a'] }, basic('bob'))).toMatchObject({ status: 200 })
    const guest = await listen(events, basic('bob'))
    await acls.delete(acl)
    expect(valuesOf(await guest.take(2))).toEqual(['end'])
  })

  it('ends a stream when its password becomes invalid', async () => {
    const { kafka, cluster, another } = await setUp({ topics: ['a'], config: SECURED })
    await kafka.admin().acls.create({ resource: 'topic', name: 'a', principal: 'User:eve', operation: 'read' })
    await kafka.admin().users.setPassword('eve', { password: 'secret', mechanism: 'scram-sha-256' })
    const sasl = { mechanism: 'scram-sha-256', username: 'nobody', password: 'x' } as const
    const { url } = await another({ cluster: { brokers: cluster.brokers, sasl, logger: 'error' } })
    await expect.poll(() => ask(`GET ${url}/topics`, undefined, basic('eve'))).toMatchObject({ json: ['a'] })
    const stream = await listen(`${url}/topics/a/events`, basic('eve'))
    await kafka.admin().users.setPassword('eve', { password: 'other', mechanism: 'scram-sha-256' })
    expect((await stream.take(2)).map(({ data }) => data)).toEqual([expect.stringContaining('40101')])
  })
})

describe('a token', () => {
  it('allows only its topics, keys and calls, on each gateway with the secret', async () => {
    const { kafka, url: issuer, another } = await setUp({ topics: ['a', 'b'], config: SECURED })
    const listenerView = { read: ['a'], write: ['a'], keys: ['ann'] }
    expect((await ask(`POST ${issuer}/tokens`, listenerView, basic('bob'))).status).toBe(403)
    const { token } = (await ask(`POST ${issuer}/tokens`, listenerView, basic('admin'))).json
    expect(Buffer.from(token.slice(6), 'base64url').toString()).not.toContain('secret')
    const { url } = await another()
    const as = { authorization: `Bearer ${token}` }
    const stream = await listen(`${url}/topics/a/events?token=${token}`)
    await kafka.producer().sendBatch('a', [{ key: 'ben', value: '1' }, { key: '"ann"', value: '2' }, { value: '3' }])
    const put = (key: unknown): object => ({ records: [{ key, value: 4 }] })
    expect((await ask(`POST ${url}/topics/a/records`, put('ann'), as)).status).toBe(200)
    expect(valuesOf(await stream.take(1))).toEqual([4])
    const read = await ask(`GET ${url}/topics/a/partitions/0/records`, undefined, as)
    expect(read.json).toMatchObject({ records: [{ value: 4 }], next: 4 })
    const refused: [string, unknown?][] = [
      ['POST /topics/a/records', put('ben')],
      ['POST /topics/a/records', put(null)],
      ['POST /topics/a/records?keyFormat=json', put('ann')],
      ['POST /topics/b/records', put('ann')],
      ['POST /topics/a', put('YW5u')],
      ['POST /tokens', { read: ['b'] }],
      ['GET /topics/a,b/events'],
      ['GET /topics/a/events?key=ben'],
      ['GET /topics/a/partitions/0/records?keyWindow=time'],
      ['GET /topics/b/partitions/0/records'],
      ['POST /share-groups/g/receive', { topic: 'a' }],
      ['POST /consumers/g', {}],
    ]
    for (const [request, body] of refused) {
      expect((await ask(request.replace(' ', ` ${url}`), body, as)).status, request).toBe(403)
    }
    const stranger = await another({ secret: 't'.repeat(32) })
    const forged = token.slice(0, 30) + (token[30] === 'A' ? 'B' : 'A') + token.slice(31)
    expect((await ask(`GET ${stranger.url}/topics/a/events?token=${token}`)).status).toBe(401)
    expect((await ask(`GET ${url}/topics/a/events?token=${forged}`)).status).toBe(401)
  })

  it('ends its stream when it expires', async () => {
    const { url } = await setUp({ topics: ['a'] })
    const { token } = (await ask(`POST ${url}/tokens`, { read: ['a'], ttlSeconds: 3 })).json
    const events = await (await listen(`${url}/topics/a/events?token=${token}`)).take(2)
    expect(events).toEqual([{ event: 'end', data: expect.stringContaining('40102') as string }])
    await expect
      .poll(() => ask(`GET ${url}/topics/a/partitions/0/records?token=${token}`))
      .toMatchObject({ status: 401 })
  })
})
