/** Replaces the classified fields of a decoded key or value. */

import { pushAll } from '@ottla/base/arrays'
import { allFields } from '../contract/check.ts'
import { rootShape, type SchemaRoot } from '../contract/fields.ts'
import type { ProtoMessage } from '../protobuf/descriptor.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { STEP_WORK, spendWork, withBudget } from '../work.ts'
import { type Candidate, MaskNode } from './mask-node.ts'

/** Stands in place of a classified field, whatever its type is. */
export const MASKED = '<MASKED>'

export class Mask {
  /** The full names of the classified fields. */
  readonly fields: readonly string[]
  /** False if there are no tags. Otherwise the caller must show neither the bytes, nor an error that quotes them. */
  readonly isNeeded: boolean
  /** Why the tags could not be loaded. If set, everything is masked. */
  readonly problem: string | null
  /** True if `problem` is temporary. */
  readonly isOutage: boolean
  readonly #versions: readonly KnownSchema[]
  readonly #tags: Readonly<Record<string, readonly string[]>>
  readonly #taggedFieldNames: ReadonlySet<string>
  readonly #roots = new WeakMap<object, MaskNode>()

  /** A field is masked if one of the versions tags it, or any version of a subject that they refer to. */
  constructor(
    versions: readonly KnownSchema[],
    referred: readonly KnownSchema[] = [],
    problem: string | null = null,
    isOutage = false,
  ) {
    const entries = [...versions.flatMap(patternsOf), ...referredTags(versions, referred)]
    const tags = Object.fromEntries(entries.filter(([, all]) => all.length > 0))
    const texts = new Map(
      versions.map((version) => [version.schema.text + JSON.stringify(version.references), version]),
    )
    const all = Array.from(texts.values(), (text) => {
      const known = { ...text, metadata: { tags } }
      const tagged = allFields(known).filter((field) => field.tags.length > 0)
      return {
        known,
        tagged,
        hasTags: tagged.length > 0 || MaskNode.root({ known }, rootsOf(known, null)).isClassified,
      }
    }).filter(({ hasTags }) => hasTags)
    const tagged = all.flatMap((mask) => mask.tagged)
    this.fields = [...new Set(tagged.map(({ fullName }) => fullName))]
    this.isNeeded = problem !== null || all.length > 0 || versions.some(hasTagsInMetadata)
    this.problem = problem
    this.isOutage = isOutage
    this.#versions = all.length > 0 ? all.map(({ known }) => known) : versions.slice(-1)
    this.#tags = tags
    this.#taggedFieldNames = new Set(tagged.map(({ name }) => name))
  }

  /**
   * Returns a copy with `MASKED` in each classified field that is not null. A tagged record, list or map is replaced as
   * a whole. `writer` is null for JSON without a schema. Its structure is unknown, so the name of a classified field
   * counts at each depth, and a value that has no fields is masked. So is a value that is too complex. Does not throw.
   */
  apply(value: unknown, writer: SchemaRoot | null): unknown {
    if (!this.isNeeded) return value
    if (this.problem !== null || (writer === null && !hasFields(value))) return MASKED
    try {
      return withBudget('masking', () => this.#maskValue(value, this.#rootFor(writer), writer === null))
    } catch {
      return MASKED
    }
  }

  #rootFor(writer: SchemaRoot | null): MaskNode {
    const key = writer?.message ?? writer?.known ?? this
    let root = this.#roots.get(key)
    if (root === undefined) {
      const own = writer === null ? [] : [{ shape: rootShape(writer), isWriter: true }]
      const others = this.#versions.flatMap((known) => rootsOf(known, writer?.message ?? null))
      root = MaskNode.root({ known: { ...this.#versions[0]!, metadata: { tags: this.#tags } } }, [...own, ...others])
      this.#roots.set(key, root)
    }
    return root
  }

  #maskValue(value: unknown, node: MaskNode, matchByName: boolean): unknown {
    spendWork(STEP_WORK)
    if (value === null) return null
    if (node.isClassified) return MASKED
    if (Array.isArray(value)) return value.map((item) => this.#maskValue(item, node.child(null), matchByName))
    if (!isRecord(value)) return value
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [
        name,
        matchByName && item !== null && this.#taggedFieldNames.has(name)
          ? MASKED
          : this.#maskValue(item, node.child(name), matchByName),
      ]),
    )
  }
}

type TagEntry = readonly [pattern: string, tags: readonly string[]]

const patternsOf = ({ metadata }: KnownSchema): TagEntry[] => Object.entries(metadata?.tags ?? {})

const tagEntriesOf = (known: KnownSchema): TagEntry[] =>
  allFields(known).flatMap(({ fullName, tags }) => (tags.length === 0 ? [] : [[fullName, tags] as const]))

/** In JSON, the names of a referenced schema begin at its own root, which can be anywhere in the value. */
function referredTags(versions: readonly KnownSchema[], referred: readonly KnownSchema[]): TagEntry[] {
  const exact = referred.length === 0 ? [] : [...new Set(versions.flatMap(tagEntriesOf).map(([name]) => name))]
  const taggedNames = referred.map((known) => new Set(tagEntriesOf({ ...known, metadata: {} }).map(([name]) => name)))
  return referred.flatMap((known) => {
    if (known.schemaType !== 'JSON') return [...patternsOf(known), ...tagEntriesOf(known)]
    // Tags in the referenced version itself are already resolved to exact paths. If any version lacks the tag or
    // the property, it may be the referenced one, and the exact path may belong to an unrelated field.
    const inline = tagEntriesOf({ ...known, metadata: {} }).filter(
      ([name]) => taggedNames.some((names) => !names.has(name)) || !exact.some((path) => path.endsWith(name.slice(1))),
    )
    return [...patternsOf(known), ...inline].map(([name, tags]): TagEntry => [name.replace(/^[$*]\./, '**.'), tags])
  })
}

/** In JSON, a pattern also matches undeclared properties. */
function hasTagsInMetadata({ metadata }: KnownSchema): boolean {
  return Object.values(metadata?.tags ?? {}).some((tags) => tags.length > 0)
}

/** For Protobuf, the message named like the writer's, or all messages if there is none. */
function rootsOf(known: KnownSchema, written: ProtoMessage | null): Candidate[] {
  if (!isProtobuf(known.schema)) return [{ shape: rootShape({ known }), isWriter: false }]
  const { messageType } = known.schema.parsed.file
  const all = [...messageType]
  for (const message of all) pushAll(all, message.nestedType)
  const same = all.filter(({ name }) => name === written?.name)
  return (same.length > 0 ? same : messageType).map((message) => ({
    shape: rootShape({ known, message }),
    isWriter: false,
  }))
}

/** False for bytes, decimals and times. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === null || prototype === Object.prototype
}

function hasFields(value: unknown): boolean {
  return isRecord(value) || (Array.isArray(value) && value.every(isRecord))
}
