/** Compatibility checks for object schemas. */

import type { Problem } from '../format.ts'
import { isObject, type JsonObject, sortedJson } from '../json-text.ts'
import { STEP_WORK, spendWork } from '../work.ts'
import { contentModelFor } from './content.ts'
import { type Compare, minMaxProblems, problem } from './limits.ts'
import type { TypedView, View } from './view.ts'

export function objectProblems(reader: TypedView, writer: TypedView, path: string, compare: Compare): Problem[] {
  const [inReader, inWriter] = [propertiesOf(reader), propertiesOf(writer)]
  const names = new Set([...Object.keys(inWriter), ...Object.keys(inReader)])
  spendWork(STEP_WORK * names.size)
  return [
    ...[...names].flatMap((name): readonly Problem[] => {
      const at = `${path}/properties/${name}`
      if (inReader[name] === undefined) {
        return removedPropertyProblems(name, writer.inner(inWriter[name]), reader, at, compare)
      }
      if (inWriter[name] === undefined) return addedPropertyProblems(name, reader, writer, at, compare)
      return compare(reader.inner(inReader[name]), writer.inner(inWriter[name]), at)
    }),
    ...requiredProblems(reader, writer, path, inReader),
    ...minMaxProblems(reader, writer, path, 'Properties'),
    ...additionalPropertiesProblems(reader, writer, path, compare),
    ...dependencyProblems(reader, writer, path),
  ]
}

function propertiesOf({ keywords: { properties } }: TypedView): JsonObject {
  return isObject(properties) ? properties : {}
}

function requiredNames({ keywords: { required } }: TypedView): readonly unknown[] {
  return Array.isArray(required) ? required : []
}

function removedPropertyProblems(
  name: string,
  inWriter: View,
  reader: TypedView,
  path: string,
  compare: Compare,
): readonly Problem[] {
  const rest = contentModelFor(reader, name)
  if (rest === 'open' || inWriter.kind === 'nothing') return []
  if (rest === 'closed') {
    return [problem('PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL', path, `the reader no longer allows "${name}"`)]
  }
  return compare(rest, inWriter, path)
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
  const inWriter = new Set(requiredNames(writer))
  spendWork(STEP_WORK * (inWriter.size + requiredNames(reader).length))
  return requiredNames(reader)
    .filter((name) => !inWriter.has(name))
    .filter((name) => {
      const property = properties[name as string]
      return !isObject(property) || property['default'] === undefined
    })
    .map((name) =>
      problem('REQUIRED_ATTRIBUTE_ADDED', `${path}/required`, `"${String(name)}" is now required and has no default`),
    )
}

function additionalPropertiesProblems(
  reader: TypedView,
  writer: TypedView,
  path: string,
  compare: Compare,
): readonly Problem[] {
  const inReader = contentModelFor(reader, null)
  const inWriter = contentModelFor(writer, null)
  if (inReader === 'open' || inWriter === 'closed') return []
  const at = `${path}/additionalProperties`
  if (inReader === 'closed') {
    return [problem('ADDITIONAL_PROPERTIES_REMOVED', at, 'the reader no longer allows additional properties')]
  }
  if (inWriter === 'open') {
    return [problem('ADDITIONAL_PROPERTIES_NARROWED', at, 'the reader restricts additional properties')]
  }
  return compare(inReader, inWriter, at)
}

function dependencyProblems(reader: TypedView, writer: TypedView, path: string): Problem[] {
  return ['dependencies', 'dependentRequired', 'dependentSchemas', 'propertyNames'].flatMap((keyword) => {
    const inReader = reader.keywords[keyword]
    const inWriter = writer.keywords[keyword]
    if (inReader === undefined) return []
    const all = isObject(inReader) ? inReader : {}
    const known = isObject(inWriter) ? inWriter : {}
    return Object.keys(all)
      .filter((name) => !isNarrower(all[name], known[name]))
      .map((name) =>
        problem('DEPENDENCY_ADDED', `${path}/${keyword}/${name}`, `the reader has a stricter dependency for "${name}"`),
      )
  })
}

function isNarrower(inReader: unknown, inWriter: unknown): boolean {
  spendWork(STEP_WORK)
  if (Array.isArray(inReader) && Array.isArray(inWriter)) {
    spendWork(inReader.length * inWriter.length)
    return inReader.every((name) => inWriter.includes(name))
  }
  return sortedJson(inReader) === sortedJson(inWriter ?? null)
}
