// Three clients that execute the rules of data contracts. Each call begins without cached keys.

import { createRequire } from 'node:module'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { connectRegistry } from '@ottla/http-client'
import type { SchemaSerde } from '@ottla/schema/serdes'
import { cacheDir, interopDir, pythonRuleModules } from '../harness/cache.ts'
import { startChild } from '../harness/process.ts'

export type Format = 'Avro' | 'Json' | 'Protobuf'

export interface Place {
  readonly format: Format
  readonly topic: string
  /** Ottla's serde for the latest version. */
  readonly serde: SchemaSerde<unknown>
  /** So far ahead is the clock by which keys expire. */
  readonly aheadMs: number
}

export interface ContractClient {
  readonly name: string
  readonly write: (place: Place, value: object) => Promise<Buffer>
  readonly read: (place: Place, bytes: Buffer) => Promise<unknown>
}

export function ottlaClient(url: string): ContractClient {
  const contextOf = ({ topic, aheadMs }: Place): Parameters<Place['serde']['serialize']>[1] => {
    const clock = { now: () => Date.now() + aheadMs, monotonic: () => performance.now() }
    return { topic, part: 'value', registry: { ...connectRegistry({ url }), clock } }
  }
  return {
    name: 'Ottla',
    write: async (place, value) => await place.serde.serialize(value, contextOf(place)),
    read: async (place, bytes) => await place.serde.deserialize(bytes, contextOf(place)),
  }
}

export function pythonClient(url: string): ContractClient {
  const child = startChild('python3', [join(interopDir, 'registry', 'contracts.py'), url, pythonRuleModules])
  const lines = createInterface(child.process.stdout)[Symbol.asyncIterator]()
  const ask = async ({ format, topic, aheadMs }: Place, more: object): Promise<{ hex: string; value: unknown }> => {
    child.process.stdin.write(`${JSON.stringify({ format, topic, aheadMs, ...more })}\n`)
    const line = await lines.next()
    if (line.done === true) throw new Error(`Python has ended: ${child.output()}`)
    const result = JSON.parse(line.value) as { hex: string; value: unknown; error?: string }
    if (result.error !== undefined) throw new Error(`Python: ${result.error}`)
    return result
  }
  return {
    name: 'Python',
    write: async (place, value) => Buffer.from((await ask(place, { value })).hex, 'hex'),
    read: async (place, bytes) => (await ask(place, { hex: bytes.toString('hex') })).value,
  }
}

/** The package is not installed with the project, so its types are missing. */
type Make<T> = new (client: object, part: 'VALUE', settings: object) => T
const PARTS = [
  'CelExecutor',
  'CelFieldExecutor',
  'JsonataExecutor',
  'AwsKmsDriver',
  'HcVaultDriver',
  'LocalKmsDriver',
] as const
const EXECUTORS = ['EncryptionExecutor', 'FieldEncryptionExecutor'] as const
type Confluent = Record<`${Format}Serializer`, Make<{ serialize(topic: string, value: object): Promise<Buffer> }>> &
  Record<`${Format}Deserializer`, Make<{ deserialize(topic: string, bytes: Buffer): Promise<object> }>> &
  Record<(typeof PARTS)[number], { register(): void }> &
  Record<(typeof EXECUTORS)[number], { registerWithClock(clock: object): void }> & {
    readonly SchemaRegistryClient: new (settings: object) => object
  }

/** It cannot write Protobuf, because that needs generated code. */
export function nodeClient(url: string): ContractClient {
  const confluent = createRequire(join(cacheDir, 'npm-schemas', 'index.js'))(
    '@confluentinc/schemaregistry',
  ) as Confluent
  for (const part of PARTS) confluent[part].register()
  const make = <T>(Class: Make<T>, { aheadMs }: Place): T => {
    for (const one of EXECUTORS) confluent[one].registerWithClock({ now: () => Date.now() + aheadMs })
    return new Class(new confluent.SchemaRegistryClient({ baseURLs: [url] }), 'VALUE', { useLatestVersion: true })
  }
  return {
    name: 'Node',
    // It changes the value that it gets.
    write: (place, value) => make(confluent[`${place.format}Serializer`], place).serialize(place.topic, { ...value }),
    async read(place, bytes) {
      const value = await make(confluent[`${place.format}Deserializer`], place).deserialize(place.topic, bytes)
      return Object.fromEntries(Object.entries(value).filter(([name]) => name !== '$typeName'))
    },
  }
}
