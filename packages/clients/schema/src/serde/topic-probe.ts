/**
 * A record names a schema id but no registry, so in a single record a forged id and a wrong registry look the same.
 * The rest of the topic tells them apart: the right registry decodes its valid records.
 */
import type { RegistryConnection } from '@ottla/base'
import { whenReady } from '../contract/pending.ts'
import { enabledRules } from '../contract/rule-set.ts'
import { machineClock } from '../encryption/environment.ts'
import { KeyCache } from '../encryption/key-cache.ts'
import { findMismatch, toFramedValue } from './decode.ts'
import { detectSchema, headerName, type SchemaName, type SchemaPayload, schemaKey } from './frame.ts'
import type { KnownSchema } from './registry-client.ts'

export interface ProbeTarget {
  readonly topic: string
  readonly part: 'key' | 'value'
  /** @internal Default: that of the registry connection. */
  readonly sampleTopic?: RegistryConnection['sampleTopic']
}

const FAILURE_TTL_MS = 5000

export class TopicProbe {
  readonly #connection: RegistryConnection
  readonly #lookup: (name: SchemaName) => Promise<KnownSchema>
  readonly #results: KeyCache<boolean>

  constructor(connection: RegistryConnection, lookup: (name: SchemaName) => Promise<KnownSchema>) {
    this.#connection = connection
    this.#lookup = lookup
    this.#results = new KeyCache(connection.clock ?? machineClock)
  }

  /** True if a sampled record matches the schema that it names. False if the topic cannot be read. */
  async hasValidRecord(target: ProbeTarget): Promise<boolean> {
    const load = (): Promise<boolean> => this.#search(target).catch(() => false)
    const ttlMs = (isFound: boolean): number => (isFound ? Infinity : FAILURE_TTL_MS)
    return await whenReady(() => this.#results.get(`${target.topic}-${target.part}`, load, ttlMs))
  }

  async #search({ topic, part, sampleTopic = this.#connection.sampleTopic }: ProbeTarget): Promise<boolean> {
    if (sampleTopic === undefined) return false
    const unavailable = new Set<string>()
    for await (const { [part]: bytes, headers } of sampleTopic(topic)) {
      const payload = bytes && detectSchema(bytes, headers[headerName(part)])
      if (payload === null || unavailable.has(schemaKey(payload.frame.schema))) continue
      const known = await this.#lookup(payload.frame.schema).catch(() => null)
      if (known === null) unavailable.add(schemaKey(payload.frame.schema))
      else if (matches(payload, known)) return true
    }
    return false
  }
}

function matches(payload: SchemaPayload, known: KnownSchema): boolean {
  try {
    // An encrypted payload cannot be checked without its key.
    return (
      enabledRules(known.ruleSet, 'encodingRules').length > 0 || findMismatch(toFramedValue(payload, known)) === null
    )
  } catch {
    return false
  }
}
