/** Encodes and generates values for a schema. This can be slow, so it runs in the worker thread. */
import type { PendingWrite } from '@ottla/schema'
import { NO_REGISTRY_MESSAGE } from '../schemas/no-registry.ts'
import { REGISTRY_TIMEOUT_MS } from '../schemas/timeout.ts'
import { registryConnection, type ServiceAddress } from '../service-address.ts'

export interface ValuesJob {
  readonly topic: string
  readonly part: 'key' | 'value'
  readonly schemaId: number
  /** The Protobuf message. Default: that of `example`, or else the first of the schema. */
  readonly message?: string | undefined
  /** The start of the stored value that the user has edited. */
  readonly example?: Uint8Array | undefined
  /** The JSON of each value. null generates a sample. */
  readonly texts: readonly (string | null)[]
  /** True if the user will edit the sample. */
  readonly isExample: boolean
  readonly now: number
}

export interface ValuesResult {
  /** A prefix of the requested values. The rest needs another job. */
  readonly values: readonly Uint8Array[]
  /** The JSON of the last generated sample. */
  readonly text: string
  /** Why the next value failed. null if the job merely reached its limit. */
  readonly problem: string | null
}

/** A job ends early after this time or size, so that searches can use the thread too. */
const MAX_JOB_DURATION_MS = 200
const MAX_JOB_BYTES = 4 * 1024 * 1024

export async function schemaValues(job: ValuesJob, registry: ServiceAddress | null): Promise<ValuesResult> {
  if (registry === null) throw new Error(NO_REGISTRY_MESSAGE)
  const { topic, part, schemaId, message, example, texts, isExample, now } = job
  const library = await import('@ottla/schema')
  const { RegistryClient, bytesToSend, encodeJsonText, schemaForWriter, sampleGenerator } = library
  const client = new RegistryClient(registryConnection(registry, REGISTRY_TIMEOUT_MS))
  const known = await client.byId(schemaId)
  const stored = example === undefined ? null : library.namedSchema(Buffer.from(example), null)
  const messageName = library.isProtobuf(known.schema)
    ? (message ?? (await library.messageNameOf(client, stored)))
    : undefined
  const encode = (given: string): PendingWrite =>
    part === 'value'
      ? encodeJsonText(given, schemaId, known, messageName)
      : library.encodeReadableText(library.formatJsonKey(given, known), schemaId, known, messageName)
  const end = performance.now() + MAX_JOB_DURATION_MS
  const values: Uint8Array[] = []
  let text = ''
  let size = 0
  try {
    const generate = sampleGenerator(schemaId, known, messageName)
    await schemaForWriter(client, `${topic}-${part}`, schemaId)
    for (const given of texts) {
      const value =
        given === null
          ? generate({ random: Math.random, now, isComplete: isExample })
          : { text: '', unsent: encode(given) }
      // An example is not produced, and the user can still edit it to satisfy the rules.
      const bytes = isExample ? Buffer.alloc(0) : await bytesToSend(client, value.unsent, { topic, part })
      // A small Buffer is a view of a pool, which `postMessage` would copy in full.
      values.push(new Uint8Array(bytes))
      text = value.text
      size += bytes.length
      if (size > MAX_JOB_BYTES || performance.now() > end) break
    }
  } catch (error) {
    return { values, text, problem: (error as Error).message }
  }
  return { values, text, problem: null }
}
