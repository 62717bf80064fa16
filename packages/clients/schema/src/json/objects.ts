/** Compatibility checks for object schemas. */

import type { Problem } from '../format.ts'
import { isObject, type JsonObject, sortedJson } from '../json-text.ts'
import { STEP, spend } from '../work.ts'
import { contentModelFor } from './content.ts'
import { type Compare, limits, problem } from './limits.ts'
import type { TypedView, View } from './view.ts'

export function objectProblems(reader: TypedView, writer: TypedView, path: string, compare: Compare): Problem[] {
  const [now, old] = [propertiesOf(reader), propertiesOf(writer)]
  const names = new Set([...Object.keys(old), ...Object.keys(now)])
  spend(STEP * names.size)
  return [
    ...[...names].flatMap((name): readonly Problem[] => {
      const at = `${path}/properties/${name}`
      if (now[name] === undefined) return removedPropertyProblems(name, writer.inner(old[name]), reader, at, compare)
      if (old[name] === undefined) return addedPropertyProblems(name, reader, writer, at, compare)
      return compare(reader.inner(now[name]), writer.inner(old[name]), at)
    }),
    ...requiredProblems(reader, writer, path, now),
    ...limits(reader, writer, path, 'Properties'),
    ...restProblems(reader, writer, path, compare),
    ...dependencyProblems(reader, writer, path),
  ]
}

function propertiesOf({ keywords: { properties } }: TypedView): JsonObject {
  return isObject(properties) ? properties : {}
}

function requiredOf({ keywords: { required } }: TypedView): readonly unknown[] {
  return Array.isArray(required) ? required : []
}

function removedPropertyProblems(
  name: string,
  old: View,
  reader: TypedView,
  path: string,
  compare: Compare,
): readonly Problem[] {
  const rest = contentModelFor(reader, name)
  if (rest === 'open' || old.kind === 'nothing') return []
  if (rest === 'closed') {
    return [problem('PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL', path, `the reader does not allow "${name}" any more`)]
  }
  return compare(rest, old, path)
}

function addedPropertyProblems(
  name: string,
  reader: TypedView,
  writer: TypedView,
  path: string,
  compare: Compare,
): readonly Problem[] {
  const view = reader.inner(propertiesOf(reader)[name])
  const rest = contentModelFor(writer, name)
  if (rest === 'closed' || view.kind === 'anything') return []
  if (rest === 'open') {
    const message = `"${name}" is new, but old data may already have it with any value`
    return [problem('PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL', path, message)]
  }
  return compare(view, rest, path)
}

function requiredProblems(reader: TypedView, writer: TypedView, path: string, properties: JsonObject): Problem[] {
  const old = new Set(requiredOf(writer))
  spend(STEP * (old.size + requiredOf(reader).length))
  return requiredOf(reader)
    .filter((name) => !old.has(name))
    .filter((name) => {
      const property = properties[name as string]
      return !isObject(property) || property['default'] === undefined
    })
    .map((name) =>
      problem('REQUIRED_ATTRIBUTE_ADDED', `${path}/required`, `"${String(name)}" is now required and has no default`),
    )
}

function restProblems(reader: TypedView, writer: TypedView, path: string, compare: Compare): readonly Problem[] {
  const now = contentModelFor(reader, null)
  const old = contentModelFor(writer, null)
  if (now === 'open' || old === 'closed') return []
  const at = `${path}/additionalProperties`
  if (now === 'closed') {
    return [problem('ADDITIONAL_PROPERTIES_REMOVED', at, 'the reader allows no other properties any more')]
  }
  if (old === 'open') return [problem('ADDITIONAL_PROPERTIES_NARROWED', at, 'the reader restricts other properties')]
  return compare(now, old, at)
}

function dependencyProblems(reader: TypedView, writer: TypedView, path: string): Problem[] {
  return ['dependencies', 'dependentRequired', 'dependentSchemas', 'propertyNames'].flatMap((keyword) => {
    const now = reader.keywords[keyword]
    const old = writer.keywords[keyword]
    if (now === undefined) return []
    const all = isObject(now) ? now : {}
    const known = isObject(old) ? old : {}
    return Object.keys(all)
      .filter((name) => !isNarrower(all[name], known[name]))
      .map((name) =>
        problem('DEPENDENCY_ADDED', `${path}/${keyword}/${name}`, `the reader has a stricter dependency for "${name}"`),
      )
  })
}

function isNarrower(now: unknown, old: unknown): boolean {
  spend(STEP)
  if (Array.isArray(now) && Array.isArray(old)) {
    spend(now.length * old.length)
    return now.every((name) => old.includes(name))
  }
  return sortedJson(now) === sortedJson(old ?? null)
}
