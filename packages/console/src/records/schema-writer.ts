/** Turns JSON into bytes with a schema of the registry. */
import { ApiError } from '../http/route.ts'
import type { TopicSchema } from '../record-types.ts'
import { REGISTRY_TIMEOUT_MS } from '../schemas/timeout.ts'

/** The newest schema for the values of a topic. The registry may be missing, because most topics have no schema. */
export async function newestSchema(registry: string, topic: string): Promise<TopicSchema> {
  const { RegistryClient } = await import('@ottla/schema')
  const path = `/subjects/${encodeURIComponent(`${topic}-value`)}/versions/latest`
  try {
    const { id, schema } = await new RegistryClient(registry, REGISTRY_TIMEOUT_MS).call<{ id: number; schema: string }>(
      'GET',
      path,
    )
    return { id, text: schema, problem: null }
  } catch (error) {
    const { status, message } = error as Error & { readonly status?: number | null }
    return { id: null, text: '', problem: status === 404 ? `the registry has no subject ${topic}-value` : message }
  }
}

/** The returned function throws an ApiError that names the field which does not fit. */
export async function schemaWriter(registry: string, id: number): Promise<(text: string) => Buffer> {
  const { RegistryClient, encodedText } = await import('@ottla/schema')
  const known = await new RegistryClient(registry, REGISTRY_TIMEOUT_MS).byId(id)
  return (text) => {
    try {
      return encodedText(text, id, known)
    } catch (error) {
      throw new ApiError(400, 'INVALID_RECORD', `The value does not fit schema ${id}: ${(error as Error).message}`)
    }
  }
}
