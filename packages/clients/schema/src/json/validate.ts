/**
 * Checks values against a JSON Schema. It interprets the schema, because a registry may contain schemas of anybody, and
 * those must not become code.
 */

import { isObject, type JsonObject, numberOf, sortedJson } from '../json-text.ts'
import { STEP, spend } from '../work.ts'
import { itemsOf, restFor } from './content.ts'
import { matches } from './pattern.ts'
import { isTyped, type Typed, type View } from './view.ts'

/**
 * With `anyOf` inside `anyOf`, each level can double the time of a check. Brokers check the records of others, so they
 * limit the work.
 */
interface Work {
  /** The number of conditions that may still be checked. */
  left: number
}

const TOO_MUCH_WORK =
  'the check takes too long, because the schema has too many alternatives. Use fewer anyOf and oneOf inside each other'

export function accepts(view: View, value: unknown, work?: Work): boolean {
  return violation(view, value, '', work) === null
}

/** Returns the first broken condition with its place, or null. Throws RangeError if no work is left. */
export function violation(
  view: View,
  value: unknown,
  path: string,
  work: Work = { left: Number.POSITIVE_INFINITY },
): string | null {
  if (--work.left < 0) throw new RangeError(TOO_MUCH_WORK)
  spend(STEP)
  if (isTyped(view)) return typedViolation(view, value, path, work)
  const at = path === '' ? 'the value' : path
  switch (view.kind) {
    case 'anything':
      return null
    case 'nothing':
      return `${at} is not allowed`
    case 'enum': {
      const text = sortedJson(value)
      return view.values.some((one) => sortedJson(one) === text)
        ? null
        : `${at} is not one of ${view.values.map(sortedJson).join(', ')}`
    }
    case 'not':
      return accepts(view.part(), value, work) ? `${at} has a form that is forbidden` : null
    case 'allOf':
      return view.parts.map((part) => violation(part(), value, path, work)).find((one) => one !== null) ?? null
    case 'anyOf':
    case 'oneOf': {
      const found = view.parts.map((part) => violation(part(), value, path, work))
      const fitting = found.filter((one) => one === null).length
      if (fitting === 1 || (fitting > 1 && view.kind === 'anyOf')) return null
      return fitting === 0 ? found[0]! : `${at} fits ${fitting} schemas of oneOf, not one`
    }
    case 'if': {
      const branch = accepts(view.condition(), value, work) ? view.yes : view.no
      return branch === null ? null : violation(branch(), value, path, work)
    }
  }
}

function typedViolation(view: Typed, value: unknown, path: string, work: Work): string | null {
  const at = path === '' ? 'the value' : path
  const isImplied = view.keywords['type'] === undefined
  if (!hasType(view.kind, value)) return isImplied ? null : `${at} must have the type ${view.kind}`
  if (typeof value === 'string') spend(value.length)
  else if (isObject(value)) spend(2 * Object.keys(value).length)
  const limit = LIMITS.find(({ keyword, isBroken }) => {
    const wanted = numberOf(view.keywords[keyword])
    return wanted !== null && isBroken(value, wanted)
  })
  if (limit !== undefined) return `${at} breaks ${limit.keyword} ${String(numberOf(view.keywords[limit.keyword]))}`
  if (Array.isArray(value)) return arrayViolation(view, value, path, work)
  if (isObject(value)) return objectViolation(view, value, path, work)
  const { pattern } = view.keywords
  const isText = typeof value === 'string' && typeof pattern === 'string'
  return isText && !matches(pattern, value) ? `${at} does not match ${pattern}` : null
}

function hasType(type: Typed['kind'], value: unknown): boolean {
  if (type === 'null') return value === null
  if (type === 'array') return Array.isArray(value)
  if (type === 'object') return isObject(value)
  if (type === 'number') return numberOf(value) !== null
  if (type === 'integer') return Number.isInteger(numberOf(value))
  return typeof value === type
}

interface Limit {
  readonly keyword: string
  readonly isBroken: (value: unknown, limit: number) => boolean
}

const number = (keyword: string, isBroken: (value: number, limit: number) => boolean): Limit => ({
  keyword,
  isBroken: (value, limit) => {
    const found = numberOf(value)
    return found !== null && isBroken(found, limit)
  },
})

const size = (what: string, sizeOf: (value: unknown) => number | null): Limit[] => [
  { keyword: `max${what}`, isBroken: (value, limit) => (sizeOf(value) ?? limit) > limit },
  { keyword: `min${what}`, isBroken: (value, limit) => (sizeOf(value) ?? limit) < limit },
]

const LIMITS: readonly Limit[] = [
  number('maximum', (value, limit) => value > limit),
  number('minimum', (value, limit) => value < limit),
  number('exclusiveMaximum', (value, limit) => value >= limit),
  number('exclusiveMinimum', (value, limit) => value <= limit),
  // 0.3 is a multiple of 0.1, but the quotient of the floating-point numbers is not whole.
  number('multipleOf', (value, limit) => Math.abs(value / limit - Math.round(value / limit)) > 1e-9),
  ...size('Length', (value) => (typeof value === 'string' ? Array.from(value).length : null)),
  ...size('Items', (value) => (Array.isArray(value) ? value.length : null)),
  ...size('Properties', (value) => (isObject(value) ? Object.keys(value).length : null)),
]

function arrayViolation(view: Typed, values: readonly unknown[], path: string, work: Work): string | null {
  const { first, rest } = itemsOf(view)
  for (const [at, value] of values.entries()) {
    const found = violation(first[at] ?? rest, value, `${path}[${at}]`, work)
    if (found !== null) return found
  }
  const { uniqueItems, contains } = view.keywords
  const at = path === '' ? 'the value' : path
  if (uniqueItems === true && new Set(values.map(sortedJson)).size < values.length) return `${at} has an item twice`
  const isMissing = contains !== undefined && !values.some((value) => accepts(view.inner(contains), value, work))
  return isMissing ? `${at} has no item that the schema wants` : null
}

function objectViolation(view: Typed, value: JsonObject, path: string, work: Work): string | null {
  const { required, dependencies, dependentRequired, propertyNames } = view.keywords
  const dependent = Object.entries({ ...asObject(dependencies), ...asObject(dependentRequired) })
  const wanted = [
    ...(Array.isArray(required) ? (required as readonly string[]) : []),
    ...dependent.flatMap(([name, needs]) =>
      Object.hasOwn(value, name) && Array.isArray(needs) ? (needs as string[]) : [],
    ),
  ]
  const entries = Object.entries(value)
  spend(wanted.length + STEP * (dependent.length + entries.length))
  const missing = wanted.find((name) => !Object.hasOwn(value, name))
  if (missing !== undefined) return `${path === '' ? 'the value' : path} has no "${missing}"`
  for (const [name, one] of entries) {
    const at = path === '' ? name : `${path}.${name}`
    const found = violation(propertyView(view, name), one, at, work)
    if (found !== null) return found
    if (propertyNames !== undefined && !accepts(view.inner(propertyNames), name, work))
      return `the name "${at}" is not allowed`
  }
  return null
}

export function propertyView(view: Typed, name: string): View {
  const properties = asObject(view.keywords['properties'])
  if (Object.hasOwn(properties, name)) return view.inner(properties[name])
  const rest = restFor(view, name)
  return rest === 'open' ? { kind: 'anything' } : rest === 'closed' ? { kind: 'nothing' } : rest
}

function asObject(value: unknown): JsonObject {
  return isObject(value) ? value : {}
}
