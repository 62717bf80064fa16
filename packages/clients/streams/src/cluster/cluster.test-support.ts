import { json, Kafka, string, type Topic, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { onTestFinished } from 'vitest'
import { KafkaStreams, type KafkaStreamsOptions, StreamsBuilder } from '../index.ts'

export const orders: Topic<string, number> = topic('orders', { key: string(), value: json<number>() })
export const prices: Topic<string, number> = topic('prices', { key: string(), value: json<number>() })
export const WAIT = { timeout: 30_000 } as const

export function range(length: number): number[] {
  return Array.from({ length }, (_, n) => n)
}

interface Started {
  readonly streams: KafkaStreams
  /** The error of `run`, or undefined once it has resolved. */
  readonly error: Promise<unknown>
  readonly caughtUp: () => Promise<void>
}

interface Scene {
  readonly kafka: Kafka
  readonly brokers: readonly string[]
  readonly producer: ReturnType<Kafka['producer']>
  readonly builder: StreamsBuilder
  /** Runs the topology of `builder` as the application `app`. */
  readonly start: (options?: Partial<KafkaStreamsOptions>) => Started
}

/** Starts a broker with the topics `orders` and `prices`. */
export async function setUp(partitions = 3, config: Record<string, string> = {}): Promise<Scene> {
  const server = await startKafka({ topics: [orders, prices].map(({ name }) => ({ name, partitions })), config })
  const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  onTestFinished(() => kafka.close().then(() => server.stop()))
  const builder = new StreamsBuilder()
  const start: Scene['start'] = (options = {}) => {
    const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'app', ...options })
    const error = streams.run().catch((error: unknown) => error)
    return { streams, error, caughtUp: () => streams.caughtUp(AbortSignal.timeout(WAIT.timeout), 'records') }
  }
  return { kafka, brokers: server.brokers, producer: kafka.producer(), builder, start }
}
