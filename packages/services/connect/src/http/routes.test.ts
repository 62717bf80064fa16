import { expect, it, vi } from 'vitest'
import { startConnect, WAIT } from '../connect.test-support.ts'
import { sinkConnector } from '../connector.ts'

const idle = sinkConnector({ class: 'Idle', version: '1', config: {}, open: () => ({ write: () => {} }) })
const SINK = { 'connector.class': 'Idle', topics: 'in' }

it('a dead letter names its log, and the converter or the transformation that has failed', async () => {
  const { ask, kafka } = await startConnect({}, [idle])
  await kafka.producer().sendBatch('in', [{ value: 'no JSON' }, { value: '7' }])
  await ask('PUT', '/connectors/out/config', {
    ...SINK,
    'value.converter': 'JsonConverter',
    'value.converter.schemas.enable': 'false',
    transforms: 'flat',
    'transforms.flat.type': 'Flatten$Value',
    'errors.tolerance': 'all',
    'errors.deadletterqueue.topic.name': 'dead',
    'errors.deadletterqueue.context.headers.enable': 'true',
  })
  const logs = new Set<string>()
  const classes: string[] = []
  const consumer = kafka.consumer({ topics: ['dead'], autoOffsetReset: 'earliest' })
  await consumer.run({
    eachRecord: ({ headers }) => {
      logs.add(['cluster.id', 'topic.id'].map((name) => String(headers[`__connect.errors.${name}`])).join())
      if (classes.push(String(headers['__connect.errors.class.name'])) === 2) consumer.stop()
    },
  })
  const { metadata } = kafka.engine
  expect([...logs]).toEqual([`${metadata.clusterId},${metadata.topic('in')!.id}`])
  expect(classes).toEqual([
    'org.apache.kafka.connect.json.JsonConverter',
    'org.apache.kafka.connect.transforms.Flatten$Value',
  ])
})

it('a restart response marks only the affected instances as restarting', async () => {
  const { ask, kafka } = await startConnect({}, [idle])
  await kafka.producer().send('in', { value: 'no JSON' })
  await ask('PUT', '/connectors/out/config', SINK)
  for (const [query, connector, task] of [
    ['onlyFailed=true', 'RUNNING', 'FAILED'],
    ['onlyFailed=true&includeTasks=true', 'RUNNING', 'RESTARTING'],
    ['includeTasks=true', 'RESTARTING', 'RESTARTING'],
  ]) {
    await vi.waitFor(async () => {
      const wanted = { connector: { state: connector }, tasks: [{ state: task }] }
      expect(await ask('POST', `/connectors/out/restart?${query}`)).toMatchObject([202, wanted])
    }, WAIT)
  }
})

it('lists header converters, the groups of settings and the loggers, and changes their levels', async () => {
  const { ask, worker } = await startConnect()
  const [, plugins] = await ask('GET', '/connector-plugins?connectorsOnly=false')
  const header = { class: 'org.apache.kafka.connect.storage.SimpleHeaderConverter', type: 'header_converter' }
  expect(plugins).toContainEqual(expect.objectContaining(header))
  expect((await ask('PUT', '/connector-plugins/FileStreamSource/config/validate', {}))[1]).toMatchObject({
    groups: [
      'Common',
      'Transforms',
      'Predicates',
      'Error Handling',
      'Topic Creation',
      'Exactly Once Support',
      'offsets.topic',
    ],
  })
  expect(await ask('GET', '/admin/loggers')).toEqual([200, { root: { level: 'INFO', last_modified: null } }])
  expect(await ask('PUT', '/admin/loggers/kafka', { level: 'debug' })).toEqual([200, ['kafka']])
  expect((await ask('PUT', '/admin/loggers/kafka', { level: 'loud' }))[0]).toBe(404)
  expect((await ask('GET', '/admin/loggers/other'))[0]).toBe(404)
  expect(await ask('PUT', '/admin/loggers/root?scope=cluster', { level: 'ERROR' })).toEqual([204, null])
  // The request of another worker.
  await worker().configs.write({ type: 'log-level', logger: 'kafka', level: 'WARN' })
  expect((await ask('GET', '/admin/loggers'))[1]).toMatchObject({ root: { level: 'ERROR' }, kafka: { level: 'WARN' } })
})
