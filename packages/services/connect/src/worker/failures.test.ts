import { Kafka } from '@ottla/client'
import { serviceContext } from '@ottla/service-kit'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { type Connector, sinkConnector, sourceConnector } from '../connector.ts'
import { datagenSource } from '../connectors/generated.ts'
import { Plugins } from './plugins.ts'
import { Worker } from './worker.ts'

/** Runs one connector, and returns the first line of the trace that its task has in this state. */
async function failureOf(
  connector: Connector,
  settings: Readonly<Record<string, string>>,
  state = 'FAILED',
): Promise<string> {
  const broker = await startKafka({ topics: ['t'] })
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  const props = {
    'offset.flush.interval.ms': '50',
    'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
  }
  const worker = await Worker.start({
    ...serviceContext(kafka),
    props,
    plugins: new Plugins([connector]),
    address: 'here:8083',
  })
  onTestFinished(async () => {
    await worker.close()
    await kafka.close()
    await broker.stop()
  })
  const log = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => log.mockRestore())
  await kafka.producer().send('t', { value: 'one' })
  const config = { name: 'c', 'connector.class': connector.class, ...settings }
  await worker.configs.write({ type: 'connector', connector: 'c', config })
  return await vi.waitFor(
    () => {
      const status = worker.host.statuses.get('c', 0)
      expect(status?.state).toBe(state)
      return status!.trace!.split('\n')[0]!
    },
    { timeout: 30_000 },
  )
}

it('a sink that cannot store its records fails, even if no new records come', async () => {
  const sink = sinkConnector({
    class: 'Broken',
    version: '1',
    config: {},
    open: () => ({
      write: () => {},
      flush: () => {
        throw new Error('the database is away')
      },
    }),
  })
  expect(await failureOf(sink, { topics: 't' })).toBe('Error: the database is away')
})

it('commits source progress even without a record', async () => {
  const source = sourceConnector({
    class: 'Quiet',
    version: '1',
    config: {},
    async *read({ onStored }) {
      const stored = new Promise((resolve) => onStored((_source, offset) => resolve(offset['at'])))
      yield [{ source: {}, offset: { at: 7 } }]
      throw new Error(`stored ${String(await stored)}`)
    },
  })
  expect(await failureOf(source, {})).toBe('Error: stored 7')
})

it('a source fails if its last record cannot be stored, even if it has no further ones', async () => {
  const source = sourceConnector({
    class: 'Large',
    version: '1',
    config: {},
    async *read({ signal }) {
      yield { topic: 't', value: 'x'.repeat(3 << 20), source: {}, offset: { at: 1 } }
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
    },
  })
  expect(await failureOf(source, {})).toMatch(/MESSAGE_TOO_LARGE/)
})

it('waits for an unavailable schema registry and reports it, even if errors are tolerated', async () => {
  const settings = {
    'kafka.topic': 't',
    quickstart: 'users',
    'errors.tolerance': 'all',
    'value.converter': 'io.confluent.connect.avro.AvroConverter',
    'value.converter.schema.registry.url': 'http://127.0.0.1:2',
  }
  expect(await failureOf(datagenSource, settings, 'RUNNING')).toMatch(/^retries: the request to the schema registry/)
})
