import { parseJson } from '@ottla/base'
import { SchemaError } from '../format.ts'
import type { JsonDocument } from '../json/document.ts'
import { isOnlyReference } from '../json/keywords.ts'
import { isObject, type JsonObject, numberOf } from '../json-text.ts'
import { STEP, spend, withBudget } from '../work.ts'
import { LogicalType } from './connect-schema.ts'
import { ANY, annotate, type DataType, Expansion, type PrimitiveType } from './data-type.ts'
import { PRIMITIVES } from './to-json-schema.ts'

const BY_TYPE = new Map<unknown, PrimitiveType>([
  ['integer', 'int64'],
  ['number', 'double'],
  ['boolean', 'boolean'],
  ['string', 'string'],
])
const BY_HINT = new Map<unknown, string>(Object.entries(PRIMITIVES).map(([kind, [, hint = kind]]) => [hint, kind]))
/** Keywords that can add properties which depend on the value. */
const CONDITIONAL = ['if', 'dependentSchemas', 'patternProperties']
const CONSTRAINT = /^(?:required|format|pattern|multipleOf|not|description)$|^(?:min|max|exclusive)/

/**
 * JSON is readable without its type, so a schema that is too large has the type `any`. With `isConservative`, so does
 * one whose type would have to be inferred from `allOf`, `const` or the siblings of a choice.
 */
export function fromJsonSchema(
  document: JsonDocument,
  maxTypes: number,
  { isConservative = false }: { isConservative?: boolean } = {},
): DataType {
  try {
    return withBudget('mapping the types', () => new Mapper(document, maxTypes, isConservative).typeOf([document.root]))
  } catch (error) {
    if (error instanceof RangeError || error instanceof SchemaError) return ANY
    throw error
  }
}

class Mapper {
  readonly #document: JsonDocument
  readonly #expansion: Expansion
  readonly #isConservative: boolean
  readonly #ids = new Map<JsonObject, number>()

  constructor(document: JsonDocument, maxTypes: number, isConservative: boolean) {
    this.#isConservative = isConservative
    this.#document = document
    this.#expansion = new Expansion(maxTypes)
  }

