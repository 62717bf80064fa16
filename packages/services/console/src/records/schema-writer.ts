/** Turns JSON into bytes with a schema of the registry. */
import { ApiError, type Call } from '../http/route.ts'
import type { SampleValue, TopicSchema } from '../record-types.ts'
import { NO_REGISTRY_MESSAGE } from '../schemas/no-registry.ts'
import { REGISTRY_TIMEOUT_MS } from '../schemas/timeout.ts'
import { registryConnection, type ServiceAddress } from '../service-address.ts'
import type { ValuesJob } from './schema-values.ts'

/** The newest key or value schema of a topic. The registry may be missing, because most topics have no schema. */
export async function newestSchema(
  registry: ServiceAddress | null,
  topic: string,
  part: 'key' | 'value' = 'value',
): Promise<TopicSchema> {
  if (registry === null) return { id: null, text: '', problem: NO_REGISTRY_MESSAGE, isUnknown: false }
  const { RegistryClient } = await import('@ottla/schema')
  const path = `/subjects/${encodeURIComponent(`${topic}-${part}`)}/versions/latest`
  try {
    const { id, schema } = await new RegistryClient(registryConnection(registry, REGISTRY_TIMEOUT_MS)).request(
      'version',
      'GET',
      path,
    )
    return { id, text: schema, problem: null, isUnknown: false }
  } catch (error) {
    const { status, message } = error as Error & { readonly status?: number | null }
    return {
      id: null,
      text: '',
      problem: status === 404 ? `subject ${topic}-${part} does not exist in the schema registry` : message,
      isUnknown: status !== 404,
    }
  }
}

/**
 * The console shows records as they are stored, so a copy already contains the result of its schema's transforms, such
 * as a ciphertext. Encoding the copy would apply them a second time.
 */
export async function refuseTransformedCopy({ registry }: Call, schemaId: number): Promise<void> {
  const { ruleSet } = await fetchSchema(registry, schemaId)
  const { enabledRules } = await import('@ottla/schema')
  const transform = enabledRules(ruleSet, 'domainRules').find(
    ({ kind, mode }) => kind !== 'CONDITION' && mode !== 'READ',
  )
  if (transform === undefined) return
  throw new ApiError(
    400,
    'TRANSFORMED_COPY',
    `The rule "${String(transform['name'])}" of schema ${schemaId} has transformed this record, and would transform an edited copy again. ` +
      'Resend it unchanged, or write a new record with the original values',
  )
}

export async function fetchSchemaType({ registry }: Call, schemaId: number): Promise<string> {
  return (await fetchSchema(registry, schemaId)).schemaType ?? 'AVRO'
}

async function fetchSchema(registry: ServiceAddress | null, schemaId: number) {
  if (registry === null) throw new ApiError(404, 'NO_REGISTRY', NO_REGISTRY_MESSAGE)
  const { RegistryClient } = await import('@ottla/schema')
  const client = new RegistryClient(registryConnection(registry, REGISTRY_TIMEOUT_MS))
  return await client.request('schema', 'GET', `/schemas/ids/${schemaId}`)
}

/** Generates a sample for the topic's latest schema. Throws ApiError if that is impossible. */
export async function generateSample(call: Call, topic: string, message?: string): Promise<SampleValue> {
  const { registry, thread, clock } = call
  const { id: schemaId, problem: missing } = await newestSchema(registry, topic)
  if (schemaId === null) {
    throw new ApiError(404, 'NO_SCHEMA', `Generating sample values requires a schema, but ${missing!}`)
  }
  const { text, problem } = await thread.encode({
    topic,
    part: 'value',
    schemaId,
    message,
    texts: [null],
    isExample: true,
    now: clock.now(),
  })
  if (problem !== null) throw sampleError(schemaId, problem)
  return { schemaId, text }
}

export interface ValueRequest {
  /** JSON. null generates a sample. */
  readonly text: string | null
  /** The prefix for error messages, such as `Line 3`. */
  readonly name: string
}

const VALUES_PER_JOB = 2000

/** Throws an ApiError that names the invalid field. */
export async function* encodedValues(
  { thread, clock, signal }: Call,
  target: Pick<ValuesJob, 'topic' | 'part' | 'schemaId' | 'message' | 'example'>,
  requested: readonly ValueRequest[],
): AsyncGenerator<Buffer> {
  const { schemaId } = target
  for (let done = 0; done < requested.length;) {
    signal.throwIfAborted()
    const texts = requested.slice(done, done + VALUES_PER_JOB).map(({ text }) => text)
    const { values, problem } = await thread.encode({ ...target, texts, isExample: false, now: clock.now() })
    done += values.length
    if (problem !== null) {
      const { text, name } = requested[done]!
      if (text === null) throw sampleError(schemaId, problem)
      throw new ApiError(400, 'INVALID_RECORD', `${name} does not match schema ${schemaId}: ${problem}`)
    }
    for (const value of values) yield Buffer.from(value.buffer, value.byteOffset, value.length)
  }
}

function sampleError(schemaId: number, problem: string): ApiError {
  const message = `The console cannot generate a value for schema ${schemaId}: ${problem}. Enter the value manually`
  return new ApiError(400, 'NO_MADE_UP_VALUE', message)
}
