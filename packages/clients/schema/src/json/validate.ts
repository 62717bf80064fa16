/**
 * Validates values against JSON Schema drafts 4 to 2020-12. Schemas are untrusted, so they are interpreted rather than
 * compiled to code.
 */
import { SchemaError } from '../format.ts'
import { isObject, type JsonObject, numberOf } from '../json-text.ts'
import { STEP_WORK, spendWork } from '../work.ts'
import { failedAssertion } from './assertions.ts'
import type { JsonDocument, ResolvedSchema, Resource } from './document.ts'
import { DEFERRED_SCHEMA } from './keywords.ts'
import { matches } from './pattern.ts'

/** Nested `anyOf` can take exponential time, so brokers bound the work spent on untrusted records. */
interface WorkBudget {
  /** The number of schemas that may still be applied. */
  left: number
}

const TOO_MUCH_WORK =
  'validation exceeded the work limit, because the schema has too many alternatives. Reduce the nesting of anyOf and oneOf'
const MAX_DEPTH = 1000

/** Returns the first violation with its path, or null. Throws RangeError or SchemaError. */
export function findViolation(
  { document, schema }: ResolvedSchema,
  value: unknown,
  path: string,
  work: WorkBudget = { left: Number.POSITIVE_INFINITY },
): string | null {
  return new Validator(document, work).apply(schema, value, path, null)
}

/** The properties or indexes evaluated so far. null if no `unevaluated…` keyword needs them. */
type Evaluated = Set<string | number> | null

const messageAt = (path: string, problem: string): string => `${path === '' ? 'the value' : path} ${problem}`
const hasUnevaluated = (keywords: JsonObject): boolean =>
  'unevaluatedProperties' in keywords || 'unevaluatedItems' in keywords
const listOf = (schemas: unknown): readonly unknown[] => (Array.isArray(schemas) ? schemas : [])

class Validator {
  readonly #document: JsonDocument
  readonly #work: WorkBudget
  /** The dynamic scope: the resource of each schema that is being applied, the outermost first. */
  readonly #scope: Resource[] = []

  constructor(document: JsonDocument, work: WorkBudget) {
    this.#document = document
    this.#work = work
  }

  /** Adds the evaluated keys to `outer` only if the value is valid. */
  apply(schema: unknown, value: unknown, path: string, outer: Evaluated): string | null {
    if (--this.#work.left < 0) throw new RangeError(TOO_MUCH_WORK)
    spendWork(STEP_WORK)
    if (!isObject(schema)) return schema === false ? messageAt(path, 'is not allowed') : null
    const { keywords, resource, problems } = this.#document.infoOf(schema)
    if (problems.length > 0) throw new SchemaError('INVALID_SCHEMA', `the schema cannot be checked: ${problems[0]}`)
    const broken = failedAssertion(keywords, value)
    if (broken !== null) return messageAt(path, broken)
    if (this.#scope.push(resource) > MAX_DEPTH) {
      throw new RangeError(
        `the data is nested more than ${MAX_DEPTH} levels deep, or the schema is infinitely recursive`,
      )
    }
    const evaluated: Evaluated = outer !== null || hasUnevaluated(keywords) ? new Set() : null
    const failure =
      this.#validateReferences(schema, keywords, value, path, evaluated) ??
      this.#validateCombinators(keywords, value, path, evaluated) ??
      this.#validateConditional(keywords, value, path, evaluated) ??
      this.#validateArray(keywords, value, path, evaluated, resource) ??
      (isObject(value) ? this.#validateProperties(keywords, value, path, evaluated) : null) ??
      (evaluated === null ? null : this.#validateUnevaluated(keywords, value, path, evaluated))
    this.#scope.pop()
    if (failure !== null || outer === null) return failure
    spendWork(evaluated!.size)
    for (const key of evaluated!) outer.add(key)
    return null
  }

  #validateArray(
    keywords: JsonObject,
    value: unknown,
    path: string,
    evaluated: Evaluated,
    { draft }: Resource,
  ): string | null {
    if (!Array.isArray(value)) return null
    return (
      this.#validateItems(keywords, value, path, evaluated) ??
      this.#validateContains(keywords, value, path, draft === 2019 ? null : evaluated)
    )
  }

  #validateReferences(
    schema: JsonObject,
    keywords: JsonObject,
    value: unknown,
    path: string,
    evaluated: Evaluated,
  ): string | null {
    for (const keyword of ['$ref', '$dynamicRef', '$recursiveRef']) {
      const reference = keywords[keyword] as string | undefined
      if (reference === undefined) continue
      const failure = this.apply(this.#resolveReference(keyword, reference, schema), value, path, evaluated)
      if (failure !== null) return failure
    }
    return DEFERRED_SCHEMA in schema ? this.apply(schema[DEFERRED_SCHEMA], value, path, evaluated) : null
  }

  /** If a dynamic reference leads to a dynamic anchor, the outermost resource with the same anchor replaces it. */
  #resolveReference(keyword: string, reference: string, from: JsonObject): unknown {
    const { schema } = this.#document.find(reference, from)
    if (keyword === '$ref') return schema
    const name = reference.slice(reference.indexOf('#') + 1)
    const [anchor, expected] = keyword === '$dynamicRef' ? ['$dynamicAnchor', name] : ['$recursiveAnchor', true]
    const isAnchor = (candidate: unknown): boolean => isObject(candidate) && candidate[anchor] === expected
    if (!isAnchor(schema)) return schema
    spendWork(this.#scope.length)
    return (
      this.#scope.map(({ root, anchors }) => (expected === true ? root : anchors.get(name))).find(isAnchor) ?? schema
    )
  }

  #validateCombinators(
    { allOf, anyOf, oneOf, not }: JsonObject,
    value: unknown,
    path: string,
    evaluated: Evaluated,
  ): string | null {
    for (const part of listOf(allOf)) {
      const failure = this.apply(part, value, path, evaluated)
      if (failure !== null) return failure
    }
    if (anyOf !== undefined) {
      let [fits, first]: [boolean, string | null] = [false, null]
      for (const part of listOf(anyOf)) {
        const failure = this.apply(part, value, path, evaluated)
        fits ||= failure === null
        first ??= failure
        if (fits && evaluated === null) break
      }
      if (!fits) return first ?? messageAt(path, 'is not allowed')
    }
    if (oneOf !== undefined) {
      const failure = listOf(oneOf).map((part) => this.apply(part, value, path, evaluated))
      const fitting = failure.filter((violation) => violation === null).length
      if (fitting !== 1) {
        return (
          (fitting === 0 && failure[0]) || messageAt(path, `matches ${fitting} schemas of oneOf instead of exactly one`)
        )
      }
    }
    const isForbidden = not !== undefined && this.apply(not, value, path, null) === null
    return isForbidden ? messageAt(path, 'matches the schema in "not"') : null
  }

  #validateConditional(keywords: JsonObject, value: unknown, path: string, evaluated: Evaluated): string | null {
    if (keywords['if'] === undefined) return null
    const branch = this.apply(keywords['if'], value, path, evaluated) === null ? keywords['then'] : keywords['else']
    return this.apply(branch ?? true, value, path, evaluated)
  }

