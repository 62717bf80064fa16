/**
 * A Standard Schema usually strips unknown properties: it reads like an open JSON Schema, and writes like a closed one.
 * JSON Schema cannot say that, and a registry lets only a closed object gain properties, and only an open one lose
 * them. A template therefore leaves the choice open, until it is fitted to the previous version of a subject.
 */
import { DEFERRED_SCHEMA } from '../json/keywords.ts'
import { isObject, type JsonObject, sortedJson } from '../json-text.ts'

/** A JSON Schema without defaults, in which `additionalProperties` can also be `STRIPPED`. */
export type SchemaTemplate = JsonObject

const STRIPPED = 'stripped'
const SCHEMA_MAPS = ['properties', 'patternProperties', 'definitions', '$defs']
const SCHEMA_VALUES = 'items additionalItems additionalProperties propertyNames not anyOf oneOf allOf'.split(' ')

type Visitor = (schema: JsonObject, keyword: string, key: string | number | null) => unknown

function mapSubschemas(schema: JsonObject, visitor: Visitor): Record<string, unknown> {
  const mapKeyword = (keyword: string, value: unknown): unknown => {
    const visit = (inner: unknown, key: string | number | null): unknown =>
      isObject(inner) ? visitor(inner, keyword, key) : inner
    if (SCHEMA_MAPS.includes(keyword) && isObject(value)) {
      return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, visit(inner, name)]))
    }
    if (!SCHEMA_VALUES.includes(keyword) && keyword !== DEFERRED_SCHEMA) return value
    return Array.isArray(value) ? value.map(visit) : visit(value, null)
  }
  return Object.fromEntries(Object.entries(schema).map(([keyword, value]) => [keyword, mapKeyword(keyword, value)]))
}

const objectOf = (value: unknown): JsonObject => (isObject(value) ? value : {})
const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
const requiredOf = ({ required }: JsonObject): readonly string[] => listOf(required).map(String)
const isEmpty = (schema: unknown): boolean => schema === true || (isObject(schema) && Object.keys(schema).length === 0)
const isOpen = ({ additionalProperties = true }: JsonObject): boolean => isEmpty(additionalProperties)

/**
 * `input` describes what a library's schema accepts. Its defaults are dropped, because a constant cannot be told from
 * the result of a function, such as a random id. With `strips`, an object strips unless it says otherwise.
 */
export function toTemplate(input: JsonObject, strips: boolean): SchemaTemplate {
  // Each part of an intersection must allow the properties of the others, also if it is a shared definition.
  let hasIntersection = false
  const convert = ({ default: _default, ...schema }: JsonObject, mayStrip: boolean): JsonObject => {
    const isIntersection = Array.isArray(schema['allOf']) && schema['allOf'].length > 1
    hasIntersection ||= isIntersection
    const result = mapSubschemas(schema, (inner, keyword) =>
      convert(inner, mayStrip && !isIntersection && !(hasIntersection && /^(definitions|\$defs)$/.test(keyword))),
    )
    if (mayStrip && 'properties' in result) result['additionalProperties'] ??= STRIPPED
    return result
  }
  const template = convert(input, strips)
  return hasIntersection ? convert(input, strips) : template
}

export interface FitOptions {
  /** Whether a stripping object without a previous version is open. */
  readonly opens?: boolean
  /** Whether the properties that only the previous version has stay, as optional ones. */
  readonly keepsRemoved?: boolean
  /**
   * An open object can gain only a property that allows any value. `deferred` declares a new optional one in that way,
   * with its schema in an annotation. Default: `typed`.
   */
  readonly additions?: 'typed' | 'deferred' | 'omitted'
}

/** Returns the JSON Schema for a template. Each stripping object is as open as it was in `previous`. */
export function fitTemplate(template: SchemaTemplate, previous: JsonObject = {}, options: FitOptions = {}): JsonObject {
  const { opens = false, keepsRemoved = false, additions = 'typed' } = options
  const wasOpen = 'properties' in previous && isOpen(previous)
  const result = mapSubschemas(template, (inner, keyword, key) => {
    const before = counterpartOf(inner, previous[keyword], key)
    const wasDeferred = before !== undefined && DEFERRED_SCHEMA in before
    const fitted = fitTemplate(inner, wasDeferred ? objectOf(before[DEFERRED_SCHEMA]) : before, options)
    if (keyword !== 'properties' || additions === 'typed') return fitted
    const isAddition = wasOpen && before === undefined && !requiredOf(template).includes(key as string)
    if (isAddition && additions === 'omitted') return {}
    return wasDeferred || (isAddition && !isEmpty(fitted)) ? { [DEFERRED_SCHEMA]: fitted } : fitted
  })
  const strips = template['additionalProperties'] === STRIPPED
  if (strips) result['additionalProperties'] = 'properties' in previous ? wasOpen : opens
  if (!keepsRemoved) return result
  // A strict object really cannot read a record with a removed property.
  const kept = [
    'definitions',
    '$defs',
    ...('properties' in template && (strips || isOpen(template)) ? ['properties'] : []),
  ]
  for (const keyword of kept.filter((name) => name in previous)) {
    const own = objectOf(result[keyword])
    const removed = Object.entries(objectOf(previous[keyword])).filter(([name]) => !Object.hasOwn(own, name))
    result[keyword] = { ...own, ...Object.fromEntries(removed) }
  }
  return result
}

/** The branches of a union can move, so they are identified by their type and their discriminator. */
function counterpartOf(schema: JsonObject, previous: unknown, key: string | number | null): JsonObject | undefined {
  const signatureOf = ({ type, properties }: JsonObject): string =>
    sortedJson([type ?? null, Object.values(objectOf(properties)).flatMap((inner) => objectOf(inner)['const'] ?? [])])
  if (typeof key === 'number') {
    const branches = listOf(previous)
    return [branches[key], ...branches].filter(isObject).find((branch) => signatureOf(branch) === signatureOf(schema))
  }
  const found = key === null ? previous : Object.hasOwn(objectOf(previous), key) && objectOf(previous)[key]
  return isObject(found) ? found : undefined
}

/** Ignores defaults, and treats a property with one as optional, because earlier releases registered it as required. */
export function isEquivalent(schema: JsonObject, other: JsonObject): boolean {
  const normalize = ({ default: _default, ...rest }: JsonObject): JsonObject => {
    const properties = objectOf(rest['properties'])
    return {
      ...mapSubschemas(rest, normalize),
      ...(isOpen(rest) && { additionalProperties: true }),
      required: requiredOf(rest)
        .filter((name) => !('default' in objectOf(properties[name])))
        .sort(),
    }
  }
  return sortedJson(normalize(schema)) === sortedJson(normalize(other))
}

/** True if `schema` has a property, at any depth, that `previous` does not have. */
export function addsProperties(schema: JsonObject, previous: JsonObject): boolean {
  const namesIn = (root: JsonObject, path = '', names: string[] = []): string[] => {
    mapSubschemas(root, (inner, keyword, key) => {
      const at = keyword === 'properties' ? `${path}/${key}` : path
      return namesIn(inner, at, names).push(at)
    })
    return names
  }
  const known = new Set(namesIn(previous))
  return namesIn(schema).some((name) => name !== '' && !known.has(name))
}
