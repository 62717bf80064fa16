import { Kafka } from '@ottla/client'
import { openTableDescriptors } from '@ottla/platform'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { detectFormat } from './topic-format.ts'

test("a topic that only shares a capture's prefix is not one of its tables", async () => {
  await using broker = await startKafka({ registry: true, topics: ['shop.clicks', 'shop.public.later'] })
  await using kafka = new Kafka({ brokers: broker.brokers })
  await openTableDescriptors(kafka).write('shop.public.orders', {
    connector: 'changes',
    table: 'public.orders',
    topicId: '',
    startOffsets: [],
    generation: '',
    request: '',
    rowsRead: null,
  })
  await kafka.producer().send('shop.clicks', { key: 'ada', value: '{"page":"/"}' })
  const sources = {
    kafka,
    registryUrl: broker.registryUrl,
    connectors: [{ name: 'changes', 'connector.class': 'PostgresConnector', 'topic.prefix': 'shop' }],
    queryResults: new Map(),
    overrides: {},
    layout: {},
    omitFields: false,
  }
  expect(await detectFormat('shop.clicks', sources)).toMatchObject({ kind: 'records' })
  expect(await detectFormat('shop.public.later', sources)).toMatchObject({ kind: 'table' })
})

test("without READ on the descriptors, a capture's own settings say which topics are its tables", async () => {
  const topics = ['shop.clicks', 'shop.web.clicks', 'shop.public.orders', 'shop.public.gift_cards']
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
  await using broker = await startKafka({ registry: true, topics, config })
  await using kafka = new Kafka({ brokers: broker.brokers })
  await kafka.admin().acls.create({ resource: 'topic', name: '_ottla_tables', principal: 'User:w', operation: 'all' })
  for (const topic of topics) await kafka.producer().send(topic, { key: 'ada', value: '{"page":"/"}' })
  const kindOf = async (topic: string, settings: object): Promise<string> => {
    const connectors = [
      { name: 'changes', 'connector.class': 'PostgresConnector', 'topic.prefix': 'shop', ...settings },
    ]
    const sources = { kafka, registryUrl: broker.registryUrl, connectors, queryResults: new Map(), omitFields: false }
    return (await detectFormat(topic, {
      ...sources,
      overrides: {},
      layout: { keyFormat: 'string', valueFormat: 'json' },
    }))!.kind
  }
  const tables = (settings: object) =>
    Promise.all(topics.map(async (topic) => (await kindOf(topic, settings)) === 'table'))
  const listed = { 'ottla.table.mode': 'true', 'table.include.list': String.raw`public\.orders,public\.gift\$cards` }
  expect(await tables(listed)).toEqual([false, false, true, true])
  expect(await tables({ 'table.include.list': 'public.o.*' })).toEqual([false, false, true, false])
  expect(await tables({ 'table.exclude.list': 'web.*' })).toEqual([false, false, true, true])
  expect(await kindOf('shop.clicks', { 'transforms.all.type': 'io.debezium.transforms.ByLogicalTableRouter' })).toBe(
    'table',
  )
  await expect(kindOf('shop.web.clicks', { 'ottla.table.mode': 'true' })).rejects.toThrow('READ on topic _ottla_tables')
})
