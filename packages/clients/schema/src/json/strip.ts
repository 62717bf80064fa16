import { Decimal } from '@ottla/base'
import { isObject } from '../json-text.ts'
import { itemsOf, propertyView } from './content.ts'
import { type View, viewViolation } from './view.ts'

/** Removes the properties that a closed object does not declare. A union uses the first branch that then fits. */
export function stripUndeclared(view: View, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || value instanceof Decimal) return value
  if (view.kind === 'allOf') return view.parts.reduce((rest: unknown, part) => stripUndeclared(part(), rest), value)
  if (view.kind === 'anyOf' || view.kind === 'oneOf') {
    const fits = (part: View, candidate: unknown): boolean =>
      viewViolation(part, candidate, '', { left: Infinity }) === null
    for (const part of view.parts) {
      const stripped = stripUndeclared(part(), value)
      if (fits(part(), stripped)) return stripped
    }
  }
  if (view.kind === 'array' && Array.isArray(value)) {
    const { first, rest } = itemsOf(view)
    return value.map((item, index) => stripUndeclared(first[index] ?? rest, item))
  }
  if (view.kind !== 'object' || !isObject(value)) return value
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, item]) => {
      const inner = propertyView(view, name)
      return inner.kind === 'nothing' ? [] : [[name, stripUndeclared(inner, item)]]
    }),
  )
}
