/** Keeps a query that runs with a server's registry login from revealing schemas that its author may not read. */
import { type RegistryClient, SchemaError, type SchemaPayload } from '@ottla/schema'
import type { Environment } from './environment.ts'

/** Named after no topic, so only a permission for all subjects covers it. */
const PROBE_SUBJECT = 'ottla.access.probe'

/** False unless the registry confirms that this login is not limited to particular subjects. */
export async function mayReadAllSubjects(registry: RegistryClient): Promise<boolean> {
  try {
    await registry.latestVersion(PROBE_SUBJECT)
    return true
  } catch (error) {
    if (error instanceof SchemaError) return false
    throw error
  }
}

/** Rejects with the status 403, as the registry would for the author, unless a subject of the schema is readable. */
export async function authorizeSchema(
  name: SchemaPayload['frame']['schema'],
  { registry, mayReadSubject }: Environment,
): Promise<void> {
  if (mayReadSubject === undefined) return
  const ids = 'id' in name ? [name] : await registry.call<{ id: number }[]>('GET', `/schemas/guids/${name.guid}/ids`)
  for (const { id } of ids) {
    const subjects = await registry.call<string[]>('GET', `/schemas/ids/${id}/subjects?deleted=true`)
    for (const subject of subjects) if (await mayReadSubject(subject)) return
  }
  throw new SchemaError('REGISTRY_FAILED', "the query's author may not read that schema", 403)
}
