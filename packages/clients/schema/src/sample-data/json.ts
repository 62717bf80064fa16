/** Generates sample values for a JSON Schema. Constraints such as `not` and `oneOf` use rejection sampling. */

import { maxOf } from '@ottla/base/arrays'
import { SchemaError } from '../format.ts'
import { itemsOf, propertyView } from '../json/content.ts'
import { isTyped, type TypedView, type View, viewViolation } from '../json/view.ts'
import { isObject, sortedJson } from '../json-text.ts'
import { sampleNumber, sampleText, sizeLimits, valuesOf } from './json-scalars.ts'
import { textForPattern } from './pattern.ts'
import { plausibleText } from './plausible.ts'
import { entryPosition, fieldPosition, type Position, ROOT, SampleDataError, type Sampler } from './sampler.ts'

const MAX_ATTEMPTS = 30
/** The work limit of one validation. */
const MAX_CONDITIONS = 200_000
const KINDS = ['string', 'integer', 'number', 'boolean', 'null', 'object', 'array'] as const

interface Attempt {
  readonly sampler: Sampler
  readonly position: Position
  /** Zero-based. Later attempts have fewer optional fields and less realistic values. */
  readonly number: number
  /** The conditions that apply, with one choice for each `anyOf`, `oneOf` and `if`. */
  readonly views: Set<View>
}

export function jsonGenerator(view: View): (sampler: Sampler) => unknown {
  return (sampler) => generate(sampler, [view], ROOT)
}

function generate(sampler: Sampler, views: readonly View[], position: Position): unknown {
  let failure: SampleDataError | null = null
  for (let number = 0; number < MAX_ATTEMPTS; number++) {
    const attempt: Attempt = { sampler, position, number, views: new Set() }
    try {
      sampler.count(position)
      for (const view of views) collectConstraints(attempt, view)
      const value = generateCandidate(attempt)
      const work = { left: MAX_CONDITIONS }
      const violation = views
        .map((view) => viewViolation(view, value, position.path, work))
        .find((result) => result !== null)
      if (violation === undefined) return value
      failure ??= new SampleDataError(position, `has conditions that no generated value satisfied (${violation})`)
    } catch (error) {
      const isBadSchema = error instanceof SchemaError || error instanceof RangeError
      if (isBadSchema) throw new SampleDataError(position, `cannot be checked (${error.message})`)
      if (!(error instanceof SampleDataError)) throw error
      failure ??= error
      // A nested value has exhausted its attempts, so only a different branch here can succeed.
      const hasChoice = [...attempt.views].some(({ kind }) => kind === 'anyOf' || kind === 'oneOf' || kind === 'if')
      if (!hasChoice || sampler.isExhausted) break
    }
  }
  throw failure!
}

function collectConstraints(attempt: Attempt, view: View): void {
  if (attempt.views.has(view)) return
  attempt.views.add(view)
  if (view.kind === 'allOf') {
    for (const part of view.parts) collectConstraints(attempt, part())
  } else if ('parts' in view) {
    const parts = view.parts.map((part) => part())
    collectConstraints(attempt, chooseBranch(attempt, parts))
  } else if (view.kind === 'if') {
    const parts = attempt.sampler.oneOf([[view.condition, view.yes], [view.no]])
    for (const part of parts) {
      if (part !== null) collectConstraints(attempt, part())
    }
  }
}

function chooseBranch({ sampler, position, number }: Attempt, parts: readonly View[]): View {
  const scalarBranches = parts.filter((part) => part.kind !== 'object' && part.kind !== 'array' && !('parts' in part))
  const preferred = sampler.isFull(position)
    ? [scalarBranches, parts.filter((part) => !position.ancestors.includes(part))]
    : [sampler.shouldOmit() ? [] : parts.filter(({ kind }) => kind !== 'null')]
  return sampler.oneOf((number < MAX_ATTEMPTS / 3 ? preferred.find((some) => some.length > 0) : undefined) ?? parts)
}

function generateCandidate(attempt: Attempt): unknown {
  const { sampler, number } = attempt
  const views = [...attempt.views]
  if (views.some(({ kind }) => kind === 'nothing')) throw new SampleDataError(attempt.position, 'allows no value')
  const lists = views.flatMap((view) => (view.kind === 'enum' ? [view.values] : []))
  if (lists.length > 0) {
    return sampler.copy(attempt.position, sampler.oneOf(lists.toSorted((a, b) => a.length - b.length)[0]!) ?? null)
  }
  const typed = views.filter(isTyped)
  const examples = valuesOf(typed, 'examples').flat()
  // Without `type`, a keyword only hints at the type.
  const named = typed.filter(({ keywords }) => keywords['type'] !== undefined)
  const kind = (named[0] ?? typed[0])?.kind ?? (number === 0 ? 'string' : sampler.oneOf(KINDS))
  const isContainer = kind === 'object' || kind === 'array'
  if (examples.length > 0 && number === (isContainer ? 1 : 0)) {
    return sampler.copy(attempt.position, sampler.oneOf(examples))
  }
  const position = number < MAX_ATTEMPTS / 3 ? attempt.position : { ...attempt.position, words: '' }
  switch (kind) {
    case 'null':
      return null
    case 'boolean':
      return sampler.oneOf([true, false])
    case 'string':
      return sampleText(sampler, typed, position)
    case 'integer':
    case 'number':
      return sampleNumber(
        sampler,
        typed,
        position,
        kind === 'integer' || named.some((candidate) => candidate.kind === 'integer'),
      )
    case 'array':
      return sampleArray(attempt, typed)
    case 'object':
      return sampleObject(attempt, typed)
  }
}

