/** What a JSON Schema says about the content of arrays and objects. */

import { isObject } from '../json-text.ts'
import { spendWork } from '../work.ts'
import { matches } from './pattern.ts'
import { ANYTHING, NOTHING, type TypedView, type View } from './view.ts'

/** Tuple items and the schema of the remaining items. Newer drafts renamed both keywords. */
export function itemsOf({ keywords, inner }: TypedView): { readonly first: readonly View[]; readonly rest: View } {
  const { items, prefixItems, additionalItems, unevaluatedItems } = keywords
  const hasList = Array.isArray(items)
  const first = hasList
    ? (items as readonly unknown[])
    : Array.isArray(prefixItems)
      ? (prefixItems as readonly unknown[])
      : []
  spendWork(first.length)
  return { first: first.map(inner), rest: inner((hasList ? additionalItems : items) ?? unevaluatedItems ?? true) }
}

/** How a schema treats undeclared properties: allowed, forbidden, or constrained by a subschema. */
export type ContentModel = 'open' | 'closed' | View

/** The constraint on an undeclared property. */
export function contentModelFor({ keywords, inner }: TypedView, name: string | null): ContentModel {
  const { patternProperties, additionalProperties, unevaluatedProperties } = keywords
  if (isObject(patternProperties) && name !== null) {
    const patterns = Object.keys(patternProperties)
    spendWork(patterns.length)
    const pattern = patterns.find((candidate) => matches(candidate, name))
    if (pattern !== undefined) return inner(patternProperties[pattern])
  }
  const others = additionalProperties ?? unevaluatedProperties ?? true
  if (others === false) return 'closed'
  const view = inner(others)
  return view.kind === 'anything' ? 'open' : view
}

export function propertyView(view: TypedView, name: string): View {
  const { properties } = view.keywords
  if (isObject(properties) && Object.hasOwn(properties, name)) return view.inner(properties[name])
  const rest = contentModelFor(view, name)
  return rest === 'open' ? ANYTHING : rest === 'closed' ? NOTHING : rest
}
