import { isPlainObject } from '../plain-object.ts'
import { defaultValueOf } from './codec.ts'
import { mapEntry, type ProtoMessage, TYPE_MESSAGE } from './descriptor.ts'
import type { ParsedProto } from './parse.ts'

/** The path of a null that would be read as 0 or as empty, because its field does not track presence. */
export function findLostNull(parsed: ParsedProto, message: ProtoMessage, value: unknown): string | null {
  if (!isPlainObject(value)) return null
  for (const field of message.field) {
    const given = (value as Readonly<Record<string, unknown>>)[field.name]
    if (given === null && defaultValueOf(parsed, message, field) !== undefined) return field.name
    if (field.type !== TYPE_MESSAGE || mapEntry(message, field) !== null) continue
    for (const item of Array.isArray(given) ? given : [given]) {
      const path = findLostNull(parsed, parsed.message(field.typeName!)!, item)
      if (path !== null) return `${field.name}.${path}`
    }
  }
  return null
}
