import type { KeySummary } from '@ottla/backup'
import { Kafka, string, topic } from '@ottla/client'
import { startRegistry } from '@ottla/host/services'
import { Mirrors } from '@ottla/platform'
import { RegistryClient } from '@ottla/schema'
import { avro } from '@ottla/schema/serdes'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { removeScratch, scratchDir } from '../child.test-support.ts'
import { output, run } from '../commands.test-support.ts'

const DEKS = '_dek_registry_keys'
const KEK = { 'encrypt.kek.name': 'main', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'id' }
const fields = [
  { name: 'id', type: 'string' },
  { name: 'card', type: ['null', 'string'], 'confluent:tags': ['PII'] },
]
const schema = JSON.stringify({ type: 'record', name: 'Payment', fields })
const payments = topic('payments', { key: string(), value: avro(schema) })

afterAll(removeScratch)

async function startCluster(): Promise<string> {
  const cluster = await startKafka()
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  return cluster.bootstrapServers
}

/** Starts a new registry and client each time, so that no key comes from a cache. */
async function withRegistry<T>(broker: string, work: (kafka: Kafka, url: string) => Promise<T>): Promise<T> {
  const options = { brokers: [broker], logger: 'error' } as const
  const registry = await startRegistry({ host: '127.0.0.1', port: 0, connect: async () => new Kafka(options) })
  try {
    await registry.open()
    await using kafka = new Kafka({ ...options, registry: { url: registry.url, kms: { LOCAL_SECRET: 'for tests' } } })
    return await work(kafka, registry.url)
  } finally {
    await registry.close()
  }
}

function pay(broker: string, type: 'ENCRYPT' | 'ENCRYPT_PERSON', ...ids: string[]): Promise<void> {
  const params = type === 'ENCRYPT' ? KEK : { ...KEK, 'encrypt.person.field': 'id' }
  const ruleSet = { domainRules: [{ name: 'hide', type, tags: ['PII'], params }] }
  return withRegistry(broker, async (kafka, url) => {
    await new RegistryClient(url).call('POST', '/subjects/payments-value/versions', { schema, ruleSet })
    for (const id of ids) await kafka.producer().send(payments, { key: 'p', value: { id, card: `${id}'s card` } })
  })
}

async function restoredCards(backup: string, count: number, ...args: string[]): Promise<unknown[]> {
  const broker = await startCluster()
  await output('backup', 'restore', backup, '-b', broker, ...args)
  return await withRegistry(broker, async (kafka) => {
    const cards: unknown[] = []
    for await (const { value } of kafka.consumer({ topics: [payments], autoOffsetReset: 'earliest' })) {
      if (cards.push((value as { card: unknown }).card) === count) break
    }
    return cards
  })
}

const listKeys = async (...args: string[]): Promise<KeySummary[]> =>
  JSON.parse(await output('backup', 'keys', ...args, '-o', 'json')) as KeySummary[]

it('old records stay decryptable after the key topic is recreated, until their key is erased', async () => {
  const [broker, backup] = [await startCluster(), scratchDir()]
  await pay(broker, 'ENCRYPT', 'ada')
  await output('backup', 'create', backup, '-b', broker)
  await output('topic', 'delete', DEKS, '--yes', '-b', broker)
  await pay(broker, 'ENCRYPT', 'ben')
  await output('backup', 'create', backup, '-b', broker)

  const [first] = JSON.parse(await output('backup', 'list', backup, '-o', 'json')) as [{ atMs: number }]
  expect(await restoredCards(backup, 1, '--at', new Date(first.atMs).toISOString())).toEqual(["ada's card"])
  expect(await restoredCards(backup, 1, '--key-generation', '1')).toEqual(["ada's card"])
  await expect(restoredCards(backup, 1)).rejects.toThrow('was not encrypted with a key')
  expect((await run('backup', 'verify', backup)).err).toContain(`has lost 1 encryption key of ${DEKS}`)

  const [lost, ...current] = await listKeys(backup)
  expect(lost).toMatchObject({ state: 'lost', generation: 1, name: { subject: 'payments-value' } })
  expect(await run('backup', 'erase-key', backup, lost!.fingerprint)).toMatchObject({ code: 2 })
  await output('backup', 'erase-key', backup, lost!.fingerprint, '--yes')
  expect(await listKeys(backup)).toEqual(current)
})

