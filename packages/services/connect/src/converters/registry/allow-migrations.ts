import { type RegistryClient, SchemaError } from '@ottla/schema'

/**
 * Turns off the compatibility check for a subject of a captured topic, and resolves to false if it has its own
 * configuration. The registry cannot undo a migration: rejecting its schema would only stop the capture of every table.
 * The capture guards the key itself, and stops only the table whose key has changed.
 */
export async function allowMigrations(registry: RegistryClient, subject: string): Promise<boolean> {
  const path = `/config/${encodeURIComponent(subject)}`
  try {
    await registry.request('config', 'GET', path)
    return false
  } catch (error) {
    if (!(error instanceof SchemaError && error.status === 404)) throw error
  }
  await registry.request('changedLevel', 'PUT', path, { compatibility: 'NONE' })
  return true
}
