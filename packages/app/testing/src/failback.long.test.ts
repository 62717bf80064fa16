/** Services keep running while a failback truncates their state topics. */
import { Kafka } from '@ottla/client'
import { beginReverse, planReverse } from '@ottla/client/internal'
import { expect, it, onTestFinished } from 'vitest'
import { type StartKafkaOptions, startKafka } from './index.ts'

const WAIT = { timeout: 20_000, interval: 100 }

async function call<T>(url: string, body?: object, method = 'POST'): Promise<T> {
  const init = body && { method, body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }
  return (await (await fetch(url, init)).json()) as T
}

async function startPair(oldOptions: StartKafkaOptions, nextOptions: StartKafkaOptions = {}) {
  const [old, next] = [await startKafka(oldOptions), await startKafka(nextOptions)]
  const [a, b] = [new Kafka({ brokers: old.brokers }), new Kafka({ brokers: next.brokers })]
  onTestFinished(async () => {
    await Promise.all([a.close(), b.close()])
    await Promise.all([old.stop(), next.stop()])
  })
  const failOver = async (): Promise<void> => {
    const { mirrors } = b.admin()
    await mirrors.create('dr', { from: old.bootstrapServers, topics: '.*', exclude: '' })
    await expect.poll(async () => (await mirrors.describe('dr')).leftBehind, WAIT).not.toEqual([])
    await expect.poll(() => mirrors.describe('dr'), WAIT).toMatchObject({ lag: 0, problems: [] })
    await mirrors.failover('dr')
  }
  const failBack = async (): Promise<void> => {
    await beginReverse(a, 'dr', await planReverse(b, a, 'dr'), { from: next.bootstrapServers })
    await a.admin().mirrors.promote('dr')
  }
  return { old, next, a, failOver, failBack }
}

it('the registry and the brokers reload schemas and keys, and no schema id is reused', async () => {
  const { old, next, a, failOver, failBack } = await startPair({ registry: true }, { registry: true })
  const register = async (url: string, name: string): Promise<number> => {
    await call(`${url}/dek-registry/v1/keks`, { name, kmsType: 'local-kms', kmsKeyId: name })
    const schema = JSON.stringify({ type: 'record', name, fields: [] })
    const metadata = { properties: { 'ottla.enforce': 'id' } }
    return (await call<{ id: number }>(`${url}/subjects/${name}-value/versions`, { schema, metadata })).id
  }
  await register(old.registryUrl, 'both')
  await failOver()
  const lostId = await register(old.registryUrl, 'lost')
  const newId = await register(next.registryUrl, 'fresh')
  await failBack()
  expect(await call(`${old.registryUrl}/subjects`)).toEqual(['both-value', 'fresh-value'])
  expect(await call(`${old.registryUrl}/dek-registry/v1/keks`)).toEqual(['both', 'fresh'])
  expect(await call(`${old.registryUrl}/schemas/ids/${lostId}`)).toMatchObject({ error_code: 40403 })
  expect(await register(old.registryUrl, 'later')).toBe(newId + 1)
  await expect(a.producer().send('fresh', { value: 'garbage' })).rejects.toMatchObject({ code: 'INVALID_RECORD' })
})

it('the SQL server reloads its catalog', async () => {
  const { old, failOver, failBack } = await startPair({ sql: true, topics: ['events'] })
  const sql = async (ksql: string): Promise<string> => JSON.stringify(await call(`${old.sqlUrl}/ksql`, { ksql }))
  const create = (name: string) =>
    sql(`CREATE STREAM ${name} (n INT) WITH (kafka_topic='events', value_format='JSON');`)
  await create('kept')
  await failOver()
  expect(await create('lost')).toContain('SUCCESS')
  await failBack()
  await create('later')
  expect(new Set((await sql('SHOW STREAMS;')).match(/KEPT|LOST|LATER/g))).toEqual(new Set(['KEPT', 'LATER']))
})

it('a Connect worker reloads its connectors and their offsets', async () => {
  const { old, failOver, failBack } = await startPair({ connect: true })
  const url = `${old.connectUrl}/connectors`
  const config = { 'connector.class': 'FileStreamSource', file: 'lines.txt', topic: 'lines' }
  const create = async (name: string) =>
    expect(await call(url, { name, config, initial_state: 'STOPPED' })).toMatchObject({ name })
  const offsetsAt = (position: number) => ({
    offsets: [{ partition: { filename: 'lines.txt' }, offset: { position } }],
  })
  await create('kept')
  await call(`${url}/kept/offsets`, offsetsAt(1), 'PATCH')
  await failOver()
  await create('lost')
  await call(`${url}/kept/offsets`, offsetsAt(2), 'PATCH')
  await failBack()
  await create('later')
  expect(await call(url)).toEqual(['kept', 'later'])
  expect(await call(`${url}/kept/offsets`)).toEqual(offsetsAt(1))
})