it('an erasure from a restored cluster removes only that person from the backup of production', async () => {
  const [production, spare, backup] = [await startCluster(), await startCluster(), scratchDir()]
  await pay(production, 'ENCRYPT_PERSON', 'ada')
  await output('backup', 'create', backup, '-b', production)
  await output('backup', 'restore', backup, '-b', spare)
  await pay(spare, 'ENCRYPT_PERSON', 'test-1', 'test-2')
  await pay(production, 'ENCRYPT_PERSON', 'ben')
  await output('backup', 'create', backup, '-b', production)
  await withRegistry(spare, (_, url) => output('erase', 'ada', '--yes', '--backup', backup, '-b', spare, '-r', url))

  expect(await restoredCards(backup, 2)).toEqual([null, "ben's card"])
  await output('backup', 'create', backup, '-b', production)
  expect(await listKeys(backup, '--person', 'ada')).toEqual([])
  expect(await listKeys(backup, '--person', 'ben')).toHaveLength(1)
})

it('a restore after the loss of both key topics accepts writes for earlier persons', async () => {
  const [production, spare, backup] = [await startCluster(), await startCluster(), scratchDir()]
  await pay(production, 'ENCRYPT_PERSON', 'ada')
  await output('backup', 'create', backup, '-b', production)
  for (const name of [DEKS, '_ottla_person_keys']) await output('topic', 'delete', name, '--yes', '-b', production)
  await pay(production, 'ENCRYPT_PERSON', 'ben')
  await output('backup', 'create', backup, '-b', production)

  const { err } = await run('backup', 'restore', backup, '-b', spare)
  await pay(spare, 'ENCRYPT_PERSON', 'ada', 'ben')
  expect(err).toMatch(/omits 2 encryption keys.*--key-generation 1/)
  expect(await restoredCards(backup, 1, '--key-generation', '1')).toEqual(["ada's card"])
})

it('an erasure warns about an unknown person, and does not ban a person who returns', async () => {
  const [broker, backup] = [await startCluster(), scratchDir()]
  const erase = (id: string) =>
    withRegistry(broker, (_, url) => run('erase', id, '--yes', '--backup', backup, '-b', broker, '-r', url))
  await pay(broker, 'ENCRYPT_PERSON', 'ada')
  await output('backup', 'create', backup, '-b', broker)
  expect((await erase('Ada')).err).toContain('has no key of this person')
  expect((await erase('ada')).err).not.toContain('Warning')
  await pay(broker, 'ENCRYPT_PERSON', 'ada')
  await output('backup', 'create', backup, '-b', broker)
  expect(await restoredCards(backup, 2)).toEqual([null, "ada's card"])
})

it('mirror reverse does not discard keys that only the old source has', async () => {
  await using source = await startKafka()
  await using target = await startKafka()
  await using kafka = new Kafka({ brokers: source.brokers, logger: 'error' })
  const at = ['-b', target.bootstrapServers]
  await kafka.producer().send(DEKS, { key: 'a', value: 'copied' })
  await output('mirror', 'create', 'dr', '--from', source.bootstrapServers, '--topics', '.*', ...at)
  await target.waitForRecords(DEKS, { timeout: '1m' })
  await output('mirror', 'failover', 'dr', '--yes', ...at)
  await kafka.producer().send(DEKS, { key: 'b', value: 'not copied' })
  expect((await run('mirror', 'reverse', 'dr', '--yes', ...at)).err).toContain('Add --save')
  expect(await new Mirrors(kafka).list()).toEqual([])
})