  #validateItems(keywords: JsonObject, values: readonly unknown[], path: string, evaluated: Evaluated): string | null {
    const { items, prefixItems, additionalItems } = keywords
    const [first, rest] = Array.isArray(items) ? [listOf(items), additionalItems] : [listOf(prefixItems), items]
    const count = rest === undefined ? Math.min(first.length, values.length) : values.length
    for (let at = 0; at < count; at++) {
      const failure = this.apply(first[at] ?? rest, values[at], `${path}[${at}]`, null)
      if (failure !== null) return failure
      evaluated?.add(at)
    }
    return null
  }

  #validateContains(
    keywords: JsonObject,
    values: readonly unknown[],
    path: string,
    evaluated: Evaluated,
  ): string | null {
    const { contains, minContains, maxContains } = keywords
    if (contains === undefined) return null
    const fitting = [...values.keys()].filter((index) => this.apply(contains, values[index], path, null) === null)
    for (const at of fitting) evaluated?.add(at)
    const minMatches = numberOf(minContains) ?? 1
    const maxMatches = numberOf(maxContains) ?? values.length
    if (fitting.length > maxMatches) return messageAt(path, `violates maxContains ${maxMatches}`)
    if (fitting.length >= minMatches) return null
    return messageAt(
      path,
      minMatches === 1 ? 'has no item that matches "contains"' : `violates minContains ${minMatches}`,
    )
  }

  #validateProperties(keywords: JsonObject, value: JsonObject, path: string, evaluated: Evaluated): string | null {
    const { properties, patternProperties, additionalProperties, propertyNames } = keywords
    const patterns = isObject(patternProperties) ? Object.entries(patternProperties) : []
    const dependent = [keywords['dependentSchemas'], keywords['dependencies']].filter(isObject)
    spendWork(STEP_WORK * patterns.length)
    for (const [name, item] of Object.entries(value)) {
      spendWork(STEP_WORK)
      const at = path === '' ? name : `${path}.${name}`
      if (propertyNames !== undefined && this.apply(propertyNames, name, at, null) !== null) {
        return `the name "${at}" is not allowed`
      }
      const schemas = patterns.filter(([pattern]) => matches(pattern, name)).map(([, schema]) => schema)
      if (isObject(properties) && Object.hasOwn(properties, name)) schemas.push(properties[name])
      if (schemas.length === 0 && additionalProperties !== undefined) schemas.push(additionalProperties)
      for (const schema of schemas) {
        const failure = this.apply(schema, item, at, null)
        if (failure !== null) return failure
        evaluated?.add(name)
      }
      for (const all of dependent) {
        const failure = Object.hasOwn(all, name) ? this.apply(all[name], value, path, evaluated) : null
        if (failure !== null) return failure
      }
    }
    return null
  }

  #validateUnevaluated(
    keywords: JsonObject,
    value: unknown,
    path: string,
    evaluated: Set<string | number>,
  ): string | null {
    const isArray = Array.isArray(value)
    const schema = keywords[isArray ? 'unevaluatedItems' : 'unevaluatedProperties']
    if (schema === undefined || !(isArray || isObject(value))) return null
    for (const [key, item] of isArray ? value.entries() : Object.entries(value)) {
      if (evaluated.has(key)) continue
      const at = isArray ? `${path}[${key}]` : path === '' ? String(key) : `${path}.${key}`
      const failure = this.apply(schema, item, at, null)
      if (failure !== null) return failure
      evaluated.add(key)
    }
    return null
  }
}
