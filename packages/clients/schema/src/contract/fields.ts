/**
 * Walks over the fields of a schema or of a value, with their tags: through unions, arrays, maps and references. Tags
 * are in the schema (`confluent:tags`), or in `metadata.tags`. All of it is synchronous, and spends the budget of
 * `withBudget`.
 */

import { LruCache } from '@ottla/base'
import { isAvro } from '../avro/avro.ts'
import { isJson, type JsonSchema } from '../json/json.ts'
import { matches } from '../json/pattern.ts'
import { isPlainObject } from '../plain-object.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import type { FramedValue } from '../serde/decode.ts'
import { STEP_WORK, spendWork, withBudget } from '../work.ts'
import { avroShape } from './avro-shape.ts'
import { jsonShape } from './json-shape.ts'
import { protobufShape } from './protobuf-shape.ts'
import type { FieldType, LogicalType, Member, Shape } from './shape.ts'

/** A schema with its metadata. For Protobuf, `message` is by default the first of the file. */
export type SchemaRoot = Pick<FramedValue, 'known'> & Partial<Pick<FramedValue, 'message'>>

export interface Field {
  readonly name: string
  /** `shop.Order.email` in Avro and Protobuf: the record's full name and the field. `$.buyer.email` in JSON. */
  readonly fullName: string
  readonly tags: readonly string[]
  /** @internal See `Member`. */
  readonly aliases?: readonly string[] | undefined
  /** The element type: `STRING` for a list of strings. */
  readonly type: FieldType
  readonly logicalType: LogicalType | undefined
  readonly isNullable: () => boolean
}

/** A field of a value. */
export interface VisitedField extends Field {
  /** The record that has the field, before any change. */
  readonly parent: VisitedRecord
  /** Tags of the enclosing fields. Rules ignore them, but masking should not. */
  readonly outerTags: readonly string[]
}

/** A record inside a value. */
export interface VisitedRecord {
  readonly value: unknown
  readonly outer: VisitedRecord | null
  /** Walks over this record again. */
  readonly map: (visit: Visit, options?: MapOptions) => unknown
}

export type Visit = (value: unknown, field: VisitedField) => unknown

export interface MapOptions {
  /** Omits union wrapper objects, so the result may no longer match the schema. */
  readonly hasPlainUnions?: boolean
}

export function rootShape({ known: { schema }, message }: SchemaRoot): Shape {
  if (isAvro(schema)) return avroShape(schema.type)
  if (!isProtobuf(schema)) return jsonShape((schema as JsonSchema).document)
  const first = message ?? schema.parsed.file.messageType[0]
  return first === undefined ? { type: 'NULL' } : protobufShape(schema.parsed, first)
}

/** The name for subjects that are named after their record: its full name, or the title of a JSON Schema. */
export function recordNameOf(schemaRoot: SchemaRoot): string | undefined {
  const { schema } = schemaRoot.known
  if (isJson(schema)) return (schema.document.root as { readonly title?: string } | null)?.title
  const [first] = rootShape(schemaRoot).members?.() ?? []
  return first?.fullName.slice(0, -first.name.length - 1)
}

/** `*` matches within one part of a name, `**` across dots, and `?` one character. */
function patternOf(wildcard: string): string {
  const parts: Readonly<Record<string, string>> = { '**': '.*', '*': '[^.]*', '?': '[^.]' }
  return `^${wildcard.replaceAll(/\*\*|[^\w\u0080-\uffff]/g, (token) => parts[token] ?? `\\${token}`)}$`
}

const NO_TAGS: readonly string[] = []
const MAX_CACHED_NAMES = 10_000
const tagsByMetadata = new WeakMap<object, LruCache<string, readonly string[]>>()

export function tagsOf({ known: { metadata } }: SchemaRoot, { fullName, tags }: Member): readonly string[] {
  const given = metadata?.tags
  if (given === undefined) return tags
  const cache = tagsByMetadata.get(given) ?? new LruCache<string, readonly string[]>({ maxSize: MAX_CACHED_NAMES })
  tagsByMetadata.set(given, cache)
  const found = cache.getOrCompute(fullName, () =>
    Object.entries(given).flatMap(([name, all]) => (matches(patternOf(name), fullName) ? all : [])),
  )
  return mergeTags(tags, found)
}

function mergeTags(tags: readonly string[], other: readonly string[] = NO_TAGS): readonly string[] {
  return other.length === 0 ? tags : [...new Set([...tags, ...other])]
}

type FieldIdentity = Pick<Field, 'name' | 'fullName' | 'tags' | 'aliases'>

