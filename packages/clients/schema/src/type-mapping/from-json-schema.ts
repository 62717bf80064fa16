import { parseJson } from '@ottla/base'
import { SchemaError } from '../format.ts'
import type { JsonDocument } from '../json/document.ts'
import { DEFERRED_SCHEMA, isOnlyReference } from '../json/keywords.ts'
import { exactIntegerOf, isObject, type JsonObject, numberOf, sortedJson } from '../json-text.ts'
import { STEP_WORK, spendWork, withBudget } from '../work.ts'
import { LogicalType } from './connect-schema.ts'
import { ANY, annotate, type DataType, Expansion, type PrimitiveType } from './data-type.ts'
import { PRIMITIVES } from './to-json-schema.ts'

const PRIMITIVE_BY_JSON_TYPE = new Map<unknown, PrimitiveType>([
  ['integer', 'int64'],
  ['number', 'double'],
  ['boolean', 'boolean'],
  ['string', 'string'],
])
const PRIMITIVE_BY_HINT = new Map<unknown, string>(
  Object.entries(PRIMITIVES).map(([kind, [, hint = kind]]) => [hint, kind]),
)
const CONSTRAINT_KEYWORD = /^(?:required|format|pattern|multipleOf|not|description)$|^(?:min|max|exclusive)/

/** The work for each further schema that is merged into a type, because every keyword is searched in all of them. */
const MERGE_WORK = 10 * STEP_WORK
const ITEM_WORK = STEP_WORK / 2

/**
 * - `full` infers a type wherever possible.
 * - `conservative` gives `any` if the type depends on `allOf`, `const` or the siblings of a choice, and omits
 *   conditional properties.
 * - `inline` ignores `$ref`, `allOf`, `enum`, `const` and conditional properties.
 */
type Inference = 'full' | 'conservative' | 'inline'

/** JSON is readable without its type, so a schema that is too large has the type `any`. */
export function fromJsonSchema(document: JsonDocument, maxTypes: number, inference: Inference = 'full'): DataType {
  try {
    return withBudget('mapping the types', () => new Mapper(document, maxTypes, inference).typeOf([document.root]))
  } catch (error) {
    if (error instanceof RangeError || error instanceof SchemaError) return ANY
    throw error
  }
}

/** The names that the root object must always contain. The annotation `optional` also covers nullable properties. */
export function requiredProperties(document: JsonDocument): ReadonlySet<unknown> {
  return withBudget('mapping the types', () => new Mapper(document, 0, 'full').requiredOf(document.root))
}

class Mapper {
  readonly #document: JsonDocument
  readonly #expansion: Expansion
  readonly #inference: Inference
  readonly #ids = new Map<JsonObject, number>()

  constructor(document: JsonDocument, maxTypes: number, inference: Inference) {
    this.#inference = inference
    this.#document = document
    this.#expansion = new Expansion(maxTypes)
  }

