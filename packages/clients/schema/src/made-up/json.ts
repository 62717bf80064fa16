/** Generates sample values for a JSON Schema. Constraints such as `not` and `oneOf` use rejection sampling. */
import { SchemaError } from '../format.ts'
import { itemsOf, propertyView } from '../json/content.ts'
import { isTyped, type Typed, type View, viewViolation } from '../json/view.ts'
import { isObject, sortedJson } from '../json-text.ts'
import { sampleNumber, sampleText, sizeLimits, valuesOf } from './json-scalars.ts'
import { entryOf, fieldOf, type Maker, type Place, SampleDataError, TOP } from './maker.ts'
import { textForPattern } from './pattern.ts'
import { plausibleText } from './plausible.ts'

const TRIES = 30
/** The work limit of one validation. */
const CONDITIONS = 200_000
const KINDS = ['string', 'integer', 'number', 'boolean', 'null', 'object', 'array'] as const

interface Attempt {
  readonly maker: Maker
  readonly place: Place
  /** Zero-based. Later attempts have fewer optional fields and less realistic values. */
  readonly number: number
  /** The conditions that apply, with one choice for each `anyOf`, `oneOf` and `if`. */
  readonly views: Set<View>
}

export function jsonMaker(view: View): (maker: Maker) => unknown {
  return (maker) => madeUp(maker, [view], TOP)
}

function madeUp(maker: Maker, views: readonly View[], place: Place): unknown {
  let failure: SampleDataError | null = null
  for (let number = 0; number < TRIES; number++) {
    const attempt: Attempt = { maker, place, number, views: new Set() }
    try {
      maker.count(place)
      for (const view of views) collect(attempt, view)
      const value = candidate(attempt)
      const work = { left: CONDITIONS }
      const wrong = views.map((view) => viewViolation(view, value, place.path, work)).find((one) => one !== null)
      if (wrong === undefined) return value
      failure ??= new SampleDataError(place, `has conditions that no generated value satisfied (${wrong})`)
    } catch (error) {
      const isBadSchema = error instanceof SchemaError || error instanceof RangeError
      if (isBadSchema) throw new SampleDataError(place, `cannot be checked (${error.message})`)
      if (!(error instanceof SampleDataError)) throw error
      failure ??= error
      // A nested value has exhausted its attempts, so only a different branch here can succeed.
      const hasChoice = [...attempt.views].some(({ kind }) => kind === 'anyOf' || kind === 'oneOf' || kind === 'if')
      if (!hasChoice || maker.isExhausted) break
    }
  }
  throw failure!
}

function collect(attempt: Attempt, view: View): void {
  if (attempt.views.has(view)) return
  attempt.views.add(view)
  if (view.kind === 'allOf') for (const part of view.parts) collect(attempt, part())
  else if ('parts' in view) {
    const parts = view.parts.map((part) => part())
    collect(attempt, chosenPart(attempt, parts))
  } else if (view.kind === 'if') {
    const parts = attempt.maker.oneOf([[view.condition, view.yes], [view.no]])
    for (const part of parts) if (part !== null) collect(attempt, part())
  }
}

function chosenPart({ maker, place, number }: Attempt, parts: readonly View[]): View {
  const simple = parts.filter((part) => part.kind !== 'object' && part.kind !== 'array' && !('parts' in part))
  const preferred = maker.isFull(place)
    ? [simple, parts.filter((part) => !place.trail.includes(part))]
    : [maker.skips() ? [] : parts.filter(({ kind }) => kind !== 'null')]
  return maker.oneOf((number < TRIES / 3 ? preferred.find((some) => some.length > 0) : undefined) ?? parts)
}

function candidate(attempt: Attempt): unknown {
  const { maker, number } = attempt
  const views = [...attempt.views]
  if (views.some(({ kind }) => kind === 'nothing')) throw new SampleDataError(attempt.place, 'allows no value')
  const lists = views.flatMap((view) => (view.kind === 'enum' ? [view.values] : []))
  if (lists.length > 0)
    return maker.copy(attempt.place, maker.oneOf(lists.toSorted((a, b) => a.length - b.length)[0]!) ?? null)
  const typed = views.filter(isTyped)
  const examples = valuesOf(typed, 'examples').flat()
  // Without `type`, a keyword only hints at the type.
  const named = typed.filter(({ keywords }) => keywords['type'] !== undefined)
  const kind = (named[0] ?? typed[0])?.kind ?? (number === 0 ? 'string' : maker.oneOf(KINDS))
  const isContainer = kind === 'object' || kind === 'array'
  if (examples.length > 0 && number === (isContainer ? 1 : 0)) return maker.copy(attempt.place, maker.oneOf(examples))
  const place = number < TRIES / 3 ? attempt.place : { ...attempt.place, words: '' }
  switch (kind) {
    case 'null':
      return null
    case 'boolean':
      return maker.oneOf([true, false])
    case 'string':
      return sampleText(maker, typed, place)
    case 'integer':
    case 'number':
      return sampleNumber(maker, typed, place, kind === 'integer' || named.some((one) => one.kind === 'integer'))
    case 'array':
      return sampleArray(attempt, typed)
    case 'object':
      return sampleObject(attempt, typed)
  }
}

