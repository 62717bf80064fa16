// The frame of the examples: it starts an application and its page, and sends records until ctrl-c.
import { parseArgs } from 'node:util'
import { Kafka, type Producer, partial } from 'ottla/client'
import { KafkaStreams, type Topology } from 'ottla/streams'
import { type Page, showPage } from './page.ts'

export interface Example {
  readonly applicationId: string
  readonly topology: Topology
  /** The topic that `send` writes to. */
  readonly input: string
  readonly page: Page
  /** The time between two records of the demonstration. */
  readonly everyMs: number
  readonly send: (producer: Producer) => Promise<unknown>
}

/** Resolves after ctrl-c. Rejects if the application fails. */
export async function runExample({ applicationId, topology, input, page, everyMs, send }: Example): Promise<void> {
  const { values: options } = parseArgs({
    options: {
      brokers: { type: 'string', default: '127.0.0.1:9092' },
      gateway: { type: 'string', default: 'http://127.0.0.1:8082' },
      port: { type: 'string', default: '3000' },
    },
  })
  const kafka = new Kafka({ brokers: options.brokers.split(',') })
  // The topics may exist from the last run.
  const results = { name: page.topic, partitions: 3, configs: { 'cleanup.policy': 'compact' } }
  await partial(kafka.admin().topics.create([{ name: input, partitions: 3 }, results]))

  const streams = new KafkaStreams(topology, { kafka, applicationId })
  const running = streams.run()
  const server = await showPage(page, options.gateway, Number(options.port))
  const producer = kafka.producer()
  const timer = setInterval(() => {
    send(producer).catch((error: Error) => console.error(error.message))
  }, everyMs)

  process.once('SIGINT', () => {
    clearInterval(timer)
    server.close().closeAllConnections()
    streams.close().catch((error: Error) => console.error(error.message))
  })
  await running
  await kafka.close()
}
