import { expect, it } from 'vitest'
import { ask, setUp } from '../gateways.test-support.ts'

it('writes with an idempotency key to a topic that was deleted and created again', async () => {
  const { kafka, url } = await setUp({ topics: [{ name: 'a', partitions: 3 }] })
  const { topics } = kafka.admin()
  const records = ['a', 'b', 'c', 'd'].map((key) => ({ key, value: 1 }))
  const post = (key: string): ReturnType<typeof ask> =>
    ask(`POST ${url}/topics/a/records`, { records }, { 'idempotency-key': key })
  await post('first')
  await topics.delete('a')
  await topics.create({ name: 'a', partitions: 1 })
  const results = [0, 1, 2, 3].map((offset) => ({ partition: 0, offset }))
  expect([(await post('second')).json, (await post('second')).json]).toEqual([{ results }, { results }])
})

it('refuses numbers that are short to write, but have very many digits', async () => {
  const { url } = await setUp({ topics: ['a'] })
  const post = async (value: string): Promise<unknown> =>
    (await ask(`POST ${url}/topics/a/records`, `{"records":[{"value":${value}}]}`)).json
  const refusal = (code: number, text: string): object => ({
    error_code: code,
    message: expect.stringContaining(text) as string,
  })
  expect(await post('[1e-999,1e999,0.12345678901234567890123]')).toHaveProperty('results')
  expect(await post(`[${'1e-999,'.repeat(500)}1]`)).toEqual(refusal(413, 'exponents'))
  expect(await post('1e-9999')).toEqual(refusal(400, 'scale of a decimal'))
})

it('refuses records that the defaults of a schema make huge', { tags: 'long' }, async () => {
  const { url } = await setUp({ topics: ['a'], registry: true })
  const fields = [{ name: 'text', type: 'string', default: 'x'.repeat(200_000) }]
  const schema = JSON.stringify({ type: 'record', name: 'Large', fields })
  const many = (count: number): object[] => Array.from({ length: count }, () => ({ value: {} }))
  const avro = { 'content-type': 'application/vnd.kafka.avro.v2+json' }
  expect((await ask(`POST ${url}/topics/a`, { value_schema: schema, records: many(1) }, avro)).status).toBe(200)
  expect((await ask(`POST ${url}/topics/a`, { value_schema: schema, records: many(100) }, avro)).status).toBe(413)
  expect((await ask(`POST ${url}/topics/a/records`, { records: many(100) })).status).toBe(413)
  const [cluster] = (await ask(`GET ${url}/v3/clusters`)).json.data
  const stream = '{"value":{"data":{}}}'.repeat(100)
  const { text } = await ask(`POST ${url}/v3/clusters/${cluster!.cluster_id}/topics/a/records`, stream)
  expect(text.match(/"error_code":200/g)).toHaveLength(100)
})

it('does not decode a small record whose schema makes it huge', async () => {
  const { kafka, cluster, url } = await setUp({ topics: ['a'], registry: true })
  const items = { type: 'enum', name: 'Long', symbols: ['x'.repeat(100_000)] }
  const schema = JSON.stringify({ type: 'array', items })
  await ask(`POST ${cluster.registryUrl}/subjects/a-value/versions`, { schema })
  // The id 1, and a list of 500 symbols.
  await kafka.producer().send('a', { value: Buffer.concat([Buffer.of(0, 0, 0, 0, 1, 0xe8, 7), Buffer.alloc(501)]) })
  const read = await ask(`GET ${url}/topics/a/partitions/0/records`)
  expect(read.text.slice(0, 2000)).toContain('cannot be decoded: its JSON')
  const { base_uri: consumer } = (
    await ask(`POST ${url}/consumers/g`, { format: 'avro', 'auto.offset.reset': 'earliest' })
  ).json
  await ask(`POST ${consumer}/assignments`, { partitions: [{ topic: 'a', partition: 0 }] })
  expect((await ask(`GET ${consumer}/records?timeout=30000`)).status).toBe(422)
})

it('treats the same idempotency key and body in another format as a new request', async () => {
  const { url } = await setUp({ topics: ['a'] })
  const post = async (format: string): Promise<unknown> =>
    (
      await ask(
        `POST ${url}/topics/a/records?valueFormat=${format}`,
        { records: [{ value: 'x' }] },
        { 'idempotency-key': 'k' },
      )
    ).json
  expect([await post('json'), await post('string'), await post('json')]).toMatchObject(
    [0, 1, 0].map((offset) => ({ results: [{ offset }] })),
  )
})
