import { once } from 'node:events'
import { createServer, type IncomingMessage, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createInterface } from 'node:readline'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { type Answer, ask, basic, SECURED, setUp } from '../gateways.test-support.ts'

const as = (format: string): Record<string, string> => ({ 'content-type': `application/vnd.kafka.${format}.v2+json` })
const ORDER = JSON.stringify({
  type: 'record',
  name: 'Order',
  namespace: 'shop',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'note', type: ['null', 'string'] },
    { name: 'seal', type: ['null', 'bytes'] },
    { name: 'tags', type: { type: 'map', values: { type: 'array', items: 'double' } } },
  ],
})
const AVRO_JSON = '{"id":9007199254740993,"note":{"string":"a"},"seal":{"bytes":"ÿ\\u0000"},"tags":{"t":[1.5]}}'

async function consumer(url: string, settings: object, headers = {}): Promise<string> {
  const body = { 'auto.offset.reset': 'earliest', ...settings }
  const { base_uri: base } = (await ask(`POST ${url}/consumers/g`, body, headers)).json
  expect((await ask(`POST ${base}/subscription`, { topics: ['a'] }, headers)).status).toBe(204)
  return base
}
const read = (base: string, more = ''): Promise<Answer> => ask(`GET ${base}/records?timeout=20000${more}`)

