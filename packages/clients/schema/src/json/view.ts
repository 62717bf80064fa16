/**
 * A JSON Schema as a tree with one kind of condition in each node, for comparing schemas and generating sample data.
 */

import { pushAll } from '@ottla/base/arrays'
import { atMember, attributeError } from '../error-location.ts'
import { SchemaError } from '../format.ts'
import { isObject, type JsonObject, sortedJson } from '../json-text.ts'
import { STEP_WORK, spendWork } from '../work.ts'
import type { JsonDocument, ResolvedSchema } from './document.ts'
import { DEFERRED_SCHEMA, isOnlyReference } from './keywords.ts'
import { findViolation } from './validate.ts'

const TYPES = ['null', 'boolean', 'string', 'number', 'integer', 'object', 'array'] as const
type TypeName = (typeof TYPES)[number]

/** Lazy, because schemas can be recursive. */
export type LazyView = () => View

/** A type with its applicable keywords. */
export interface TypedView {
  readonly kind: TypeName
  readonly keywords: JsonObject
  /** Returns a schema inside the keywords. */
  readonly inner: (schema: unknown) => View
}

export type View =
  | TypedView
  | { readonly kind: 'anything' | 'nothing' }
  | { readonly kind: 'allOf' | 'anyOf' | 'oneOf'; readonly parts: readonly LazyView[] }
  | { readonly kind: 'not'; readonly part: LazyView }
  | { readonly kind: 'enum'; readonly values: readonly unknown[] }
  | {
      readonly kind: 'if'
      readonly condition: LazyView
      readonly yes: LazyView | null
      readonly no: LazyView | null
      readonly text: string
    }

/** The type that each keyword implies, since `type` is optional. */
const TYPE_BY_KEYWORD: Readonly<Record<string, TypeName>> = {
  maxLength: 'string',
  minLength: 'string',
  pattern: 'string',
  maximum: 'number',
  minimum: 'number',
  exclusiveMaximum: 'number',
  exclusiveMinimum: 'number',
  multipleOf: 'number',
  properties: 'object',
  patternProperties: 'object',
  additionalProperties: 'object',
  unevaluatedProperties: 'object',
  required: 'object',
  minProperties: 'object',
  maxProperties: 'object',
  dependencies: 'object',
  dependentRequired: 'object',
  dependentSchemas: 'object',
  propertyNames: 'object',
  items: 'array',
  prefixItems: 'array',
  additionalItems: 'array',
  minItems: 'array',
  maxItems: 'array',
  uniqueItems: 'array',
  contains: 'array',
  unevaluatedItems: 'array',
}

export function isTyped(view: View): view is TypedView {
  return TYPES.some((type) => type === view.kind)
}

export const ANYTHING: View = { kind: 'anything' }
export const NOTHING: View = { kind: 'nothing' }

/** The schema equivalent to each view. */
const schemas = new WeakMap<View, ResolvedSchema>()

/** Validates a value against a single view. */
export function viewViolation(view: View, value: unknown, path: string, work: { left: number }): string | null {
  if (view.kind === 'anything') return null
  return view.kind === 'nothing'
    ? `${path || 'the value'} is not allowed`
    : findViolation(schemas.get(view)!, value, path, work)
}

const MAX_REFERENCES = 100

export class Views {
  readonly #cache = new WeakMap<object, View>()
  readonly #appliesDeferred: boolean

  constructor(appliesDeferred = true) {
    this.#appliesDeferred = appliesDeferred
  }

  /** Eagerly visits all subschemas to surface errors. Throws SchemaError. */
  buildAll(document: JsonDocument): View {
    const view = this.of(document, document.root)
    const seen = new Set<View>()
    const queue = [view]
    for (const current of queue) {
      if (seen.has(current)) continue
      seen.add(current)
      pushAll(queue, innerViews(current))
    }
    return view
  }