  /** The type of a value that satisfies all of `schemas`. */
  typeOf(schemas: readonly unknown[]): DataType {
    this.#expansion.count()
    const { parts, isNullable } = this.#flatten(schemas)
    const definitions = parts.filter((part) =>
      ['type', 'properties', 'items', 'enum', 'const'].some((name) => name in part),
    )
    for (const part of definitions) if (!this.#ids.has(part)) this.#ids.set(part, this.#ids.size)
    // A parent and its child may extend the same base, so only the same combination is a recursion.
    const key = definitions.map((part) => this.#ids.get(part)).join()
    const structure = this.#expansion.expand(key, () => this.#structureOf(parts))
    if (structure === ANY) return ANY
    const keyword = (name: string): unknown => valuesOf(definitions, name).at(-1)
    const fallback = keyword('default') ?? null
    const type = { ...structure, logical: logicalOf(keyword('title'), keyword('connect.parameters')) }
    return annotate(type, {
      optional: isNullable || null,
      name: keyword('title'),
      doc: keyword('description'),
      version: keyword('connect.version'),
      parameters: keyword('connect.parameters'),
      default: fallback === null ? null : () => parseJson(JSON.stringify(fallback)),
    })
  }

  /** Follows `$ref`, `allOf`, and choices between one schema and null. There are no parts after any other choice. */
  #flatten(schemas: readonly unknown[]): { parts: JsonObject[]; isNullable: boolean } {
    // Depth first, so that the fields of a base precede those of its extension.
    const stack = schemas.toReversed()
    const seen = new Set<JsonObject>()
    const parts: JsonObject[] = []
    let isNullable = false
    while (stack.length > 0) {
      const schema = stack.pop()
      spend(STEP)
      if (!isObject(schema) || seen.has(schema)) continue
      seen.add(schema)
      if (this.#isConservative && 'allOf' in schema) return { parts: [], isNullable }
      const { $ref, allOf } = schema
      const branches = this.#branchesOf(schema)
      if (typeof $ref === 'string') stack.push(this.#document.find($ref, schema).schema)
      if (isOnlyReference(schema, this.#document.infoOf(schema).resource.draft)) continue
      const choices = branches.filter((choice) => !isObject(choice) || choice['type'] !== 'null')
      if (choices.length > 1) return { parts: [], isNullable }
      isNullable ||= choices.length < branches.length || typeNames(schema).includes('null')
      for (const inner of [...listOf(allOf), ...choices].reverse()) stack.push(inner)
      if (!this.#isConservative || choices.length === 0 || Array.isArray(schema['type'])) parts.push(schema)
    }
    return { parts, isNullable }
  }

  /** Omits a choice that only restricts values, such as between two formats, because it does not affect the type. */
  #branchesOf({ anyOf, oneOf = anyOf }: JsonObject): readonly unknown[] {
    const branches = listOf(oneOf)
    return this.#isConservative || branches.some(mayAffectType) ? branches : []
  }

  #structureOf(parts: readonly JsonObject[]): DataType {
    const explicit = parts.filter((part) => 'type' in part)
    const impliedTypes = this.#isConservative ? firstEnumType : typeNames
    const types = new Set(explicit.length > 0 ? explicit.flatMap(typeNames) : parts.flatMap(impliedTypes))
    types.delete('null')
    if (types.size > 1) return ANY
    const [type] = types
    const [hint] = valuesOf(parts, 'connect.type')
    if ((type ?? 'object') === 'object' && valuesOf(parts, 'properties').some(isObject)) {
      const isConditional =
        valuesOf(parts, 'allOf').length > 0 && CONDITIONAL.some((name) => valuesOf(parts, name).length > 0)
      return this.#structOf(parts, type === undefined || isConditional)
    }
    if (type === 'object')
      return { kind: 'map', keys: { kind: 'string' }, values: this.typeOf(valuesOf(parts, 'additionalProperties')) }
    if (type === 'array') return { kind: 'array', items: this.typeOf(valuesOf(parts, 'items')), isMap: hint === 'map' }
    const kind = (BY_HINT.get(hint) as PrimitiveType | undefined) ?? BY_TYPE.get(type)
    return kind === undefined ? ANY : { kind }
  }

  #structOf(parts: readonly JsonObject[], isPartial: boolean): DataType {
    const required = new Set(valuesOf(parts, 'required').flatMap(listOf))
    const properties = valuesOf(parts, 'properties')
      .filter(isObject)
      .flatMap((all) => Object.entries(all))
    const fields = Array.from(
      Map.groupBy(properties, ([name]) => name),
      ([name, entries]) => {
        const schemas = entries.map(([, schema]) => schema)
        const [index] = valuesOf(schemas.filter(isObject), 'connect.index')
        // Converters write every field, and they do not use `required`.
        const optional = (index === undefined && !required.has(name)) || null
        return { name, type: annotate(this.typeOf(schemas), { optional }), index: Number(index ?? 0) }
      },
    )
    return { kind: 'struct', fields: fields.sort((a, b) => a.index - b.index), isPartial }
  }
}

/** Charges for the items, because a definition is visited once for each reference to it. */
function listOf(value: unknown): readonly unknown[] {
  const items: readonly unknown[] = Array.isArray(value) ? value : []
  spend(items.length)
  return items
}

function mayAffectType(schema: unknown): boolean {
  if (!isObject(schema)) return true
  const keywords = Object.keys(schema)
  spend(STEP * (1 + keywords.length))
  return keywords.some((keyword) => !CONSTRAINT.test(keyword))
}

function valuesOf(parts: readonly JsonObject[], keyword: string): unknown[] {
  return parts.map((part) => part[keyword]).filter((value) => value !== undefined)
}

/** Without `type`, the allowed values imply it. */
function typeNames({ type, enum: values, const: constant }: JsonObject): readonly unknown[] {
  if (type !== undefined) return Array.isArray(type) ? listOf(type) : [type]
  return (constant === undefined ? listOf(values) : [constant]).map((value) => {
    if (value === null) return 'null'
    return numberOf(value) === null ? typeof value : 'number'
  })
}

function firstEnumType({ enum: values }: JsonObject): readonly unknown[] {
  return Array.isArray(values) ? [typeof values[0]] : []
}

function logicalOf(title: unknown, parameters: unknown): DataType['logical'] {
  if (title === LogicalType.decimal) {
    if (!isObject(parameters)) return { kind: 'decimal' }
    const { 'connect.decimal.precision': precision = 64, scale = 0 } = parameters
    return { kind: 'decimal', precision: Number(precision), scale: Number(scale) }
  }
  const kind = (['date', 'time', 'timestamp'] as const).find((time) => LogicalType[time] === title)
  return kind && { kind }
}