  /** The type of a value that satisfies all of `schemas`. Its `variants` apply conditionally, and only add fields. */
  typeOf(schemas: readonly unknown[], variants: readonly unknown[] = []): DataType {
    this.#expansion.count()
    const { parts, isNullable } = this.#flatten(schemas)
    spendWork(MERGE_WORK * Math.max(0, parts.length - 2))
    const definitions = parts.filter((part) =>
      ['type', 'properties', 'items', 'enum', 'const'].some((name) => name in part),
    )
    for (const part of definitions) {
      if (!this.#ids.has(part)) this.#ids.set(part, this.#ids.size)
    }
    // A parent and its child may extend the same base, so only the same combination is a recursion.
    const key = definitions.map((part) => this.#ids.get(part)).join()
    const structure = this.#expansion.expand(key, () => this.#structureOf(parts, this.#variantsOf(parts, variants)))
    if (structure === ANY) return ANY
    const keyword = (name: string): unknown => valuesOf(definitions, name).at(-1)
    const fallback = keyword('default') ?? null
    const type = { ...structure, logical: logicalTypeOf(keyword('title'), keyword('connect.parameters')) }
    return annotate(type, {
      optional: isNullable || null,
      name: keyword('title'),
      doc: keyword('description'),
      version: keyword('connect.version'),
      parameters: keyword('connect.parameters'),
      default: fallback === null ? null : () => parseJson(JSON.stringify(fallback)),
    })
  }

  requiredOf(schema: unknown): ReadonlySet<unknown> {
    return new Set(valuesOf(this.#flatten([schema]).parts, 'required').flatMap(listOf))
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
      spendWork(STEP_WORK)
      if (!isObject(schema) || seen.has(schema)) continue
      seen.add(schema)
      if (DEFERRED_SCHEMA in schema) stack.push(schema[DEFERRED_SCHEMA])
      if (this.#inference === 'conservative' && 'allOf' in schema) return { parts: [], isNullable }
      const { $ref, allOf } = this.#inference === 'inline' ? {} : schema
      const branches = this.#branchesOf(schema)
      if (typeof $ref === 'string') stack.push(this.#document.find($ref, schema).schema)
      if (isOnlyReference(schema, this.#document.infoOf(schema).resource.draft)) continue
      const choices = branches.filter((choice) => !isObject(choice) || choice['type'] !== 'null')
      if (choices.length > 1) return { parts: [], isNullable }
      isNullable ||= choices.length < branches.length || typeNames(schema).includes('null')
      for (const inner of [...listOf(allOf), ...choices].reverse()) stack.push(inner)
      if (this.#inference !== 'conservative' || choices.length === 0 || Array.isArray(schema['type'])) {
        parts.push(schema)
      }
    }
    return { parts, isNullable }
  }

  /** Omits a choice that only restricts values, such as between two formats, because it does not affect the type. */
  #branchesOf({ anyOf, oneOf = anyOf }: JsonObject): readonly unknown[] {
    const branches = listOf(oneOf)
    return this.#inference === 'conservative' || branches.some(mayAffectType) ? branches : []
  }

  /** All schemas that apply to the value only under a condition. */
  #variantsOf(parts: readonly JsonObject[], inherited: readonly unknown[]): JsonObject[] {
    if (this.#inference !== 'full') return []
    const variants = new Set([...inherited, ...parts.flatMap(conditionalSchemas)].filter(isObject))
    // The iterator of a set also visits the items that the loop adds.
    for (const variant of variants) {
      spendWork(MERGE_WORK)
      const { $ref, allOf, anyOf, oneOf } = variant
      const nested = [...conditionalSchemas(variant), ...[allOf, anyOf, oneOf].flatMap(listOf)]
      if (typeof $ref === 'string') nested.push(this.#document.find($ref, variant).schema)
      for (const schema of nested.filter(isObject)) variants.add(schema)
    }
    return [...variants]
  }

  /** The type names of each part that restricts them. */
  #allowedTypes(parts: readonly JsonObject[]): (readonly unknown[])[] {
    const explicit = parts.filter((part) => 'type' in part)
    if (explicit.length > 0 || this.#inference === 'inline') return explicit.map(typeNames)
    return parts.map(this.#inference === 'conservative' ? firstEnumType : typeNames).filter((names) => names.length > 0)
  }

  #structureOf(parts: readonly JsonObject[], variants: readonly JsonObject[]): DataType {
    const allowed = this.#allowedTypes(parts)
    const types = commonTypes(allowed)
    if (allowed.length > 0 && types.length !== 1) return ANY
    const [type] = types
    const [hint] = valuesOf(parts, 'connect.type')
    if ((type ?? 'object') === 'object' && valuesOf(parts, 'properties').some(isObject)) {
      return this.#structOf(parts, variants, type === undefined)
    }
    const typeAt = (keyword: string): DataType => this.typeOf(valuesOf(parts, keyword), valuesOf(variants, keyword))
    if (type === 'object') {
      const patterns = valuesOf(parts, 'patternProperties')
        .flatMap(entriesOf)
        .map(([, schema]) => schema)
      return { kind: 'map', keys: { kind: 'string' }, values: this.#widen(typeAt('additionalProperties'), patterns) }
    }
    if (type === 'array') {
      const prefix = valuesOf(parts, 'prefixItems').flatMap(listOf)
      return { kind: 'array', items: this.#widen(typeAt('items'), prefix), isMap: hint === 'map' }
    }
    // A numeric hint on a string would make valid documents unreadable.
    if (this.#inference === 'full' && type === 'string' && hint !== 'bytes') return { kind: 'string' }
    const kind = (PRIMITIVE_BY_HINT.get(hint) as PrimitiveType | undefined) ?? PRIMITIVE_BY_JSON_TYPE.get(type)
    return kind === undefined ? ANY : { kind }
  }

  /** The element type of a collection in which some elements follow one of `exceptions` instead of `type`. */
  #widen(type: DataType, exceptions: readonly unknown[]): DataType {
    if (type === ANY || exceptions.length === 0 || this.#inference === 'inline') return type
    const others = exceptions.filter((schema) => schema !== false).map((schema) => this.typeOf([schema]))
    const signature = signatureOf(type)
    const fits = (other: DataType): boolean =>
      signatureOf(other) === signature || (type.kind === 'double' && other.kind === 'int64')
    if (!others.every(fits)) return ANY
    return annotate(type, { optional: others.some((other) => other.annotations?.optional === true) || null })
  }

  #structOf(parts: readonly JsonObject[], variants: readonly JsonObject[], isPartial: boolean): DataType {
    const required = new Set(valuesOf(parts, 'required').flatMap(listOf))
    const properties = propertiesOf(parts)
    const conditional = propertiesOf(variants)
    const fields = Array.from(properties, ([name, schemas]) => {
      const [index] = valuesOf(schemas.filter(isObject), 'connect.index')
      // Converters write every field, and they do not use `required`.
      const optional = (index === undefined && !required.has(name)) || null
      const type = annotate(this.typeOf(schemas, conditional.get(name)), { optional })
      return { name, type, index: Number(index ?? 0) }
    }).sort((a, b) => a.index - b.index)
    for (const [name, schemas] of conditional) {
      const alternatives = schemas.filter((schema) => schema !== false)
      if (properties.has(name) || alternatives.length === 0) continue
      fields.push({ name, type: this.#conditionalType(alternatives), index: fields.length })
    }
    return { kind: 'struct', fields, isPartial }
  }

  /** The optional type on which all alternatives agree, or else `any`. */
  #conditionalType(alternatives: readonly unknown[]): DataType {
    const [first = ANY, ...others] = alternatives
      .filter(mayAffectType)
      .map((schema): DataType => ({ ...this.typeOf([schema]), annotations: {} }))
    return annotate(others.every((other) => sortedJson(other) === sortedJson(first)) ? first : ANY, { optional: true })
  }
}

/** Ignores the type's own annotations, and the descriptions of nested types. */
function signatureOf(type: DataType): string {
  return JSON.stringify({ ...type, annotations: undefined }, (key, value: unknown) => {
    if (key === 'doc') return undefined
    spendWork(STEP_WORK + key.length + (typeof value === 'string' ? value.length : 0))
    return value
  })
}

function conditionalSchemas(schema: JsonObject): readonly unknown[] {
  const { dependencies, dependentSchemas = dependencies } = schema
  const dependent = entriesOf(dependentSchemas).map(([, inner]) => inner)
  return 'if' in schema ? [schema['then'], schema['else'], ...dependent] : dependent
}

/** The schemas of each property. */
function propertiesOf(parts: readonly JsonObject[]): Map<string, unknown[]> {
  const byName = Map.groupBy(valuesOf(parts, 'properties').flatMap(entriesOf), ([name]) => name)
  return new Map(Array.from(byName, ([name, entries]) => [name, entries.map(([, schema]) => schema)]))
}

/** The types except null that every list allows. An integer is also a number. */
function commonTypes(lists: readonly (readonly unknown[])[]): unknown[] {
  const sets = lists.map((list) => new Set(list))
  return [...new Set(lists.flat())].filter(
    (type) => type !== 'null' && sets.every((set) => set.has(type) || (type === 'integer' && set.has('number'))),
  )
}

function entriesOf(value: unknown): [string, unknown][] {
  const entries = isObject(value) ? Object.entries(value) : []
  spendWork(STEP_WORK * entries.length)
  return entries
}

/** Charges for the items, because a definition is visited once for each reference to it. */
function listOf(value: unknown): readonly unknown[] {
  const items: readonly unknown[] = Array.isArray(value) ? value : []
  spendWork(ITEM_WORK * items.length)
  return items
}

function mayAffectType(schema: unknown): boolean {
  if (!isObject(schema)) return true
  const keywords = Object.keys(schema)
  spendWork(STEP_WORK * (1 + keywords.length))
  return keywords.some((keyword) => !CONSTRAINT_KEYWORD.test(keyword))
}

function valuesOf(parts: readonly JsonObject[], keyword: string): unknown[] {
  return parts.map((part) => part[keyword]).filter((value) => value !== undefined)
}

/** Without `type`, the allowed values imply it. */
function typeNames({ type, enum: values, const: constant }: JsonObject): readonly unknown[] {
  if (type !== undefined) return Array.isArray(type) ? listOf(type) : [type]
  const allowed = constant === undefined ? listOf(values) : [constant]
  const numeric = allowed.every((value) => numberOf(value) === null || isInt64(value)) ? 'integer' : 'number'
  return allowed.map((value) => {
    if (value === null) return 'null'
    if (Array.isArray(value)) return 'array'
    return numberOf(value) === null ? typeof value : numeric
  })
}

function isInt64(value: unknown): boolean {
  const integer = exactIntegerOf(value)
  return integer !== null && integer >= -(2 ** 63) && integer < 2 ** 63
}

/** The type of the first value, unless the values have several types. */
function firstEnumType({ enum: values }: JsonObject): readonly unknown[] {
  if (!Array.isArray(values)) return []
  const types = commonTypes([typeNames({ enum: values })])
  return types.length > 1 ? types : [typeof values[0]]
}

function logicalTypeOf(title: unknown, parameters: unknown): DataType['logical'] {
  if (title === LogicalType.decimal) {
    if (!isObject(parameters)) return { kind: 'decimal' }
    const { 'connect.decimal.precision': precision = 64, scale = 0 } = parameters
    return { kind: 'decimal', precision: Number(precision), scale: Number(scale) }
  }
  const kind = (['date', 'time', 'timestamp'] as const).find((time) => LogicalType[time] === title)
  return kind && { kind }
}
