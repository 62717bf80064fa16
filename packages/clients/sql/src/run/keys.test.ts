import { type ConsumerRecord, Kafka } from '@ottla/client'
import { RecordDecoder, RegistryClient, SchemaError } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { beforeAll, expect, it, vi } from 'vitest'
import type { JsonObject } from '../plan/row.ts'
import { recordsOf, Script } from '../script.test-support.ts'
import { RecordReader } from './records.ts'

const registry = new RegistryClient('http://127.0.0.1:1')
let kafka: Kafka
beforeAll(async () => {
  const server = await startKafka({ topics: ['numbers', 'members', 'loans', 'visits', 'guests'] })
  kafka = new Kafka({ brokers: server.brokers })
  return async () => {
    await kafka.close()
    await server.stop()
  }
})

async function rowsOf(text: string): Promise<readonly JsonObject[]> {
  return await new Script({ kafka, registry }).run(text)
}

async function created(name: string, select: string): Promise<readonly ConsumerRecord[]> {
  await using script = new Script({ kafka, registry })
  await script.run(`create stream ${name} as ${select}`)
  return await recordsOf(kafka, name)
}

it('keeps binary keys apart and unchanged', async () => {
  const keys = ['000000c8', '000000c9', '00000000000000ca', '00000001000000cb']
  const records = keys.map((hex, n) => ({ key: Buffer.from(hex, 'hex'), value: `{"n":${n}}` }))
  await kafka.producer().sendBatch('numbers', records)
  const rows = await rowsOf('select int_from_bytes(_key) as key from table numbers order by n')
  expect(rows.map(({ key }) => key)).toEqual([200, 201, 202, 2 ** 32 + 203])

  const keysOf = async (name: string, select: string): Promise<unknown> =>
    (await created(name, select)).map(({ key }) => key!.toString('hex'))
  expect(await keysOf('copied', 'select * from numbers')).toEqual(keys)
  expect(await keysOf('both', 'select a.n from numbers a left join numbers b on a._key = b._key')).toEqual(keys)
}, 60_000)

it('joins only the current rows of a table', async () => {
  const member = (key: string | null, id: number, name: string) => ({ key, value: JSON.stringify({ id, name }) })
  const changes = [
    [member('a', 1, 'deleted'), { key: 'a', value: null }],
    [member('b', 2, 'old id'), member('b', 3, 'new id')],
    [member('c', 4, 'stays'), member('d', 4, 'leaves'), { key: 'd', value: null }],
    [member(null, 5, 'no key'), member(null, 6, 'no key')],
  ]
  await kafka.producer().sendBatch('members', changes.flat())
  await kafka.producer().sendBatch(
    'loans',
    [1, 2, 3, 4, 5].map((id) => ({ value: `{"member":${id}}` })),
  )
  const rows = await rowsOf('select m.name from loans l left join table members m on l.member = m.id')
  expect(rows.map(({ name }) => name)).toEqual([null, null, 'new id', 'stays', 'no key'])
})

it('reads the existing records of joined topics first, also in `create stream`', async () => {
  await kafka.producer().send('visits', { value: '{"guest":1}', timestamp: 1000 })
  await kafka.producer().send('guests', { key: 'a', value: '{"id":1,"name":"Ann"}', timestamp: 2000 })
  const [visit] = await created('met', 'select g.name from visits v left join table guests g on v.guest = g.id')
  expect(String(visit!.value)).toBe('{"name":"Ann"}')
}, 60_000)

it('does not take a short record with a schema for a long while the registry fails', async () => {
  const failing = new RegistryClient('http://127.0.0.1:1')
  vi.spyOn(failing, 'schema').mockRejectedValue(new SchemaError('REGISTRY_FAILED', 'the registry refuses', 500, true))
  await expect(
    new RecordReader(new RecordDecoder(failing, { monotonic: () => 0 }), null, { masks: null }).value(
      't',
      Buffer.from('0000000001046162', 'hex'),
      {},
    ),
  ).rejects.toThrow('refuses')
})
