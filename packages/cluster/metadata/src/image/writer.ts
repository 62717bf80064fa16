import type { MetadataRecord, MetadataRecordName, MetadataRecords } from '@ottla/protocol'
import { requireMetadataVersion, versionedRecord } from '../records.ts'

/** Collects the records of an image, with the record versions for one metadata.version. */
export class ImageWriter {
  readonly metadataVersion: number
  readonly records: MetadataRecord[] = []

  constructor(metadataVersion: number) {
    this.metadataVersion = metadataVersion
  }

  /** False if this metadata.version does not have the record. */
  supports(type: MetadataRecordName): boolean {
    return (
      type !== 'RegisterControllerRecord' || requireMetadataVersion(this.metadataVersion).registerController !== null
    )
  }

  write<N extends MetadataRecordName>(type: N, record: MetadataRecords[N]): void {
    this.records.push(versionedRecord(type, record, this.metadataVersion))
  }
}

/** Applies changes to a map and keeps it sorted by key. null removes a key. Returns the same map if nothing changes. */
export function sortedById<V>(
  before: ReadonlyMap<number, V>,
  changes: ReadonlyMap<number, V | null>,
): ReadonlyMap<number, V> {
  return applySorted(before, changes, (a, b) => a - b)
}

/** Like `sortedById`, for string keys in code unit order. */
export function sortedByKey<V>(
  before: ReadonlyMap<string, V>,
  changes: ReadonlyMap<string, V | null>,
): ReadonlyMap<string, V> {
  return applySorted(before, changes, (a, b) => (a < b ? -1 : 1))
}

function applySorted<K, V>(
  before: ReadonlyMap<K, V>,
  changes: ReadonlyMap<K, V | null>,
  compare: (a: K, b: K) => number,
): ReadonlyMap<K, V> {
  if (changes.size === 0) return before
  const after = new Map(before)
  let hasNewKeys = false
  for (const [key, value] of changes) {
    if (value === null) {
      after.delete(key)
    } else {
      hasNewKeys ||= !after.has(key)
      after.set(key, value)
    }
  }
  // Sort only if keys were added. Replacing a value keeps its place, and sorting a large topic for each change would be
  // slow.
  return hasNewKeys ? new Map([...after].sort(([a], [b]) => compare(a, b))) : after
}
