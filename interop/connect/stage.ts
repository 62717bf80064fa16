// What the checks of connectors share: a broker, a worker, and their settings.
import type { Kafka } from '@ottla/client'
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
