/** Readers with minimal permissions, beside other readers and hostile writers. */
import { once } from 'node:events'
import { get } from 'node:http'
import { Kafka } from '@ottla/client'
import { startRegistry } from '@ottla/host'
import { ServiceLogin } from '@ottla/host/login'
import { openForTest } from '@ottla/host/test-support'
import { RegistryClient } from '@ottla/schema'
import { Caller } from '@ottla/service-kit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ask, basic, listen, SECURED, setUp, valuesOf } from './gateways.test-support.ts'
import { Entry } from './live/entry.ts'
import { readAt } from './records/read.ts'

const WAIT = { timeout: 60_000 }
const ADMIN = basic('admin')
const BOB = basic('bob')

/** bob may read the topic `a` and the group `g`. */
async function withReader(config = {}) {
  const setup = await setUp({ topics: ['a'], config: { ...SECURED, ...config } })
  await setup.kafka.admin().acls.create([
    { resource: 'group', name: 'g', principal: 'User:bob', operation: 'read' },
    { resource: 'topic', name: 'a', principal: 'User:bob', operation: 'read' },
  ])
  await expect.poll(() => ask(`GET ${setup.url}/topics`, undefined, BOB), WAIT).toMatchObject({ json: ['a'] })
  return { ...setup, events: `${setup.url}/topics/a/events` }
}

async function withRegistry() {
  const setup = await withReader()
  const { host, port, cluster } = setup.serviceOptions
  const login = await ServiceLogin.for(cluster, '_schemas')
  const registry = await openForTest(startRegistry({ host, port, login, connect: async () => new Kafka(cluster) }))
  const { url } = await setup.another({ registry: registry.url })
  return { ...setup, url, registry: registry.url.replace('//', '//admin:secret@') }
}

/** Reads with a consumer of the REST Proxy until `last` arrives. Resolves to the statuses. */
async function consumeUntil(url: string, format: string, last: string): Promise<Set<number>> {
  const { base_uri: base } = (await ask(`POST ${url}/consumers/g`, { format, 'auto.offset.reset': 'earliest' }, BOB))
    .json
  await ask(`POST ${base}/assignments`, { partitions: [{ topic: 'a', partition: 0 }] }, BOB)
  const statuses = new Set<number>()
  await vi.waitUntil(async () => {
    const { status, text } = await ask(`GET ${base}/records`, undefined, BOB)
    statuses.add(status)
    return text.includes(`"${last}"`)
  }, WAIT)
  return statuses
}

it('the audit log names the second listener of a topic', async () => {
  const { kafka, events } = await withReader({ 'ottla.audit.topic': 'audit', 'ottla.audit.interval.ms': '1000' })
  await listen(events, ADMIN)
  await listen(events, BOB)
  await kafka.producer().send('a', { value: '1' })
  const audited: unknown[] = []
  await using consumer = kafka.consumer({ topics: ['audit'], autoOffsetReset: 'earliest' })
  void consumer.run({ eachRecord: ({ value }) => audited.push(JSON.parse(String(value))) })
  await expect
    .poll(() => audited, WAIT)
    .toContainEqual(expect.objectContaining({ event: 'consumed', principal: 'User:bob' }))
})

it('the quota of the first listener does not throttle other users', async () => {
  const { kafka, events } = await withReader()
  await kafka.admin().quotas.set({ user: 'bob' }, { consumer_byte_rate: 100 })
  await listen(events, BOB)
  const stream = await listen(events, ADMIN)
  for (const value of ['x'.repeat(500_000), 'second', 'third']) {
    await kafka.producer().send('a', { value })
    expect(await stream.take(1)).toHaveLength(1)
  }
})

