/**
 * Validates values against JSON Schema drafts 4 to 2020-12. Schemas are untrusted, so they are interpreted rather than
 * compiled to code.
 */
import { SchemaError } from '../format.ts'
import { isObject, type JsonObject, numberOf } from '../json-text.ts'
import { STEP, spend } from '../work.ts'
import { failedAssertion } from './assertions.ts'
import type { JsonDocument, ResolvedSchema, Resource } from './document.ts'
import { matches } from './pattern.ts'

/** Nested `anyOf` can take exponential time, so brokers bound the work spent on untrusted records. */
interface Work {
  /** The number of schemas that may still be applied. */
  left: number
}

const TOO_MUCH_WORK =
  'the check takes too long, because the schema has too many alternatives. Use fewer anyOf and oneOf inside each other'
const MAX_DEPTH = 1000

/** Returns the first violation with its path, or null. Throws RangeError or SchemaError. */
export function violation(
  { document, schema }: ResolvedSchema,
  value: unknown,
  path: string,
  work: Work = { left: Number.POSITIVE_INFINITY },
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
  readonly #work: Work
  /** The dynamic scope: the resource of each schema that is being applied, the outermost first. */
  readonly #scope: Resource[] = []

  constructor(document: JsonDocument, work: Work) {
    this.#document = document
    this.#work = work
  }

  /** Adds the evaluated keys to `outer` only if the value is valid. */
  apply(schema: unknown, value: unknown, path: string, outer: Evaluated): string | null {
    if (--this.#work.left < 0) throw new RangeError(TOO_MUCH_WORK)
    spend(STEP)
    if (!isObject(schema)) return schema === false ? messageAt(path, 'is not allowed') : null
    const { keywords, resource, problems } = this.#document.infoOf(schema)
    if (problems.length > 0) throw new SchemaError('INVALID_SCHEMA', `the schema cannot be checked: ${problems[0]}`)
    const broken = failedAssertion(keywords, value)
    if (broken !== null) return messageAt(path, broken)
    if (this.#scope.push(resource) > MAX_DEPTH) {
      throw new RangeError(`the data has more than ${MAX_DEPTH} levels, or the schema refers to itself without an end`)
    }
    const own: Evaluated = outer !== null || hasUnevaluated(keywords) ? new Set() : null
    const found =
      this.#references(schema, keywords, value, path, own) ??
      this.#combinations(keywords, value, path, own) ??
      this.#condition(keywords, value, path, own) ??
      this.#array(keywords, value, path, own, resource) ??
      (isObject(value) ? this.#properties(keywords, value, path, own) : null) ??
      (own === null ? null : this.#unevaluated(keywords, value, path, own))
    this.#scope.pop()
    if (found !== null || outer === null) return found
    spend(own!.size)
    for (const key of own!) outer.add(key)
    return null
  }

  #array(keywords: JsonObject, value: unknown, path: string, own: Evaluated, { draft }: Resource): string | null {
    if (!Array.isArray(value)) return null
    return this.#items(keywords, value, path, own) ?? this.#contains(keywords, value, path, draft === 2019 ? null : own)
  }

  #references(schema: JsonObject, keywords: JsonObject, value: unknown, path: string, own: Evaluated): string | null {
    for (const keyword of ['$ref', '$dynamicRef', '$recursiveRef']) {
      const reference = keywords[keyword] as string | undefined
      if (reference === undefined) continue
      const found = this.apply(this.#target(keyword, reference, schema), value, path, own)
      if (found !== null) return found
    }
    return null
  }

  /** If a dynamic reference leads to a dynamic anchor, the outermost resource with the same anchor replaces it. */
  #target(keyword: string, reference: string, from: JsonObject): unknown {
    const { schema } = this.#document.find(reference, from)
    if (keyword === '$ref') return schema
    const name = reference.slice(reference.indexOf('#') + 1)
    const [anchor, expected] = keyword === '$dynamicRef' ? ['$dynamicAnchor', name] : ['$recursiveAnchor', true]
    const isAnchor = (one: unknown): boolean => isObject(one) && one[anchor] === expected
    if (!isAnchor(schema)) return schema
    spend(this.#scope.length)
    return (
      this.#scope.map(({ root, anchors }) => (expected === true ? root : anchors.get(name))).find(isAnchor) ?? schema
    )
  }

  #combinations({ allOf, anyOf, oneOf, not }: JsonObject, value: unknown, path: string, own: Evaluated): string | null {
    for (const part of listOf(allOf)) {
      const found = this.apply(part, value, path, own)
      if (found !== null) return found
    }
    if (anyOf !== undefined) {
      let [fits, first]: [boolean, string | null] = [false, null]
      for (const part of listOf(anyOf)) {
        const found = this.apply(part, value, path, own)
        fits ||= found === null
        first ??= found
        if (fits && own === null) break
      }
      if (!fits) return first ?? messageAt(path, 'is not allowed')
    }
    if (oneOf !== undefined) {
      const found = listOf(oneOf).map((part) => this.apply(part, value, path, own))
      const fitting = found.filter((one) => one === null).length
      if (fitting !== 1)
        return (fitting === 0 && found[0]) || messageAt(path, `fits ${fitting} schemas of oneOf, not one`)
    }
    const isForbidden = not !== undefined && this.apply(not, value, path, null) === null
    return isForbidden ? messageAt(path, 'matches the schema in "not"') : null
  }

  #condition(keywords: JsonObject, value: unknown, path: string, own: Evaluated): string | null {
    if (keywords['if'] === undefined) return null
    const branch = this.apply(keywords['if'], value, path, own) === null ? keywords['then'] : keywords['else']
    return this.apply(branch ?? true, value, path, own)
  }

  #items(keywords: JsonObject, values: readonly unknown[], path: string, own: Evaluated): string | null {
    const { items, prefixItems, additionalItems } = keywords
    const [first, rest] = Array.isArray(items) ? [listOf(items), additionalItems] : [listOf(prefixItems), items]
    const count = rest === undefined ? Math.min(first.length, values.length) : values.length
    for (let at = 0; at < count; at++) {
      const found = this.apply(first[at] ?? rest, values[at], `${path}[${at}]`, null)
      if (found !== null) return found
      own?.add(at)
    }
    return null
  }

  #contains(keywords: JsonObject, values: readonly unknown[], path: string, own: Evaluated): string | null {
    const { contains, minContains, maxContains } = keywords
    if (contains === undefined) return null
    const fitting = [...values.keys()].filter((at) => this.apply(contains, values[at], path, null) === null)
    for (const at of fitting) own?.add(at)
    const least = numberOf(minContains) ?? 1
    const most = numberOf(maxContains) ?? values.length
    if (fitting.length > most) return messageAt(path, `breaks maxContains ${most}`)
    if (fitting.length >= least) return null
    return messageAt(path, least === 1 ? 'has no item that matches "contains"' : `breaks minContains ${least}`)
  }

  #properties(keywords: JsonObject, value: JsonObject, path: string, own: Evaluated): string | null {
    const { properties, patternProperties, additionalProperties, propertyNames } = keywords
    const patterns = isObject(patternProperties) ? Object.entries(patternProperties) : []
    const dependent = [keywords['dependentSchemas'], keywords['dependencies']].filter(isObject)
    spend(STEP * patterns.length)
    for (const [name, one] of Object.entries(value)) {
      spend(STEP)
      const at = path === '' ? name : `${path}.${name}`
      if (propertyNames !== undefined && this.apply(propertyNames, name, at, null) !== null) {
        return `the name "${at}" is not allowed`
      }
      const schemas = patterns.filter(([pattern]) => matches(pattern, name)).map(([, schema]) => schema)
      if (isObject(properties) && Object.hasOwn(properties, name)) schemas.push(properties[name])
      if (schemas.length === 0 && additionalProperties !== undefined) schemas.push(additionalProperties)
      for (const schema of schemas) {
        const found = this.apply(schema, one, at, null)
        if (found !== null) return found
        own?.add(name)
      }
      for (const all of dependent) {
        const found = Object.hasOwn(all, name) ? this.apply(all[name], value, path, own) : null
        if (found !== null) return found
      }
    }
    return null
  }

  #unevaluated(keywords: JsonObject, value: unknown, path: string, own: Set<string | number>): string | null {
    const isArray = Array.isArray(value)
    const schema = keywords[isArray ? 'unevaluatedItems' : 'unevaluatedProperties']
    if (schema === undefined || !(isArray || isObject(value))) return null
    for (const [key, one] of isArray ? value.entries() : Object.entries(value)) {
      if (own.has(key)) continue
      const at = isArray ? `${path}[${key}]` : path === '' ? String(key) : `${path}.${key}`
      const found = this.apply(schema, one, at, null)
      if (found !== null) return found
      own.add(key)
    }
    return null
  }
}
