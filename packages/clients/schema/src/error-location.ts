/** Records where a parser found an error. The path is computed on demand, so valid schemas do not pay for it. */
import { SchemaError } from './format.ts'

export type SchemaErrorLocation =
  /** Avro and JSON Schema: the keys from the root to the invalid value. The last key may be missing in the schema. */
  | { readonly path: readonly string[] }
  /** Protobuf: starts at 1. */
  | { readonly line: number }

const errorMembers = new WeakMap<SchemaError, { readonly parent: unknown; readonly keys: readonly string[] }>()
const locations = new WeakMap<SchemaError, SchemaErrorLocation>()

/** Attributes an error to `parent[key]`, or to `parent` if `key` is null. The innermost attribution wins. */
export function attributeError<E>(error: E, parent: unknown, key: string | null): E {
  if (error instanceof SchemaError && !errorMembers.has(error) && typeof parent === 'object' && parent !== null) {
    errorMembers.set(error, { parent, keys: key === null ? [] : [key] })
  }
  return error
}

/** Applies `attributeError` to the errors of `parse`. */
export function atMember<T>(parent: unknown, key: string | null, parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    throw attributeError(error, parent, key)
  }
}

/** Resolves the attribution of an error to a path from `root`. An error in a referenced schema gets no location. */
export function inDocument<T>(root: unknown, parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error
    const member = errorMembers.get(error)
    const path = member === undefined ? null : pathTo(member.parent, root, 0)
    if (path !== null) locations.set(error, { path: [...path, ...member!.keys] })
    throw error
  }
}

export function atLine(error: SchemaError, line: number): SchemaError {
  locations.set(error, { line })
  return error
}

/** The location of an error from `SchemaFormat.parse`, or null if it is unknown. */
export function errorLocation(error: SchemaError): SchemaErrorLocation | null {
  return locations.get(error) ?? null
}

const MAX_DEPTH = 200

function pathTo(target: unknown, node: unknown, depth: number): string[] | null {
  if (node === target) return []
  if (typeof node !== 'object' || node === null || depth > MAX_DEPTH) return null
  for (const [key, child] of Object.entries(node)) {
    const path = pathTo(target, child, depth + 1)
    if (path !== null) return [key, ...path]
  }
  return null
}
