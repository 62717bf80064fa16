/** Helpers shared by the Kafka-compatible tools. */
import { type Kafka, KafkaError, type KafkaOptions } from '@ottla/client'
import { withKafka } from '../client/cluster.ts'
import type { OptionNames, ToolOptions } from './options.ts'

export interface Tool extends OptionNames {
  readonly description: string
  readonly run: (options: ToolOptions) => Promise<void>
}

/** Options that all tools have. `command-config` had other names before Kafka 4.2. */
export const CONNECTION_OPTIONS = ['bootstrap-server', 'command-config', 'profile'] as const

/** Runs `work` with a client for `--bootstrap-server`. */
export async function withCluster(
  options: ToolOptions,
  work: (kafka: Kafka) => Promise<void>,
  properties: ReadonlyMap<string, string> = new Map(),
  overrides: Partial<KafkaOptions> = {},
): Promise<void> {
  const config = ['command-config', 'consumer.config', 'producer.config']
    .map((name) => options.value(name))
    .find(Boolean)
  const profile = options.value('profile')
  const brokers = profile === undefined ? options.required('bootstrap-server') : options.value('bootstrap-server')
  const cluster = {
    ...(brokers !== undefined && { brokers }),
    ...(profile !== undefined && { profile }),
    X: Array.from(properties, ([key, value]) => `${key}=${value}`),
    ...(config === undefined ? {} : { config }),
  }
  await withKafka(cluster, work, overrides)
}

/** Returns the message of the broker, without the explanations of Ottla's client. */
export function brokerMessage(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error)
  if (!(error instanceof KafkaError)) return text
  const brokerText = / failed: (.*?) \([A-Z_]+\)\./s.exec(text)?.[1]
  return brokerText === undefined ? text : `${brokerText}.`
}

/** Splits a whitespace-separated list. */
export function words(text: string): string[] {
  return text.trim().split(/\s+/)
}

export function printLine(text: string): void {
  process.stdout.write(`${text}\n`)
}

/** Aligns the columns as Java's `%-15s` does. The last column is not padded. */
export function alignColumns(cells: readonly (string | number)[], widths: readonly number[]): string {
  return cells.map((cell, at) => String(cell).padEnd(widths[at] ?? 0)).join(' ')
}