/** Returns undefined if there is no value for a part that may be missing. */
function optional(maker: Maker, views: readonly View[], place: Place): unknown {
  try {
    return madeUp(maker, views, place)
  } catch (error) {
    if (error instanceof SampleDataError && !maker.isExhausted) return undefined
    throw error
  }
}

function sampleArray({ maker, place, views }: Attempt, typed: readonly Typed[]): unknown[] {
  const inside = maker.enter(place, [...views])
  const items = typed.map(itemsOf)
  const wanted = typed.flatMap(({ keywords: { contains }, inner }) => (contains === undefined ? [] : [inner(contains)]))
  const tuple = Math.max(...items.map(({ first }) => first.length))
  const [min, max] = sizeLimits(typed, 'Items')
  const needed = Math.max(min, wanted.length)
  const length = Math.min(max, Math.max(needed, tuple > 0 ? tuple + wanted.length : maker.entries(inside)))
  const isUnique = valuesOf(typed, 'uniqueItems').includes(true)
  const values = new Map<string | number, unknown>()
  for (let repeats = 0; values.size < length && repeats < TRIES; ) {
    const at = values.size
    const contained = wanted.filter((_, index) => index === length - 1 - at)
    const conditions = [...items.map(({ first, rest }) => first[at] ?? rest), ...contained]
    const entry = { ...entryOf(inside, at), ...(repeats > 2 ? { words: '' } : {}) }
    const value = (at < needed ? madeUp : optional)(maker, conditions, entry)
    if (value === undefined) break
    values.set(isUnique ? sortedJson(value) : at, value)
    repeats = values.size > at ? 0 : repeats + 1
  }
  return [...values.values()]
}

function sampleObject({ maker, place, number, views }: Attempt, typed: readonly Typed[]): object {
  const [title] = valuesOf(typed, 'title')
  const inside = maker.enter(place, [...views], typeof title === 'string' ? title : '')
  const entriesOf = (keyword: string) => valuesOf(typed, keyword).filter(isObject).flatMap(Object.entries)
  const dependent = new Map(['dependencies', 'dependentRequired', 'dependentSchemas'].flatMap(entriesOf))
  const values = new Map<string, unknown>()
  const add = (name: string, make: typeof madeUp): void => {
    if (values.has(name)) return
    const conditions = typed.map((view) => propertyView(view, name))
    const value = make(maker, conditions, fieldOf(inside, maker.copy(place, name)))
    if (value === undefined) return
    values.set(name, value)
    const needs: unknown = dependent.get(name)
    for (const other of Array.isArray(needs) ? needs : []) add(String(other), madeUp)
  }
  for (const name of valuesOf(typed, 'required').filter(Array.isArray).flat()) add(String(name), madeUp)
  const [min, max] = sizeLimits(typed, 'Properties')
  const declared = entriesOf('properties').map(([name]) => name)
  const share = maker.isFull(inside) ? 0 : [1, 0, 0.5][number % 3]!
  for (const name of declared) {
    const isWanted = values.size < min || (values.size < max && maker.random() < share && !maker.skips())
    // Omit properties with a dependent schema, which the generator does not take into account.
    if (isWanted && !isObject(dependent.get(name))) add(name, optional)
  }
  const isMap = declared.length === 0 && values.size === 0
  const size = Math.max(min, isMap ? Math.min(max, maker.entries(inside)) : 0)
  for (let tries = 0; values.size < size && tries < size * 3; tries++) add(sampleName(maker, typed, inside), optional)
  // The order of the schema is easier to read.
  const order = new Set([...declared.filter((name) => values.has(name)), ...values.keys()])
  return Object.fromEntries([...order].map((name) => [name, values.get(name)]))
}

/** A name for a property that the schema does not list. */
function sampleName(maker: Maker, typed: readonly Typed[], place: Place): string {
  const patterns = valuesOf(typed, 'patternProperties').filter(isObject).flatMap(Object.keys)
  if (patterns.length > 0) return textForPattern(maker, maker.oneOf(patterns), place)
  const rules = typed.flatMap(({ keywords: { propertyNames }, inner }) =>
    propertyNames === undefined ? [] : [inner(propertyNames)],
  )
  const name = optional(maker, rules, { ...place, words: '' })
  return typeof name === 'string' ? name : plausibleText(maker, TOP)
}
