// What the checks of connectors share: a broker, a worker, and their settings.
import type { Kafka } from '@ottla/client'
import { until } from '../harness/process.ts'
import { type ConnectWorker } from './workers.ts'

export const LIMIT_MS = 120_000

export interface Stage {
  readonly kafka: Kafka
  readonly worker: ConnectWorker
}

/** Values are JSON without a schema. */
export const PLAIN_JSON = {
  'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
  'value.converter.schemas.enable': 'false',
}

export async function create(worker: ConnectWorker, name: string, config: Record<string, string>): Promise<void> {
  const [status, body] = await worker.ask('PUT', `/connectors/${name}/config`, config)
  if (status !== 201) throw new Error(`${name} was not created: ${JSON.stringify(body)}`)
}

/** Waits until the response for `/connectors/PATH` contains `text`. */
export async function untilShown(worker: ConnectWorker, path: string, text: string): Promise<void> {
  const isShown = async (): Promise<true | undefined> =>
    JSON.stringify(await worker.ask('GET', `/connectors/${path}`)).includes(text) || undefined
  await until(`${path} shows ${text}`, LIMIT_MS, isShown, worker.output)
}

/** Stops a connector, does the work, and resumes it. */
export async function whileStopped(worker: ConnectWorker, name: string, work: () => Promise<unknown>): Promise<void> {
  await worker.ask('PUT', `/connectors/${name}/stop`)
  await untilShown(worker, `${name}/status`, '"tasks":[]')
  await work()
  await worker.ask('PUT', `/connectors/${name}/resume`)
}

/**
 * Reads a topic until `isDone` returns true for the values, or until the time is over. A connector may write a record
 * twice, so equal values count once.
 */
export async function valuesOf(
  kafka: Kafka,
  topic: string,
  isDone: (values: ReadonlySet<string>) => boolean,
): Promise<readonly string[]> {
  const values = new Set<string>()
  const consumer = kafka.consumer({ groupId: `reads-${topic}`, topics: [topic], autoOffsetReset: 'earliest' })
  const limit = setTimeout(() => consumer.stop(), LIMIT_MS)
  await consumer.run({
    eachRecord: ({ value }) => {
      values.add(String(value))
      if (isDone(values)) consumer.stop()
    },
  })
  clearTimeout(limit)
  await consumer.close()
  return [...values]
}