  of(document: JsonDocument, schema: unknown, references = 0): View {
    if (this.#appliesDeferred && isObject(schema) && DEFERRED_SCHEMA in schema) {
      return this.of(document, schema[DEFERRED_SCHEMA], references)
    }
    if (schema === true) return ANYTHING
    if (schema === false) return NOTHING
    if (!isObject(schema)) {
      throw new SchemaError('INVALID_SCHEMA', `${JSON.stringify(schema)} is not a schema: it must be an object`)
    }
    const known = this.#cache.get(schema)
    if (known !== undefined) return known
    // A schema that refers only to itself forbids nothing.
    if (references > MAX_REFERENCES) return ANYTHING
    spendWork(STEP_WORK)
    const { $ref } = schema
    const target =
      typeof $ref === 'string'
        ? [this.of(document, atMember(schema, '$ref', () => document.find($ref, schema)).schema, references + 1)]
        : []
    const isAlone = isOnlyReference(schema, document.infoOf(schema).resource.draft)
    const views = [...target, ...(isAlone ? [] : this.#buildConstraintViews(document, schema, references))]
    const view =
      views.length < 2
        ? (views[0] ?? ANYTHING)
        : attachSchema({ kind: 'allOf', parts: views.map((view) => () => view) }, document, schema)
    this.#cache.set(schema, view)
    return view
  }

  #buildConstraintViews(document: JsonDocument, schema: JsonObject, references: number): View[] {
    const part =
      (subschema: unknown): LazyView =>
      () =>
        this.of(document, subschema)
    const views: View[] = []
    const add = (view: View, ...names: readonly string[]): void =>
      void views.push(
        attachSchema(
          view,
          document,
          document.deriveSchema(schema, (name) => names.includes(name)),
        ),
      )
    const typed = this.#buildTypedView(document, schema)
    if (typed !== null) views.push(typed)
    for (const kind of ['allOf', 'anyOf', 'oneOf'] as const) {
      const parts = schema[kind]
      if (parts === undefined) continue
      if (!Array.isArray(parts) || parts.length === 0) {
        throw attributeError(new SchemaError('INVALID_SCHEMA', `"${kind}" must be a list of schemas`), schema, kind)
      }
      if (parts.length === 1) views.push(this.of(document, parts[0], references + 1))
      else add({ kind, parts: parts.map(part) }, kind)
    }
    if (Array.isArray(schema['enum'])) add({ kind: 'enum', values: schema['enum'] }, 'enum')
    if (schema['const'] !== undefined) add({ kind: 'enum', values: [schema['const']] }, 'const')
    if (schema['not'] === true || (isObject(schema['not']) && Object.keys(schema['not']).length === 0)) {
      views.push(NOTHING)
    } else if (schema['not'] !== undefined) {
      add({ kind: 'not', part: part(schema['not']) }, 'not')
    }
    if (schema['if'] !== undefined) {
      const [yes, no] = [schema['then'], schema['else']].map((subschema) =>
        subschema === undefined ? null : part(subschema),
      )
      const text = sortedJson([schema['if'], schema['then'] ?? null, schema['else'] ?? null])
      add({ kind: 'if', condition: part(schema['if']), yes: yes!, no: no!, text }, 'if', 'then', 'else')
    }
    return views
  }

  #buildTypedView(document: JsonDocument, schema: JsonObject): View | null {
    const { type } = schema
    const inner = (subschema: unknown): View => atMember(schema, null, () => this.of(document, subschema))
    const implied = Object.keys(TYPE_BY_KEYWORD).filter((keyword) => schema[keyword] !== undefined)
    const names =
      type === undefined ? implied.map((keyword) => TYPE_BY_KEYWORD[keyword]) : Array.isArray(type) ? type : [type]
    // What `unevaluated…` allows depends on keywords that are in other nodes.
    const isOwn = (name: string): boolean =>
      name === 'type' || (implied.includes(name) && !name.startsWith('unevaluated'))
    const views = [...new Set<unknown>(names)].map((name): View => {
      const kind = TYPES.find((type) => type === name)
      if (kind === undefined) {
        throw attributeError(
          new SchemaError('INVALID_SCHEMA', `${JSON.stringify(name)} is not one of the types ${TYPES.join(', ')}`),
          schema,
          'type',
        )
      }
      const own = document.deriveSchema(schema, isOwn, type === undefined ? {} : { type: kind })
      return attachSchema({ kind, keywords: schema, inner }, document, own)
    })
    if (views.length < 2) return views[0] ?? null
    return attachSchema(
      { kind: 'anyOf', parts: views.map((view) => () => view) },
      document,
      document.deriveSchema(schema, isOwn),
    )
  }
}

function attachSchema(view: View, document: JsonDocument, schema: JsonObject): View {
  schemas.set(view, { document, schema })
  return view
}

function innerViews(view: View): View[] {
  if ('parts' in view) return view.parts.map((part) => part())
  if (view.kind === 'not') return [view.part()]
  if (view.kind === 'if') return [view.condition, view.yes, view.no].flatMap((part) => (part === null ? [] : [part()]))
  if (!isTyped(view)) return []
  const { items, prefixItems, additionalItems, additionalProperties, properties, patternProperties } = view.keywords
  const lists = [items, prefixItems].flatMap((keywordValue) =>
    Array.isArray(keywordValue) ? (keywordValue as readonly unknown[]) : [],
  )
  const named = [properties, patternProperties].flatMap((keywordValue) =>
    isObject(keywordValue) ? Object.values(keywordValue) : [],
  )
  const single = [Array.isArray(items) ? undefined : items, additionalItems, additionalProperties]
  return [...lists, ...named, ...single.filter((subschema) => subschema !== undefined)].map(view.inner)
}
