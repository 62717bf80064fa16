import { randomUUID } from 'node:crypto'
import { type ObjectStore, ObjectStoreError } from '@ottla/base'

/**
 * Verifies list access and, with `write`, also put, get and delete. Rejects with an actionable `ObjectStoreError`,
 * which is retriable if the server is unreachable.
 */
export async function checkObjectStore(
  store: ObjectStore,
  { write, keyPrefix = '' }: { readonly write: boolean; readonly keyPrefix?: string },
): Promise<void> {
  const key = `${keyPrefix}ottla-check-${randomUUID()}`
  await store.list(key)[Symbol.asyncIterator]().next()
  if (!write) return
  const bytes = Buffer.from(key)
  await store.put(key, bytes)
  try {
    if (bytes.equals(await store.get(key))) return
    throw new ObjectStoreError('refused', `${store.url} returned different data than was written. Check the endpoint`)
  } finally {
    await store.delete(key)
  }
}

/** Some S3-compatible servers ignore `ifAbsent` and overwrite the object. Rejects with an `ObjectStoreError`. */
export async function hasConditionalWrites(store: ObjectStore): Promise<boolean> {
  const key = `ottla-check-${randomUUID()}`
  await store.put(key, Buffer.from('first'))
  try {
    await store.put(key, Buffer.from('second'), { ifAbsent: true })
    return false
  } catch (error) {
    if (error instanceof ObjectStoreError && error.code === 'exists') return true
    throw error
  } finally {
    await store.delete(key)
  }
}
