import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { openConsole, serveConsole } from '../console.test-support.ts'
import type { FoundRecords, WholeRecord } from '../record-types.ts'

const ORDER = { type: 'record', name: 'Order', fields: [{ name: 'total', type: 'long' }] }

/** A registry that has only the schema 7. It is silent until `awake` resolves. Returns its URL. */
async function startRegistry(awake = Promise.resolve()): Promise<string> {
  const server = createServer(({ url }, response) => {
    response.statusCode = url === '/schemas/ids/7' || url === '/subjects/orders-value/versions/latest' ? 200 : 404
    void awake.then(() =>
      response.end(JSON.stringify({ subject: 'orders-value', version: 1, id: 7, schema: JSON.stringify(ORDER) })),
    )
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => {
    server.close()
    server.closeAllConnections()
  })
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

it('shows, filters and writes records with a schema as JSON, and also shows those of the group coordinator', async () => {
  const broker = await startKafka({ topics: ['orders'] })
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  onTestFinished(async () => {
    await kafka.close()
    await broker.stop()
  })
  // The ids 7, 7 and 8, and the totals 5, 50 and 50 as zigzag numbers.
  const values = ['00000000070a', '000000000764', '000000000864'].map((hex) => Buffer.from(hex, 'hex'))
  for (const value of values) await kafka.producer().send('orders', { value, partition: 0 })
  const url = await serveConsole(broker.bootstrapServers, await startRegistry())

  const filter = encodeURIComponent('total > 10')
  const answer = await fetch(`${url}/api/topics/orders/records?filter=${filter}`)
  const lines = (await answer.text()).trimEnd().split('\n')
  const found = lines.flatMap((line) => (JSON.parse(line) as FoundRecords).records)
  expect(found.map(({ offset, value, size }) => [offset, value, size])).toEqual([['1', '{"total":50}', 6]])

  const whole = async (offset: number): Promise<WholeRecord> =>
    (await (await fetch(`${url}/api/topics/orders/records/0/${offset}`)).json()) as WholeRecord
  expect((await whole(0)).value).toEqual({
    size: 6,
    base64: values[0]!.toString('base64'),
    decoded: { schema: 'Avro schema 7', text: '{"total":5}' },
    problem: null,
  })
  expect((await whole(2)).value).toMatchObject({
    decoded: null,
    problem: 'The data refers to schema 8, but the schema registry does not have it.',
  })

  expect(await (await fetch(`${url}/api/topics/orders/schema`)).json()).toMatchObject({ id: 7 })
  const write = async (value: string): Promise<string> => {
    const body = JSON.stringify({ value, schemaId: 7, partition: 0, fillIn: true })
    const headers = { 'content-type': 'application/json' }
    return await (await fetch(`${url}/api/topics/orders/records`, { method: 'POST', headers, body })).text()
  }
  expect(await write('{"total":"much"}')).toContain('does not match schema 7: total is')
  await write('{"total":{{seq}}}')
  expect(Buffer.from((await whole(3)).value!.base64, 'base64').toString('hex')).toBe('000000000702')

  // A long is a number at each size, so the form accepts the text that the page shows.
  const large = '{"total":9007199254740993}'
  await write(large)
  expect((await whole(4)).value!.decoded!.text).toBe(large)
  const exact = new URLSearchParams({ filter: 'total = 9007199254740993', columns: '_value' })
  const [first] = (await (await fetch(`${url}/api/topics/orders/records?${exact.toString()}`)).text())
    .split('\n')
    .filter((line) => line.includes('total'))
  expect((JSON.parse(first!) as FoundRecords).records).toMatchObject([{ value: large, fields: [large] }])

  await kafka.admin().groups.commit('billing', { topic: 'orders', partition: 0, offset: 2 })
  const commits = `${url}/api/topics/__consumer_offsets/export?filter=${encodeURIComponent("extractjsonfield(_key, '$.group') = 'billing'")}`
  const { value } = JSON.parse(await (await fetch(commits)).text()) as { value: string }
  expect(JSON.parse(value)).toMatchObject({ offset: 2 })
})

it('lists error rows while the registry is unresponsive, and decodes the records once it responds', async () => {
  const broker = await startKafka({ topics: ['orders'] })
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  onTestFinished(async () => {
    await kafka.close()
    await broker.stop()
  })
  for (const value of [Buffer.from('00000000070a', 'hex'), 'plain']) await kafka.producer().send('orders', { value })
  const awake = Promise.withResolvers<void>()
  const url = await serveConsole(broker.bootstrapServers, await startRegistry(awake.promise))
  const list = async (query: string): Promise<unknown[]> => {
    const lines = (await (await fetch(`${url}/api/topics/orders/records?${query}`)).text()).trimEnd().split('\n')
    return lines.flatMap((line) => (JSON.parse(line) as FoundRecords).records)
  }
  const problem = 'The data refers to schema 7, but the schema registry is not responding.'
  expect(await list('')).toMatchObject([{ value: 'plain', problem: null }, { problem }])
  // The filter cannot see the fields of this record.
  expect(await list('filter=total>1')).toMatchObject([{ problem }])
  awake.resolve()
  await expect.poll(() => list('filter=total>1'), { timeout: 50_000 }).toMatchObject([{ value: '{"total":5}' }])
})

it('reports the reason on the first request if no registry is running', async () => {
  const { url, kafka } = await openConsole(['orders'])
  await kafka.producer().send('orders', { value: Buffer.from('00000000070a', 'hex') })
  const { value } = (await (await fetch(`${url}/api/topics/orders/records/0/0`)).json()) as WholeRecord
  expect(value!.problem).toMatch(/registry at .* failed/)
})

async function lastLine(url: string, query: string): Promise<FoundRecords> {
  const text = await (await fetch(`${url}/api/topics/orders/records?${query}`)).text()
  return JSON.parse(text.trimEnd().split('\n').at(-1)!) as FoundRecords
}

it('says that a filter cannot see the fields if no registry runs', async () => {
  const { url, kafka } = await openConsole(['orders'])
  await kafka.producer().send('orders', { value: Buffer.from('00000000070a', 'hex') })
  expect((await lastLine(url, 'filter=total>1')).undecoded).toContain('The data refers to schema 7, but')
  expect((await lastLine(url, '')).undecoded).toBeNull()
})

it('finds a match behind many keys that only look as if they had a schema, and names a schema that is missing', async () => {
  await using broker = await startKafka({ topics: [{ name: 'orders', partitions: 1 }] })
  await using kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  const binaryKeys = Array.from({ length: 100 }, (_, n) => ({ key: Buffer.from([0, 1, 0, 0, n, 0]), value: 'plain' }))
  const values = ['00000000070a', '00000000080a'].map((hex) => ({ value: Buffer.from(hex, 'hex') }))
  await kafka.producer().sendBatch('orders', [...binaryKeys, ...values])
  const url = await serveConsole(broker.bootstrapServers, await startRegistry())
  expect(await lastLine(url, 'start=oldest&filter=total>1')).toMatchObject({
    records: [{ value: '{"total":5}' }],
    undecoded: 'The data refers to schema 8, but the schema registry does not have it.',
  })
})
