/**
 * Generates strings and numbers within the limits of a JSON Schema. Several schemas can apply to one value, for example
 * with `allOf`.
 */

import { maxOf, minOf } from '@ottla/base/arrays'
import { matches } from '../json/pattern.ts'
import type { TypedView } from '../json/view.ts'
import { numberOf } from '../json-text.ts'
import { textForPattern } from './pattern.ts'
import { plausibleLong, plausibleNumber, plausibleText } from './plausible.ts'
import type { Position, Sampler } from './sampler.ts'

/** The values that the schemas have for a keyword. */
export function valuesOf(views: readonly TypedView[], keyword: string): unknown[] {
  return views.map(({ keywords }) => keywords[keyword]).filter((value) => value !== undefined)
}

function numbersOf(views: readonly TypedView[], keyword: string): number[] {
  return valuesOf(views, keyword).flatMap((value) => numberOf(value) ?? [])
}

/** The strictest limits of `minItems` and `maxItems`, or of another such pair. */
export function sizeLimits(views: readonly TypedView[], what: 'Length' | 'Items' | 'Properties'): [number, number] {
  return [Math.max(0, maxOf(numbersOf(views, `min${what}`))), minOf(numbersOf(views, `max${what}`))]
}

export function sampleText(sampler: Sampler, views: readonly TypedView[], position: Position): string {
  const [min, max] = sizeLimits(views, 'Length')
  sampler.count(position, min)
  const [format] = [...valuesOf(views, 'format'), ...valuesOf(views, 'contentEncoding')]
  const text = plausibleText(sampler, position, format).slice(0, max).padEnd(min, 'x')
  const patterns = valuesOf(views, 'pattern').filter((pattern) => typeof pattern === 'string')
  if (patterns.every((pattern) => matches(pattern, text))) return text
  const fitting = textForPattern(sampler, sampler.oneOf(patterns), position)
  // With `^[a-z]+$`, the last character can repeat.
  return fitting.slice(0, max).padEnd(min, fitting.at(-1) ?? 'x')
}

/** The width of the range if the schema has only one limit. */
const DEFAULT_RANGE_WIDTH = 1000

export function sampleNumber(
  sampler: Sampler,
  views: readonly TypedView[],
  position: Position,
  isInteger: boolean,
): number {
  const above = numbersOf(views, 'exclusiveMinimum')
  const below = numbersOf(views, 'exclusiveMaximum')
  const low = Math.max(maxOf(numbersOf(views, 'minimum')), maxOf(above))
  const high = Math.min(minOf(numbersOf(views, 'maximum')), minOf(below))
  // In draft 4, these keywords are true or false.
  const isLowOpen = above.includes(low) || valuesOf(views, 'exclusiveMinimum').includes(true)
  const isHighOpen = below.includes(high) || valuesOf(views, 'exclusiveMaximum').includes(true)
  const steps = [...new Set(numbersOf(views, 'multipleOf'))].filter((factor) => factor > 0)
  const fractionalStep = high > low ? Math.min(0.01, 10 ** Math.floor(Math.log10((high - low) / 10))) : 0
  const step = steps.length > 0 ? steps.reduce((all, step) => all * step) : isInteger ? 1 : fractionalStep
  if (step === 0) return low
  // The values below are in multiples of `step`.
  const first = isLowOpen ? Math.floor(roundOff(low / step)) + 1 : Math.ceil(roundOff(low / step))
  const last = isHighOpen ? Math.ceil(roundOff(high / step)) - 1 : Math.floor(roundOff(high / step))
  const isLong = isInteger && !valuesOf(views, 'format').includes('int32')
  let count = Math.round(
    (isLong ? plausibleLong(sampler, position) : plausibleNumber(sampler, position, isInteger)) / step,
  )
  if (count < first) count = sampler.between(first, Math.min(last, first + DEFAULT_RANGE_WIDTH))
  else if (count > last) count = sampler.between(Math.max(first, last - DEFAULT_RANGE_WIDTH), last)
  const value = roundOff(count * step)
  return isInteger ? Math.round(value) : value
}

/** Removes the error of floating-point numbers: 3 * 0.1 is 0.30000000000000004. */
function roundOff(value: number): number {
  return Number.isInteger(value) ? value : Number(value.toPrecision(15))
}
