/** API types for the lineage of classified fields. This file may import only other API types. */
import type { Flow } from './api-types.ts'

export interface TagFlow {
  /** Its `gaps` also name the schemas that are missing. */
  readonly flow: Flow
  /** Sorted by tag. */
  readonly paths: readonly TagPath[]
}

/** Where the fields with one tag go. */
export interface TagPath {
  readonly tag: string
  /** Confirmed nodes first. */
  readonly stops: readonly LineageNode[]
}

export interface LineageNode {
  readonly kind: 'topic' | 'group'
  readonly name: string
  /** True for a topic whose latest schema has the tag, and for a group that reads such a topic. Else: possible. */
  readonly isKnown: boolean
  /** The classified fields, for a confirmed topic. */
  readonly fields: readonly TagField[]
  /** The topics from which a group gets the fields, or the groups that may write them to a topic. */
  readonly from: readonly string[]
}

export interface TagField {
  readonly field: string
  /** True if a rule tells writers to encrypt it. */
  readonly isEncrypted: boolean
}
