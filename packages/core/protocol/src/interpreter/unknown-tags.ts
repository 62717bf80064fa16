/** Unknown tagged fields are kept beside the JSON form of a message. A path says which struct they belong to. */

import type { UnknownTag } from '../bytes/unknown-tags.ts'

export interface TagsAtPath {
  /** The path of the struct: `` for the message itself, or for example `topics[0].partitions[1]`. */
  readonly path: string
  readonly tags: readonly UnknownTag[]
}

export function fieldPath(struct: string, field: string): string {
  return struct === '' ? field : `${struct}.${field}`
}

/** True if `path` is the struct itself or something inside it. */
export function isWithin(path: string, struct: string): boolean {
  if (!path.startsWith(struct)) return false
  const next = path[struct.length]
  return struct === '' || next === undefined || next === '.' || next === '['
}