/** Generates an optional value. Returns undefined if its constraints cannot be satisfied. */
function generateOptional(sampler: Sampler, views: readonly View[], position: Position): unknown {
  try {
    return generate(sampler, views, position)
  } catch (error) {
    if (error instanceof SampleDataError && !sampler.isExhausted) return undefined
    throw error
  }
}

function sampleArray({ sampler, position, views }: Attempt, typed: readonly TypedView[]): unknown[] {
  const inside = sampler.enter(position, [...views])
  const items = typed.map(itemsOf)
  const mustContain = typed.flatMap(({ keywords: { contains }, inner }) =>
    contains === undefined ? [] : [inner(contains)],
  )
  const tuple = maxOf(items.map(({ first }) => first.length))
  const [min, max] = sizeLimits(typed, 'Items')
  const needed = Math.max(min, mustContain.length)
  const length = Math.min(max, Math.max(needed, tuple > 0 ? tuple + mustContain.length : sampler.entries(inside)))
  const isUnique = valuesOf(typed, 'uniqueItems').includes(true)
  const values = new Map<string | number, unknown>()
  for (let repeats = 0; values.size < length && repeats < MAX_ATTEMPTS;) {
    const at = values.size
    const contained = mustContain.filter((_, index) => index === length - 1 - at)
    const conditions = [...items.map(({ first, rest }) => first[at] ?? rest), ...contained]
    const entry = { ...entryPosition(inside, at), ...(repeats > 2 ? { words: '' } : {}) }
    const value = (at < needed ? generate : generateOptional)(sampler, conditions, entry)
    if (value === undefined) break
    values.set(isUnique ? sortedJson(value) : at, value)
    repeats = values.size > at ? 0 : repeats + 1
  }
  return [...values.values()]
}

function sampleObject({ sampler, position, number, views }: Attempt, typed: readonly TypedView[]): object {
  const [title] = valuesOf(typed, 'title')
  const inside = sampler.enter(position, [...views], typeof title === 'string' ? title : '')
  const entriesOf = (keyword: string) => valuesOf(typed, keyword).filter(isObject).flatMap(Object.entries)
  const dependent = new Map(['dependencies', 'dependentRequired', 'dependentSchemas'].flatMap(entriesOf))
  const values = new Map<string, unknown>()
  const add = (name: string, make: typeof generate): void => {
    if (values.has(name)) return
    const conditions = typed.map((view) => propertyView(view, name))
    const value = make(sampler, conditions, fieldPosition(inside, sampler.copy(position, name)))
    if (value === undefined) return
    values.set(name, value)
    const needs: unknown = dependent.get(name)
    for (const other of Array.isArray(needs) ? needs : []) add(String(other), generate)
  }
  for (const name of valuesOf(typed, 'required').filter(Array.isArray).flat()) add(String(name), generate)
  const [min, max] = sizeLimits(typed, 'Properties')
  const declared = entriesOf('properties').map(([name]) => name)
  const inclusionRate = sampler.isFull(inside) ? 0 : [1, 0, 0.5][number % 3]!
  for (const name of declared) {
    const isIncluded =
      values.size < min || (values.size < max && sampler.random() < inclusionRate && !sampler.shouldOmit())
    // Omit properties with a dependent schema, which the generator does not take into account.
    if (isIncluded && !isObject(dependent.get(name))) add(name, generateOptional)
  }
  const isMap = declared.length === 0 && values.size === 0
  const size = Math.max(min, isMap ? Math.min(max, sampler.entries(inside)) : 0)
  for (let tries = 0; values.size < size && tries < size * 3; tries++) {
    add(sampleName(sampler, typed, inside), generateOptional)
  }
  // The order of the schema is easier to read.
  const order = new Set([...declared.filter((name) => values.has(name)), ...values.keys()])
  return Object.fromEntries([...order].map((name) => [name, values.get(name)]))
}

/** A name for a property that the schema does not list. */
function sampleName(sampler: Sampler, typed: readonly TypedView[], position: Position): string {
  const patterns = valuesOf(typed, 'patternProperties').filter(isObject).flatMap(Object.keys)
  if (patterns.length > 0) return textForPattern(sampler, sampler.oneOf(patterns), position)
  const rules = typed.flatMap(({ keywords: { propertyNames }, inner }) =>
    propertyNames === undefined ? [] : [inner(propertyNames)],
  )
  const name = generateOptional(sampler, rules, { ...position, words: '' })
  return typeof name === 'string' ? name : plausibleText(sampler, ROOT)
}
