import { MASKED, Masks, RecordDecoder, RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { RecordReader } from './records.ts'

it('hides damaged records of a tagged schema, even in a topic without tags', async () => {
  await using server = await startKafka({ registry: true })
  const registry = new RegistryClient(server.registryUrl)
  const fields = [{ name: 'pin', type: 'string', 'confluent:tags': ['PII'] }]
  await registry.register('cards-value', 'AVRO', JSON.stringify({ type: 'record', name: 'Card', fields }), true)
  const decoder = new RecordDecoder(registry, { monotonic: () => 0 })
  const reader = new RecordReader(decoder, null, { masks: new Masks(registry, () => 0) })
  const read = (hex: string) => reader.value('untagged', Buffer.from(hex, 'hex'), {})
  expect(await read('0000000001043132')).toEqual({ pin: MASKED })
  // These eight bytes could also be a long.
  expect(await read('0000000001083132')).toBe(MASKED)
  await expect(read('000000000108313233')).rejects.toThrow('the details require --unmask')
})