function fieldOf({ name, fullName, tags }: FieldIdentity, shape: Shape): Field {
  const { type, logicalType } = shape
  return { name, fullName, tags, type, logicalType, isNullable: () => shape.isNullable === true }
}

/**
 * All fields of a schema, also those that hold records. A union has one entry for each branch except null. Throws
 * SchemaError if the schema is too complex.
 */
export function fieldsOf(schemaRoot: SchemaRoot): Field[] {
  const fields: Field[] = []
  const visited = new Set<unknown>()
  // In JSON Schema, full names are paths, so they differ for each use of a type.
  const repeatsTypes = schemaRoot.known.schemaType === 'JSON'
  const walk = (shape: Shape, outer: FieldIdentity | null): void => {
    spendWork(10 * STEP_WORK)
    const named = outer && { ...outer, tags: mergeTags(outer.tags, shape.tags) }
    if (named !== null && shape.inner === undefined && shape.type !== 'NULL') {
      fields.push({ ...fieldOf(named, shape), aliases: named.aliases })
    }
    const { identity } = shape
    if (identity !== undefined && visited.has(identity)) return
    visited.add(identity)
    for (const inner of shape.inner?.() ?? []) walk(inner, named)
    for (const member of shape.members?.() ?? []) walk(member.shape, { ...member, tags: tagsOf(schemaRoot, member) })
    if (repeatsTypes) visited.delete(identity)
  }
  withBudget('listing the fields', () => walk(rootShape(schemaRoot), null))
  return fields
}

interface FieldContext extends FieldIdentity {
  readonly parent: VisitedRecord
  readonly outerTags: readonly string[]
}

/**
 * Returns a copy of a decoded value, in which `visit` has replaced each single value of a field: also null, and each
 * item of a list or map. The value must fit the schema.
 */
export function mapFields(schemaRoot: SchemaRoot, whole: unknown, visit: Visit, options: MapOptions = {}): unknown {
  return new FieldWalker(schemaRoot, visit, options).value(rootShape(schemaRoot), whole, null)
}

class FieldWalker {
  readonly #schemaRoot: SchemaRoot
  readonly #visit: Visit
  readonly #options: MapOptions

  constructor(schemaRoot: SchemaRoot, visit: Visit, options: MapOptions) {
    this.#schemaRoot = schemaRoot
    this.#visit = visit
    this.#options = options
  }

  value(shape: Shape, value: unknown, outer: FieldContext | null): unknown {
    spendWork(STEP_WORK)
    const context =
      outer !== null && (shape.tags?.length ?? 0) > 0 ? { ...outer, tags: mergeTags(outer.tags, shape.tags) } : outer
    if (shape.choose !== undefined) {
      const chosen = shape.choose(value)
      const result = this.value(chosen.shape, chosen.value, context)
      const isPlain = chosen.wrapper === null || result === null || this.#options.hasPlainUnions === true
      return isPlain ? result : { [chosen.wrapper]: result }
    }
    if (shape.inner === undefined && shape.members === undefined) {
      if (context === null) return value
      return this.#visit(value, { ...fieldOf(context, shape), parent: context.parent, outerTags: context.outerTags })
    }
    // Only Protobuf has unset messages.
    if (value === null) return null
    if (shape.type === 'ARRAY' ? !Array.isArray(value) : !isPlainObject(value)) {
      throw new TypeError(`${context?.fullName ?? 'the value'} does not match its schema type`)
    }
    if (shape.members !== undefined) return this.#record(shape, value as Record<string, unknown>, context)
    const [inner] = shape.inner!()
    const entries = Object.entries(value as object)
      .map(([key, item]) => [key, this.value(inner!, item, context)] as const)
      .filter(([, item]) => item !== null || shape.dropsNull !== true)
    return shape.type === 'ARRAY' ? entries.map(([, item]) => item) : Object.fromEntries(entries)
  }

  #record(shape: Shape, value: Readonly<Record<string, unknown>>, context: FieldContext | null): unknown {
    const parent: VisitedRecord = {
      value,
      outer: context?.parent ?? null,
      map: (visit, options = {}) => new FieldWalker(this.#schemaRoot, visit, options).value(shape, value, context),
    }
    const outerTags = context === null ? NO_TAGS : mergeTags(context.outerTags, context.tags)
    const changed = shape.members!(value)
      .filter(({ name }) => Object.hasOwn(value, name))
      .map((member) => {
        const { name, fullName } = member
        const inner = { name, fullName, tags: tagsOf(this.#schemaRoot, member), parent, outerTags }
        return [name, this.value(member.shape, value[name], inner)] as const
      })
    // Unknown properties stay, so that the encoder rejects them.
    return { ...value, ...Object.fromEntries(changed) }
  }
}
