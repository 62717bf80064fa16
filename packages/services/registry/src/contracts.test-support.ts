import { Kafka, type Serde } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { afterAll } from 'vitest'
import { type Served, serveRegistry } from './served.test-support.ts'

export const SECRET = 'ada@secret.example'
export const KMS = { LOCAL_SECRET: 'for tests' } as const

export function encryption(more: object = {}, params: object = {}): Record<string, unknown> {
  const key = { 'encrypt.kek.name': 'main', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'id' }
  return {
    name: 'hide',
    kind: 'TRANSFORM',
    mode: 'WRITEREAD',
    type: 'ENCRYPT',
    tags: ['PII'],
    params: { ...key, ...params },
    ...more,
  }
}

export function condition(expr: string, more: object = {}): Record<string, unknown> {
  return { name: 'check', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr, ...more }
}

export interface Bench {
  readonly broker: Awaited<ReturnType<typeof startKafka>>
  readonly served: Served
  readonly client: RegistryClient
  /** A client with its own caches. */
  readonly connect: (kms?: Record<string, string>, dlqTopics?: string[]) => Kafka
  /** Moves the clock by which the keys of a client expire. */
  readonly skip: (kafka: Kafka, ms: number) => void
  /** Registers the schema of a serde for the values of a topic. */
  readonly declare: (
    topic: string,
    serde: { readonly definition: { readonly schemaType: string; readonly text: string } },
    more: object,
  ) => Promise<void>
  readonly write: <T>(kafka: Kafka, topic: string, serde: Pick<Serde<T>, 'serialize'>, value: T) => Promise<Buffer>
  readonly read: <T>(kafka: Kafka, topic: string, serde: Pick<Serde<T>, 'deserialize'>, bytes: Buffer) => Promise<T>
}

/** A broker and a registry, until the end of the file. */
export async function startBench(): Promise<Bench> {
  const broker = await startKafka()
  const served = await serveRegistry(broker.brokers)
  const clients: Kafka[] = []
  const skipped = new Map<Kafka, number>()
  afterAll(async () => {
    await Promise.all(clients.map((one) => one.close()))
    await served.close()
    await broker.stop()
  })
  const client = new RegistryClient(served.url)
  const contextOf = ({ engine }: Kafka, topic: string): Parameters<Serde<unknown>['serialize']>[1] => ({
    topic,
    part: 'value',
    registry: engine.options.registry,
  })
  return {
    broker,
    served,
    client,
    connect(kms = KMS, dlqTopics = []) {
      const kafka = new Kafka({
        brokers: broker.brokers,
        logger: 'error',
        registry: { url: served.url, kms, dlqTopics },
      })
      const ahead = (): number => skipped.get(kafka) ?? 0
      const clock = { now: () => Date.now() + ahead(), monotonic: () => performance.now() + ahead() }
      Object.assign(kafka.engine.options.registry!, { clock })
      clients.push(kafka)
      return kafka
    },
    skip: (kafka, ms) => void skipped.set(kafka, ms),
    async declare(topic, { definition: { schemaType, text } }, more) {
      await client.call('POST', `/subjects/${topic}-value/versions`, { schemaType, schema: text, ...more })
    },
    write: async (kafka, topic, serde, value) => Buffer.from(await serde.serialize(value, contextOf(kafka, topic))),
    read: async (kafka, topic, serde, bytes) => await serde.deserialize(bytes, contextOf(kafka, topic)),
  }
}