describe('version 2', () => {
  it("writes and reads Avro in Avro's JSON, and the other calls see the same value", async () => {
    const { url } = await setUp({ topics: ['a'], registry: true })
    const body = `{"value_schema":${JSON.stringify(ORDER)},"records":[{"value":${AVRO_JSON}}]}`
    expect((await ask(`POST ${url}/topics/a`, body, as('avro'))).json).toEqual({
      offsets: [{ partition: 0, offset: 0, error_code: null, error: null }],
      key_schema_id: null,
      value_schema_id: 1,
    })
    expect((await read(await consumer(url, { format: 'avro' }))).text).toContain(`"value":${AVRO_JSON}`)
    const plain = '{"id":9007199254740993,"note":"a","seal":{"base64":"/wA="},"tags":{"t":[1.5]}}'
    expect((await ask(`POST ${url}/topics/a/records`, `{"records":[{"value":${plain}}]}`)).status).toBe(200)
    expect((await ask(`GET ${url}/topics/a/partitions/0/records`)).text.split(plain)).toHaveLength(3)
    const wrong = await ask(`POST ${url}/topics/a/records`, { records: [{ value: { id: 'x' } }] })
    expect(wrong.json).toMatchObject({ error_code: 42_203 })
  })

  it('skips no record while the registry refuses the caller', { tags: 'long' }, async () => {
    let status = 403
    await using registry = createServer((_, response) => {
      response.writeHead(status, { connection: 'close' }).end(JSON.stringify(status === 200 ? { schema: '"int"' } : {}))
    }).listen(0, '127.0.0.1')
    await once(registry, 'listening')
    const { kafka, another } = await setUp({ topics: ['a'] })
    const { url } = await another({ registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}` })
    await kafka.producer().send('a', { value: Buffer.from([0, 0, 0, 0, 1, 14]) })
    const base = await consumer(url, { format: 'avro' })
    expect((await read(base)).status).toBeGreaterThanOrEqual(400)
    status = 200
    await expect.poll(async () => (await read(base)).text, { timeout: 30_000 }).toContain('"value":7')
  })

  it('executes contracts, and decrypts only for those who may see tagged fields', async () => {
    vi.stubEnv('LOCAL_SECRET', 'a secret of this test')
    onTestFinished(() => void vi.unstubAllEnvs())
    const { cluster, kafka, url } = await setUp({ topics: ['a'], registry: true, config: SECURED })
    const fields = [{ name: 'card', type: 'string', 'confluent:tags': ['PII'] }]
    const params = { 'encrypt.kek.name': 'k', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'k' }
    const domainRules = [
      { name: 'long', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'size(message.card) > 3' },
      { name: 'hide', kind: 'TRANSFORM', mode: 'WRITEREAD', type: 'ENCRYPT', tags: ['PII'], params },
    ]
    const schema = JSON.stringify({ type: 'record', name: 'Payment', fields })
    await ask(`POST ${cluster.registryUrl}/subjects/a-value/versions`, { schema, ruleSet: { domainRules } })
    await kafka.admin().acls.create({ resource: 'topic', name: 'a', principal: 'User:bob', operation: 'read' })
    const put = (card: string): Promise<Answer> =>
      ask(
        `POST ${url}/topics/a`,
        { value_schema_id: 1, records: [{ value: { card } }] },
        { ...as('avro'), ...basic('admin') },
      )
    expect((await put('1')).json).toMatchObject({ error_code: 42_203 })
    expect((await put('4111-1111')).json).toMatchObject({ offsets: [{ offset: 0 }] })
    const seen = async (user: string, query = ''): Promise<unknown> =>
      (await ask(`GET ${url}/topics/a/partitions/0/records${query}`, undefined, basic(user))).json.records[0]!.value
    expect(await seen('admin')).toEqual({ card: '4111-1111' })
    expect(await seen('bob')).toEqual({ card: expect.not.stringContaining('4111-') as string })
    expect((await cluster.waitForRecords('a'))[0]!.value!.toString()).not.toContain('4111-')
  })

  it('has records at the first read, skips one that is not JSON, and commits the offset plus 1', async () => {
    const { kafka, url } = await setUp({ topics: ['a'] })
    await kafka.producer().sendBatch('a', [{ value: '1' }, { value: '{' }, { value: null }])
    const base = await consumer(url, { format: 'json', 'auto.commit.enable': 'false' })
    expect((await ask(`GET ${base}/assignments`)).json).toEqual({ partitions: [{ topic: 'a', partition: 0 }] })
    expect((await read(base)).json).toMatchObject([{ value: 1, key: null }])
    expect((await read(base)).json).toMatchObject({ error_code: 42_203 })
    expect((await read(base)).json).toMatchObject([{ value: null, offset: 2 }])
    expect((await ask(`GET ${base}/records`, undefined, { accept: as('avro')['content-type']! })).status).toBe(406)
    expect(await kafka.admin().groups.committed('g')).toEqual([])
    await ask(`POST ${base}/offsets`, { offsets: [{ topic: 'a', partition: 0, offset: 0 }] })
    expect(await kafka.admin().groups.committed('g')).toMatchObject([{ offset: 1 }])
    await ask(`POST ${base}/positions/beginning`, { partitions: [{ topic: 'a', partition: 0 }] })
    expect((await read(base)).json).toMatchObject([{ offset: 0 }])
  })

  it('answers a read while the group is in a rebalance', { tags: 'long' }, async () => {
    const { kafka, url } = await setUp({ topics: [{ name: 'a', partitions: 2 }] })
    const [stuck, joined] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const other = kafka.consumer({
      groupId: 'g',
      topics: ['a'],
      autoCommit: false,
      onPartitionsAssigned: () => joined.resolve(),
      onPartitionsRevoked: () => stuck.promise,
    })
    void other.run(() => {})
    await joined.promise
    for (const partition of [0, 1]) await kafka.producer().send('a', { value: 'x', partition })
    const base = await consumer(url, {})
    const during = await ask(`GET ${base}/records?timeout=100`).finally(stuck.resolve)
    expect(during.json).toEqual([])
    expect((await read(base)).json).toMatchObject([{ offset: 0 }])
  })

  it('redelivers a record whose response was not sent, and does not commit it', async () => {
    const { kafka, url } = await setUp({ topics: ['a'] })
    const base = await consumer(url, { 'fetch.min.bytes': 4 })
    await kafka.producer().send('a', { value: 'ab' })
    await expect(fetch(`${base}/records?timeout=20000`, { signal: AbortSignal.timeout(1000) })).rejects.toThrow()
    await ask(`POST ${base}/offsets`)
    expect(await kafka.admin().groups.committed('g')).toEqual([])
    await kafka.producer().send('a', { value: 'cd' })
    expect((await read(base)).json).toMatchObject([{ offset: 0 }, { offset: 1 }])
    expect(await kafka.admin().groups.committed('g')).toEqual([])
    expect((await ask(`DELETE ${base}`)).status).toBe(204)
    expect(await kafka.admin().groups.committed('g')).toMatchObject([{ offset: 2 }])
  })

  it('keeps an instance for its user and its gateway, and names that gateway', async () => {
    const { url, another } = await setUp({ topics: ['a'], config: SECURED })
    const own = await another({ ownUrl: 'https://one.example/' })
    const created = await ask(`POST ${own.url}/consumers/g`, { name: 'a/b' }, basic('admin'))
    const path = '/consumers/g/instances/a%2Fb'
    expect(created.json).toEqual({ instance_id: 'a/b', base_uri: `https://one.example${path}` })
    const codeOf = async (at: string, user: string): Promise<unknown> =>
      (await ask(`GET ${at}${path}/subscription`, undefined, basic(user))).json.error_code
    expect([await codeOf(own.url, 'admin'), await codeOf(own.url, 'bob'), await codeOf(url, 'admin')]).toEqual([
      undefined,
      40_403,
      40_403,
    ])
    await ask(`POST ${url}/consumers/g`, { name: 'b' }, basic('bob'))
    const refused = await ask(`POST ${url}/consumers/g/instances/b/subscription`, { topics: ['a'] }, basic('bob'))
    expect(refused.status).toBe(403)
  })

  it('says which records have failed, and creates a topic if the broker does', async () => {
    const { url } = await setUp({ topics: [{ name: 'a', partitions: 2, configs: { 'max.message.bytes': '500' } }] })
    const records = [0, 1].map((partition) => ({ partition, value: 'x'.repeat(1000 * partition) }))
    const answer = await ask(`POST ${url}/topics/a`, { records }, as('json'))
    expect(answer.json.offsets).toMatchObject([{ offset: 0 }, { offset: null, error_code: 1 }])
    expect((await ask(`POST ${url}/topics/a`, { records: records.slice(1) }, as('json'))).status).toBe(413)
    const own = await ask(`POST ${url}/topics/a/records`, { records })
    expect(own).toMatchObject({ status: 207, json: { results: [{ offset: 1 }, { error_code: 413 }] } })
    expect((await ask(`POST ${url}/topics/new`, { records: [{ value: 1 }] }, as('json'))).status).toBe(200)
  })
})

it('version 3 answers each record of a stream while the request is open', async () => {
  const { cluster, url } = await setUp({ topics: ['a'], registry: true })
  const id = (await ask(`GET ${url}/v3/clusters`)).json.data[0]!.cluster_id
  const sending = request(`${url}/v3/clusters/${id}/topics/a/records`, { method: 'POST' })
  const headers = '[{"name":"h","value":"YQ=="},{"name":"h"}]'
  sending.write(
    `{"key":{"type":"STRING","data":"}\\""},"headers":${headers},"value":{"type":"JSON","data":{"a":1}}} {"va`,
  )
  const [response] = (await once(sending, 'response')) as [IncomingMessage]
  const lines = createInterface(response)[Symbol.asyncIterator]()
  const next = async (): Promise<unknown> => JSON.parse((await lines.next()).value as string) as unknown
  expect(await next()).toMatchObject({ error_code: 200, cluster_id: id, offset: 0, value: { type: 'JSON', size: 7 } })
  sending.write('lue":{"type":"BINARY","data":"?"}}')
  expect(await next()).toMatchObject({ error_code: 400 })
  const schema = `"type":"AVRO","schema":${JSON.stringify(ORDER)},"subject_name_strategy":"TOPIC_RECORD_NAME"`
  sending.end(`{"value":{${schema},"data":${AVRO_JSON}}}\n{"value":{"subject":"a-shop.Order","data":${AVRO_JSON}}}{`)
  const value = { type: 'AVRO', subject: 'a-shop.Order', schema_id: 1, schema_version: 1 }
  expect([await next(), await next(), await next()]).toMatchObject([
    { offset: 1, value },
    { offset: 2, value },
    { error_code: 400 },
  ])
  const [first] = await cluster.waitForRecords('a')
  expect(first).toMatchObject({ key: Buffer.from('}"'), headers: { h: [Buffer.from('a'), null] } })
  expect((await ask(`POST ${url}/v3/clusters/other/topics/a/records`, {})).status).toBe(404)
})

it('a repeated POST with an idempotency key writes nothing, on another gateway and after a failover', async () => {
  const { cluster, kafka, url, another } = await setUp({ brokers: 3, topics: [{ name: 'a', partitions: 3 }] })
  const body = { records: [{ value: 1 }, { key: 'x', value: 2 }, { key: 'y', value: 3 }, { value: 4 }] }
  const post = (at: string, key: string, sent = body): Promise<Answer> =>
    ask(`POST ${at}/topics/a`, sent, { ...as('json'), 'idempotency-key': key })
  const count = async (): Promise<number> =>
    (await kafka.admin().offsets.list('a', 'end')).reduce((sum, { offset }) => sum + offset, 0)
  const other = await another()
  const [first, twin] = await Promise.all([post(url, 'k'), post(other.url, 'k')])
  expect(first.status).toBe(200)
  expect(twin).toEqual(first)
  const [{ partitions }] = (await kafka.admin().topics.describe('a')) as [never]
  await cluster.broker((partitions as { leader: number }[])[first.json.offsets[0]!.partition]!.leader).kill()
  expect(await post(other.url, 'k')).toEqual(first)
  expect(await count()).toBe(4)
  await post(url, 'l')
  await post(url, 'k', { records: [{ value: 5 }] })
  expect(await count()).toBe(9)
})