it('decrypts with only the documented permission, and never caches the result', async () => {
  vi.stubEnv('LOCAL_SECRET', 'only for tests')
  onTestFinished(() => void vi.unstubAllEnvs())
  const { kafka, url, registry, serviceOptions } = await withRegistry()
  const params = { 'encrypt.kek.name': 'main', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'test' }
  const fields = [{ name: 'email', type: 'string', 'confluent:tags': ['PII'] }]
  await new RegistryClient(registry).call('POST', '/subjects/a-value/versions', {
    schema: JSON.stringify({ type: 'record', name: 'Customer', fields }),
    ruleSet: {
      domainRules: [{ name: 'e', kind: 'TRANSFORM', mode: 'WRITEREAD', type: 'ENCRYPT', tags: ['PII'], params }],
    },
  })
  await ask(`POST ${url}/topics/a/records`, { records: [{ value: { email: 'ada@example.com' } }] }, ADMIN)

  await using client = new Kafka({ ...serviceOptions.cluster, registry })
  const caller = new Caller(null, client)
  const entry = new Entry((await readAt(caller, { topic: 'a', partition: 0 }, 0, 1000)).records[0]!)
  const render = (decrypts: boolean) => entry.json(caller, { key: 'auto', value: 'auto', decrypts })
  expect((await render(true)).json).toContain('ada@')
  expect(await render(true)).not.toBe(await render(true))
  expect(await render(false)).toBe(await render(false))

  const read = async (format: string): Promise<string> =>
    (await ask(`GET ${url}/topics/a/partitions/0/records?valueFormat=${format}`, undefined, BOB)).text
  for (const format of ['auto', 'string', 'json']) expect(await read(format)).not.toContain('ada@')
  await kafka
    .admin()
    .acls.create({ resource: 'topic', name: '_unmask.a', principal: 'User:bob', operation: 'alter-configs' })
  await expect.poll(() => read('auto'), WAIT).toContain('ada@')
})

it('streams share a large event, and a token that leaves too many unread fails alone', async () => {
  const { kafka, url, events } = await withReader()
  const withToken = async () => `${events}?token=${(await ask(`POST ${url}/tokens`, { read: ['a'] }, BOB)).json.token}`
  const greedy = await withToken()
  const stall = async (): Promise<void> => {
    const request = get(greedy).on('error', () => {})
    onTestFinished(() => void request.destroy())
    await once(request, 'response')
  }
  // Each event has 12 million characters, and surrogate pairs at both alignments.
  const value = `${'😀'.repeat(20_000)}x${'😀'.repeat(20_000)}${'\x02'.repeat(2_000_000)}`
  for (let n = 0; n < 8; n++) await stall()
  const sameToken = await listen(greedy)
  const otherToken = await listen(await withToken())
  const producer = kafka.producer({ compression: 'gzip' })
  await producer.send('a', { value })
  for (const stream of [sameToken, otherToken]) expect(valuesOf(await stream.take(1))[0] === value).toBe(true)
  await producer.send('a', { value })
  expect((await sameToken.take(1))[0]!.data!.slice(0, 100)).toContain('"error_code":429')
  expect(valuesOf(await otherToken.take(1))[0] === value).toBe(true)
})

it('readers continue after records that are too large', async () => {
  const { kafka, url, events } = await withReader()
  const stream = await listen(events, BOB)
  const producer = kafka.producer({ compression: 'gzip' })
  await producer.send('a', { value: Buffer.alloc(17_000_000, 2) })
  await producer.send('a', { value: 'last' })
  expect((await ask(`GET ${url}/topics/a/partitions/0/records`, undefined, BOB)).text).toContain('too large')
  expect(valuesOf(await stream.take(2))).toEqual([{ base64: '' }, 'last'])
  expect(await consumeUntil(url, 'string', 'last')).toEqual(new Set([200, 422]))
})

it('readers continue after records that name a foreign or missing schema', async () => {
  const { kafka, url, registry } = await withRegistry()
  await new RegistryClient(registry).register('a-value', 'AVRO', '"string"', true)
  await new RegistryClient(registry).register('other-value', 'AVRO', '"bytes"', true)
  for (const id of [2, 99, 1]) {
    await kafka.producer().send('a', { value: Buffer.concat([Buffer.of(0, 0, 0, 0, id, 8), Buffer.from('last')]) })
  }
  expect(valuesOf(await (await listen(`${url}/topics/a/events?from=earliest`, BOB)).take(3))[2]).toBe('last')
  expect(await consumeUntil(url, 'avro', 'last')).toEqual(new Set([200, 422]))
})
