/** Default values and equality of values in JSON form. A tagged field with its default value is not written. */

import { contains, type Field, isTagged, type Struct } from '../table/schema.ts'
import type { JsonObject, JsonValue } from './json.ts'

export function defaultValue(field: Field, version: number): JsonValue {
  const declared = field.default
  if (declared !== null) {
    return declared.kind === 'null' ? null : declared.kind === 'bool' ? declared.value : declaredNumber(field)
  }
  const type = field.type
  if (type.kind === 'array') return []
  if (type.kind === 'struct') return defaultStruct(type.struct, version)
  switch (type.name) {
    case 'bool':
      return false
    case 'string':
    case 'bytes':
    case 'records':
      return ''
    case 'uuid':
      return 'AAAAAAAAAAAAAAAAAAAAAA'
    case 'float64':
      return 0
    case 'int8':
    case 'int16':
    case 'uint16':
    case 'int32':
    case 'uint32':
    case 'int64':
      return 0n
  }
}

function declaredNumber(field: Field): JsonValue {
  const declared = field.default
  if (declared?.kind !== 'number') return null
  const float = field.type.kind === 'primitive' && field.type.name === 'float64'
  return float ? Number(declared.value) : declared.value
}

/** The struct with default values. Tagged fields are omitted. */
export function defaultStruct(struct: Struct, version: number): JsonObject {
  const object: JsonObject = new Map()
  for (const field of struct.fields) {
    if (!contains(field.versions, version) || isTagged(field, version)) continue
    object.set(field.jsonName, defaultValue(field, version))
  }
  return object
}

export function equalJson(a: JsonValue, b: JsonValue): boolean {
  if (Array.isArray(a)) {
    return Array.isArray(b) && a.length === b.length && a.every((item, index) => equalJson(item, b[index] ?? null))
  }
  if (a instanceof Map) {
    if (!(b instanceof Map) || a.size !== b.size) return false
    for (const [key, value] of a) {
      const other = b.get(key)
      if (other === undefined || !equalJson(value, other)) return false
    }
    return true
  }
  return a === b
}
