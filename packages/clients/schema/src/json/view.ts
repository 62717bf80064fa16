/** A JSON Schema as a tree with one kind of condition in each node. */

import { SchemaError } from '../format.ts'
import { isObject, type JsonObject, sortedJson } from '../json-text.ts'
import { STEP, spend } from '../work.ts'
import type { JsonDocument } from './document.ts'

const TYPES = ['null', 'boolean', 'string', 'number', 'integer', 'object', 'array'] as const
type TypeName = (typeof TYPES)[number]

/** Parts are made when they are needed, because a schema may contain itself. */
export type Part = () => View

/** A type with the keywords that are for this type. */
export interface Typed {
  readonly kind: TypeName
  readonly keywords: JsonObject
  /** Returns a schema inside the keywords. */
  readonly inner: (schema: unknown) => View
}

export type View =
  | Typed
  | { readonly kind: 'anything' | 'nothing' }
  | { readonly kind: 'allOf' | 'anyOf' | 'oneOf'; readonly parts: readonly Part[] }
  | { readonly kind: 'not'; readonly part: Part }
  | { readonly kind: 'enum'; readonly values: readonly unknown[] }
  | {
      readonly kind: 'if'
      readonly condition: Part
      readonly yes: Part | null
      readonly no: Part | null
      readonly text: string
    }

/** The type that a keyword is for. A schema may leave its type out. */
const KEYWORDS: Readonly<Record<string, TypeName>> = {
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
}

export function isTyped(view: View): view is Typed {
  return TYPES.some((type) => type === view.kind)
}

const MAX_REFERENCES = 100

export class Views {
  readonly #known = new WeakMap<object, View>()

  /** Also looks at all inner schemas, so that an error is found now. Throws SchemaError. */
  whole(document: JsonDocument): View {
    const view = this.of(document, document.root)
    const seen = new Set<View>()
    const waiting = [view]
    for (const one of waiting) {
      if (seen.has(one)) continue
      seen.add(one)
      waiting.push(...innerViews(one))
    }
    return view
  }

  of(document: JsonDocument, schema: unknown, references = 0): View {
    if (schema === true) return { kind: 'anything' }
    if (schema === false) return { kind: 'nothing' }
    if (!isObject(schema)) throw new SchemaError(`${JSON.stringify(schema)} is not a schema: it must be an object`)
    const known = this.#known.get(schema)
    if (known !== undefined) return known
    const { $ref } = schema
    spend(STEP + (typeof $ref === 'string' ? $ref.length : 0))
    let view: View
    if (typeof $ref === 'string') {
      // A schema that refers only to itself forbids nothing.
      if (references > MAX_REFERENCES) return { kind: 'anything' }
      const found = document.find($ref)
      view = this.of(found.document, found.schema, references + 1)
    } else {
      const views = this.#conditions(document, schema)
      view =
        views.length === 0
          ? { kind: 'anything' }
          : views.length === 1
            ? views[0]!
            : { kind: 'allOf', parts: views.map((one) => () => one) }
    }
    this.#known.set(schema, view)
    return view
  }

  #conditions(document: JsonDocument, schema: JsonObject): View[] {
    const part =
      (one: unknown): Part =>
      () =>
        this.of(document, one)
    const views: View[] = []
    const typed = this.#typed(document, schema)
    if (typed !== null) views.push(typed)
    for (const kind of ['allOf', 'anyOf', 'oneOf'] as const) {
      const parts = schema[kind]
      if (parts === undefined) continue
      if (!Array.isArray(parts) || parts.length === 0) throw new SchemaError(`"${kind}" must be a list with schemas`)
      const [first] = parts as readonly unknown[]
      views.push(parts.length === 1 ? this.of(document, first) : { kind, parts: parts.map(part) })
    }
    if (Array.isArray(schema['enum'])) views.push({ kind: 'enum', values: schema['enum'] })
    if (schema['const'] !== undefined) views.push({ kind: 'enum', values: [schema['const']] })
    if (schema['not'] !== undefined) {
      const isEverything = schema['not'] === true || sortedJson(schema['not']) === '{}'
      views.push(isEverything ? { kind: 'nothing' } : { kind: 'not', part: part(schema['not']) })
    }
    if (schema['if'] !== undefined) {
      const [yes, no] = [schema['then'], schema['else']]
      views.push({
        kind: 'if',
        condition: part(schema['if']),
        yes: yes === undefined ? null : part(yes),
        no: no === undefined ? null : part(no),
        text: sortedJson([schema['if'], yes ?? null, no ?? null]),
      })
    }
    return views
  }

  #typed(document: JsonDocument, schema: JsonObject): View | null {
    const { type } = schema
    const inner = (one: unknown): View => this.of(document, one)
    const implied = Object.keys(KEYWORDS).filter((keyword) => schema[keyword] !== undefined)
    const names = type === undefined ? implied.map((keyword) => KEYWORDS[keyword]) : Array.isArray(type) ? type : [type]
    const views = [...new Set<unknown>(names)].map((name): Typed => {
      const kind = TYPES.find((one) => one === name)
      if (kind === undefined)
        throw new SchemaError(`${JSON.stringify(name)} is not one of the types ${TYPES.join(', ')}`)
      return { kind, keywords: schema, inner }
    })
    return views.length > 1 ? { kind: 'anyOf', parts: views.map((one) => () => one) } : (views[0] ?? null)
  }
}

function innerViews(view: View): View[] {
  if ('parts' in view) return view.parts.map((part) => part())
  if (view.kind === 'not') return [view.part()]
  if (view.kind === 'if') return [view.condition, view.yes, view.no].flatMap((part) => (part === null ? [] : [part()]))
  if (!isTyped(view)) return []
  const { items, prefixItems, additionalItems, additionalProperties, properties, patternProperties } = view.keywords
  const lists = [items, prefixItems].flatMap((one) => (Array.isArray(one) ? (one as readonly unknown[]) : []))
  const named = [properties, patternProperties].flatMap((one) => (isObject(one) ? Object.values(one) : []))
  const single = [Array.isArray(items) ? undefined : items, additionalItems, additionalProperties]
  return [...lists, ...named, ...single.filter((one) => one !== undefined)].map(view.inner)
}
