/** Keeps a query that runs with a server's registry login from revealing schemas that its author may not read. */
import { type RegistryClient, SchemaError, type SchemaPayload } from '@ottla/schema'

type SchemaName = SchemaPayload['frame']['schema']

export interface SchemaAccess {
  /** The subjects of the query's sources, which are always readable. */
  readonly ownSubjects: readonly string[]
  /** Whether the author still has a permission for all subjects. Rejects if that cannot be determined. */
  mayReadAll(): Promise<boolean>
  /** Rejects if the permission cannot be determined. */
  mayReadAny(subjects: readonly string[]): Promise<boolean>
}

/** Named after no topic, so only a permission for all subjects covers it. */
const PROBE_SUBJECT = 'ottla.access.probe'
const DEFAULT_CONTEXT = '.'

/** Whether this login is unrestricted, or null if the registry is unavailable. */
export async function mayReadAllSubjects(registry: RegistryClient): Promise<boolean | null> {
  try {
    await registry.latestVersion(PROBE_SUBJECT)
    return true
  } catch (error) {
    if (error instanceof SchemaError) return error.retriable ? null : false
    throw error
  }
}

/**
 * Rejects with the status 403, as the registry would for the author, unless a subject of the schema is readable. Any
 * failure of the check itself is retriable, because the query would otherwise skip a valid record.
 */
export async function authorizeSchema(name: SchemaName, registry: RegistryClient, access: SchemaAccess): Promise<void> {
  try {
    if (await access.mayReadAll()) return
    // These come next, because not every registry or login can list the subjects of a schema.
    for (const subject of access.ownSubjects) {
      if (await registry.hasVersion(subject, name).catch(falseIfDenied)) return
    }
    if (await access.mayReadAny(await fetchSubjects(name, registry))) return
  } catch (error) {
    if (isDenied(error)) throw error
    const message = `the permission to read it cannot be checked: ${(error as Error).message}`
    throw new SchemaError('REGISTRY_FAILED', message, 503, true)
  }
  throw new SchemaError('REGISTRY_FAILED', "the query's author is not authorized to read that schema", 403)
}

async function fetchSubjects(name: SchemaName, registry: RegistryClient): Promise<string[]> {
  if ('id' in name) return await registry.request('subjects', 'GET', `/schemas/ids/${name.id}/subjects?deleted=true`)
  const ids = await registry.request('contextIds', 'GET', `/schemas/guids/${name.guid}/ids`)
  // The same id names another schema in each context, and only the default context has the subjects of topics.
  const found = ids.find(({ context }) => context === DEFAULT_CONTEXT)
  return found === undefined ? [] : await fetchSubjects(found, registry)
}

function isDenied(error: unknown): boolean {
  return error instanceof SchemaError && (error.status === 403 || error.status === 404)
}

function falseIfDenied(error: unknown): false {
  if (isDenied(error)) return false
  throw error
}
