/** SQL writes windowed tables, and the CLI, the console and the gateway read them. */
import { output, run, runWith } from '@ottla/cli/test-support'
import { Kafka } from '@ottla/client'
import { serveConsole } from '@ottla/console/test-support'
import { encodePrefix, MASKED, RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it, onTestFinished } from 'vitest'

const cluster = await startKafka({ registry: true, gateway: true, topics: ['plain', 'tagged'] })
const kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
const target = ['-b', cluster.bootstrapServers, '--registry', cluster.registryUrl]
afterAll(async () => {
  await kafka.close()
  await cluster.stop()
})

const HOUR = Date.parse('2026-02-14T08:00:00Z')
const WINDOWS = {
  time: { clause: 'tumbling (size 1 hour)', window: { start: HOUR, end: null }, text: '2026-02-14T08:00:00.000Z' },
  session: {
    clause: 'session (1 hour)',
    window: { start: HOUR + 1000, end: HOUR + 2000 },
    text: '2026-02-14T08:00:01.000Z/2026-02-14T08:00:02.000Z',
  },
}

const get = async (url: string): Promise<string> => await (await fetch(url)).text()
const lastLine = (text: string): string => text.trimEnd().split('\n').at(-1)!
const lastJson = (text: string): unknown => JSON.parse(lastLine(text))
const consume = (topic: string, ...args: string[]): Promise<string> =>
  output('consume', topic, '-e', ...args, ...target)

async function consoleUrl(topic: string): Promise<string> {
  return `${await serveConsole(cluster.bootstrapServers, cluster.registryUrl)}/api/topics/${topic}`
}

async function gatewayRecords(topic: string, query: string): Promise<unknown[]> {
  const body = await get(`${cluster.gatewayUrl}/topics/${topic}/partitions/0/records?${query}`)
  return (JSON.parse(body) as { records: unknown[] }).records
}

it.for([
  ['kafka', 'time', 'EU'],
  ['kafka', 'session', 'EU'],
  ['json', 'time', '"EU"'],
  ['avro', 'time', 'EU'],
  ['json_sr', 'session', 'EU'],
  ['protobuf', 'session', { REGION: 'EU' }],
] as const)('decodes %s keys with a %s window', { timeout: 60_000 }, async ([format, type, key]) => {
  const { clause, window, text } = WINDOWS[type]
  const topic = `${format}-${type}`
  const script = `
    create stream orders (region string key, n int)
      with (kafka_topic = '${topic}-orders', partitions = 1, key_format = '${format}', value_format = 'json');
    insert into orders (rowtime, region, n) values (${HOUR + 1000}, 'EU', 1);
    insert into orders (rowtime, region, n) values (${HOUR + 2000}, 'EU', 1);
    create table counts with (kafka_topic = '${topic}') as
      select region, count(*) as n from orders window ${clause} group by region`
  await output('sql', script, '-e', '--no-server', ...target)
  const keyText = typeof key === 'string' ? key : JSON.stringify(key)

  expect(lastLine(await consume(topic, '--key-window', type))).toBe(`${keyText}\t${text}\t{"N":2}`)
  const bounds = await consume(topic, '--key-window', type, '-f', '%w{start}-%w{end}\\n')
  expect(lastLine(bounds)).toBe(`${window.start}-${window.end ?? ''}`)
  const json = await consume(topic, '--key-window', type, '--json')
  expect(lastJson(json)).toMatchObject({ key: keyText, window })
  expect((await runWith(json, 'produce', topic, '--json', ...target)).err).toContain('without --key-window')

  expect((await gatewayRecords(topic, `keyWindow=${type}`)).at(-1)).toMatchObject({ key, window, value: { N: 2 } })

  const filter = encodeURIComponent(`_key = '${keyText}'`)
  const search = `${await consoleUrl(topic)}/export?start=oldest&keyWindow=${type}&filter=${filter}`
  expect(lastJson(await get(search))).toMatchObject({ key: keyText, window })
  expect(lastLine(await get(`${search}&format=csv`))).toContain(`,${text},`)
})

it('reports an ordinary key instead of truncating it', async () => {
  const key = 'customer-1234567890'
  await kafka.producer().send('plain', { key, value: '1' })
  const { out, err } = await run('consume', 'plain', '-e', '--key-window', 'time', ...target)
  expect([out, err]).toEqual([`${key}\t\t1\n`, expect.stringContaining('no time window')])
  expect(await gatewayRecords('plain', 'keyWindow=time')).toMatchObject([
    { key: { base64: btoa(key) }, error: 'the key has no time window' },
  ])
  expect(lastJson(await get(`${await consoleUrl('plain')}/export?keyWindow=time`))).toMatchObject({ key, window: null })
})

it('filters live events by the inner key, while another listener sees the stored key', async () => {
  await kafka.admin().topics.create({ name: 'live', partitions: 1 })
  const listen = async (query: string): Promise<() => Promise<unknown>> => {
    const response = await fetch(`${cluster.gatewayUrl}/topics/live/events?${query}`)
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
    onTestFinished(() => reader.cancel())
    return async () => {
      for (let text = ''; ; text += (await reader.read()).value!.toString()) {
        const data = /^data: (\{"topic".*)\n/m.exec(text)?.[1]
        if (data !== undefined) return JSON.parse(data) as unknown
      }
    }
  }
  const [stored, all, filtered] = await Promise.all([
    listen(''),
    listen('keyWindow=time'),
    listen('keyWindow=time&key=b'),
  ])
  const keys = ['6100000000000000ff', '6200000000000000ff'].map((hex) => Buffer.from(hex, 'hex'))
  await kafka.producer().sendBatch(
    'live',
    keys.map((key) => ({ key, value: '1' })),
  )
  expect(await stored()).toMatchObject({ key: { base64: keys[0]!.toString('base64') } })
  expect(await all()).toMatchObject({ key: 'a', window: { start: 255 } })
  expect(await filtered()).toMatchObject({ key: 'b' })
})

it('does not reveal the end of a tagged key as a window', async () => {
  const fields = [{ name: 'account', type: 'bytes', 'confluent:tags': ['PII'] }]
  const schema = JSON.stringify({ type: 'record', name: 'Key', fields })
  const registry = new RegistryClient(cluster.registryUrl)
  const { id } = await registry.request('registered', 'POST', '/subjects/tagged-key/versions', { schema })
  const key = Buffer.concat([encodePrefix({ id }, null), Buffer.from('100000000000003039', 'hex')])
  await kafka.producer().send('tagged', { key, value: '1' })
  const url = await consoleUrl('tagged')
  for (const path of ['export', 'records/0/0']) {
    const masked = await get(`${url}/${path}?keyWindow=time`)
    expect(masked).toContain(MASKED)
    expect(lastJson(masked)).toMatchObject({ window: null })
    expect(lastJson(await get(`${url}/${path}?keyWindow=time&unmask=1`))).toMatchObject({ window: { start: 12345 } })
  }
})
