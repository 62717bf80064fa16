/**
 * Through `$ref`, `allOf` and alternatives, several schemas can describe one value. A shape merges them, so that each
 * value is visited once with all its tags.
 */
import type { JsonDocument } from '../json/document.ts'
import { DEFERRED_SCHEMA } from '../json/keywords.ts'
import { matches } from '../json/pattern.ts'
import { findViolation } from '../json/validate.ts'
import { isObject, type JsonObject } from '../json-text.ts'
import { isPlainObject } from '../plain-object.ts'
import { STEP_WORK, spendWork } from '../work.ts'
import { type FieldType, INLINE_TAGS, type Member, type Shape, tagsIn } from './shape.ts'

const LEAF_TYPES: Readonly<Record<string, FieldType>> = {
  string: 'STRING',
  integer: 'INT',
  number: 'DOUBLE',
  boolean: 'BOOLEAN',
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
const objectOf = (value: unknown): JsonObject => (isObject(value) ? value : {})

/** `path` is the full name: `$.address.street`. Items of a list have the name of the list. */
export function jsonShape(document: JsonDocument, schemas: readonly unknown[] = [document.root], path = '$'): Shape {
  const fits = (schema: unknown, value: unknown): boolean => findViolation({ document, schema }, value, '') === null
  return {
    type: 'COMBINED',
    choose(value) {
      // A ciphertext may fit no alternative, for example because of a pattern.
      const chooseBranches = (branches: readonly unknown[]): readonly unknown[] => {
        const fitting = branches.filter((branch) => fits(branch, value))
        return fitting.length === 0 ? branches : fitting
      }
      const all = expandSchemas(document, schemas, chooseBranches)
      const shape = {
        ...shapeOf(document, all, path, typeOf(value, all)),
        get isNullable(): boolean {
          return schemas.every((schema) => fits(schema, null))
        },
      }
      return { shape, value, wrapper: null }
    },
    allowedShapes() {
      const all = expandSchemas(document, schemas, (branches) => branches)
      return [shapeOf(document, all, path, 'RECORD'), shapeOf(document, all, path, 'ARRAY')]
    },
    inner() {
      const all = expandSchemas(document, schemas, (branches) => branches)
      const named = new Set(all.flatMap(({ type }) => tagsIn(type)))
      const has = (...keywords: string[]): boolean =>
        all.some((subschema) => keywords.some((name) => name in subschema))
      const types: FieldType[] = [...named].flatMap((name) => LEAF_TYPES[name] ?? [])
      if (named.has('object') || has('properties')) types.push('RECORD')
      if (named.has('array') || has('items', 'prefixItems')) types.push('ARRAY')
      const isNullable = schemas.every((schema) => fits(schema, null))
      return (types.length === 0 ? ['STRING' as const] : types).map((type) => ({
        ...shapeOf(document, all, path, type),
        isNullable,
      }))
    },
  }
}

function typeOf(value: unknown, all: readonly JsonObject[]): FieldType {
  if (value === null) return 'NULL'
  if (Array.isArray(value)) return 'ARRAY'
  if (isPlainObject(value)) return 'RECORD'
  if (typeof value === 'string' || typeof value === 'boolean') return LEAF_TYPES[typeof value]!
  const isWhole = typeof value === 'bigint' || Number.isSafeInteger(value)
  return isWhole && !all.some(({ type }) => tagsIn(type).includes('number')) ? 'INT' : 'DOUBLE'
}

function expandSchemas(
  document: JsonDocument,
  schemas: readonly unknown[],
  chooseBranches: (branches: readonly unknown[]) => readonly unknown[],
): JsonObject[] {
  const all = new Set(schemas.filter(isObject))
  for (const schema of all) {
    spendWork(STEP_WORK)
    const { $ref, $dynamicRef, allOf, anyOf, oneOf, dependentSchemas } = schema
    const referred = tagsIn([$ref, $dynamicRef]).map((reference) => document.find(reference, schema).schema)
    const conditional = [schema['then'], schema['else'], ...Object.values(objectOf(dependentSchemas))]
    const inner = [
      ...referred,
      schema[DEFERRED_SCHEMA],
      ...listOf(allOf),
      ...chooseBranches(listOf(anyOf)),
      ...chooseBranches(listOf(oneOf)),
      ...conditional,
    ]
    for (const subschema of inner) {
      if (isObject(subschema)) all.add(subschema)
    }
  }
  return [...all]
}

function shapeOf(document: JsonDocument, all: readonly JsonObject[], path: string, type: FieldType): Shape {
  const common = { type, tags: all.flatMap((subschema) => tagsIn(subschema[INLINE_TAGS])), identity: all.at(-1) }
  if (type === 'ARRAY') {
    const items = all.flatMap(({ items: each, prefixItems, additionalItems }) =>
      [each, prefixItems, additionalItems].flat(),
    )
    return { ...common, inner: () => [jsonShape(document, items.filter(isObject), path)] }
  }
  if (type !== 'RECORD') return common
  const member = (name: string, schemas: readonly unknown[]): Member => {
    spendWork(STEP_WORK * (1 + all.length))
    const fullName = `${path}.${name}`
    return { name, fullName, tags: [], shape: jsonShape(document, schemas, fullName) }
  }
  const named = (name: string): Member =>
    member(
      name,
      all.flatMap((subschema) => schemasOfProperty(subschema, name)),
    )
  const members = (value?: object): Member[] => {
    if (value !== undefined) return Object.keys(value).map(named)
    const names = new Set(all.flatMap(({ properties }) => Object.keys(objectOf(properties))))
    const others = all
      .flatMap((subschema) => [
        subschema['additionalProperties'],
        ...Object.values(objectOf(subschema['patternProperties'])),
      ])
      .filter(isObject)
    return [...Array.from(names, named), ...(others.length === 0 ? [] : [member('*', others)])]
  }
  return { ...common, members }
}

function schemasOfProperty(
  { properties, patternProperties, additionalProperties }: JsonObject,
  name: string,
): unknown[] {
  const found = Object.entries(objectOf(patternProperties)).flatMap(([pattern, subschema]) =>
    matches(pattern, name) ? [subschema] : [],
  )
  if (Object.hasOwn(objectOf(properties), name)) found.push(objectOf(properties)[name])
  return found.length > 0 || additionalProperties === undefined ? found : [additionalProperties]
}
