/** Decodes a message to its JSON form by interpreting its schema table. */

import { pushAll } from '@ottla/base/arrays'
import { ProtocolError } from '../bytes/protocol-error.ts'
import { Reader } from '../bytes/reader.ts'
import type { UnknownTag } from '../bytes/unknown-tags.ts'
import {
  contains,
  type Field,
  type FieldType,
  isFlexible,
  isTagged,
  type Message,
  type Struct,
} from '../table/schema.ts'
import { defaultValue, equalJson } from './defaults.ts'
import type { JsonObject, JsonValue } from './json.ts'
import { fieldPath, isWithin, type TagsAtPath } from './unknown-tags.ts'

export interface Interpreted {
  readonly json: JsonObject
  /** In the order of the tables. Inner structs come before the struct that contains them. */
  readonly unknownTags: readonly TagsAtPath[]
  /** The number of unread bytes after the message. */
  readonly rest: number
}

/** Throws ProtocolError. */
export function interpret(message: Message, bytes: Buffer, version: number): Interpreted {
  if (!contains(message.versions, version)) {
    throw new ProtocolError(`${message.name} does not support version ${version}`)
  }
  const decoder = new Decoder(message, new Reader(bytes), version)
  const json = decoder.struct(message.root, '')
  return { json, unknownTags: sortInSchemaOrder(decoder.unknownTags, json), rest: decoder.reader.remaining }
}

/** Restores the order of the tables: structs in tagged fields were read after all others. */
function sortInSchemaOrder(found: readonly TagsAtPath[], json: JsonObject): readonly TagsAtPath[] {
  if (found.length < 2) return found
  const byPath = new Map(found.map((tagged) => [tagged.path, tagged]))
  const ordered: TagsAtPath[] = []
  const visit = (value: JsonValue, path: string): void => {
    if (Array.isArray(value)) {
      for (const [index, item] of value.entries()) visit(item, `${path}[${index}]`)
    } else if (value instanceof Map) {
      for (const [name, inner] of value) visit(inner, fieldPath(path, name))
      const here = byPath.get(path)
      if (here !== undefined) ordered.push(here)
    }
  }
  visit(json, '')
  return ordered
}

class Decoder {
  readonly reader: Reader
  readonly unknownTags: TagsAtPath[] = []
  readonly #message: Message
  readonly #version: number

  constructor(message: Message, reader: Reader, version: number) {
    this.#message = message
    this.reader = reader
    this.#version = version
  }

  struct(struct: Struct, path: string): JsonObject {
    const values = new Map<Field, JsonValue>()
    for (const field of struct.fields) {
      if (!contains(field.versions, this.#version) || isTagged(field, this.#version)) continue
      values.set(field, this.#inline(field, fieldPath(path, field.jsonName)))
    }
    if (contains(this.#message.flexible, this.#version)) this.#tags(struct, path, values)
    const object: JsonObject = new Map()
    for (const field of struct.fields) {
      const value = values.get(field)
      if (value !== undefined) object.set(field.jsonName, value)
    }
    return object
  }

  #tags(struct: Struct, path: string, values: Map<Field, JsonValue>): void {
    let unknown: UnknownTag[] | null = null
    for (let left = this.reader.tagCount(); left > 0; left--) {
      const tag = this.reader.uvarint()
      const end = this.reader.tagEnd()
      const field = struct.fields.find(
        (candidate) => candidate.tag?.number === tag && isTagged(candidate, this.#version),
      )
      if (field === undefined) {
        unknown = this.reader.unknownTag(unknown, tag, end)
        continue
      }
      const childPath = fieldPath(path, field.jsonName)
      const before = this.unknownTags.filter((tag) => !isWithin(tag.path, childPath))
      // If a tag appears twice, the second one replaces everything from the first.
      this.unknownTags.length = 0
      pushAll(this.unknownTags, before)
      const value = this.#tagged(field, childPath)
      this.reader.endTag(end)
      const hasUnknown = this.unknownTags.length > before.length
      if (!hasUnknown && equalJson(value, defaultValue(field, this.#version))) values.delete(field)
      else values.set(field, value)
    }
    if (unknown !== null) this.unknownTags.push({ path, tags: unknown })
  }

  #inline(field: Field, path: string): JsonValue {
    const nullable = contains(field.nullable, this.#version)
    if (field.type.kind === 'struct' && nullable && !this.reader.structPresent()) return null
    return this.#value(field.type, nullable, isFlexible(this.#message, field, this.#version), path)
  }

  #tagged(field: Field, path: string): JsonValue {
    const nullable = contains(field.nullable, this.#version)
    if (field.type.kind === 'struct' && nullable && !this.reader.taggedStructPresent()) return null
    return this.#value(field.type, nullable, true, path)
  }

  #value(type: FieldType, nullable: boolean, flexible: boolean, path: string): JsonValue {
    if (type.kind === 'struct') return this.struct(type.struct, path)
    const reader = this.reader
    if (type.kind === 'array') {
      const count = flexible ? reader.compactNullableCount(1) : reader.nullableCount(1)
      if (count < 0) return this.#null(nullable, path)
      const array: JsonValue[] = []
      for (let i = 0; i < count; i++) array.push(this.#value(type.element, false, flexible, `${path}[${i}]`))
      return array
    }
    switch (type.name) {
      case 'bool':
        return reader.bool()
      case 'int8':
        return BigInt(reader.int8())
      case 'int16':
        return BigInt(reader.int16())
      case 'uint16':
        return BigInt(reader.uint16())
      case 'int32':
        return BigInt(reader.int32())
      case 'uint32':
        return BigInt(reader.uint32())
      case 'int64':
        return reader.bigint64()
      case 'float64':
        return reader.float64()
      case 'uuid':
        return reader.uuid()
      case 'string':
        return (flexible ? reader.compactNullableString() : reader.nullableString()) ?? this.#null(nullable, path)
      case 'bytes':
      case 'records': {
        const bytes = flexible ? reader.compactNullableBytes() : reader.nullableBytes()
        return bytes?.toString('base64') ?? this.#null(nullable, path)
      }
    }
  }

  #null(allowed: boolean, path: string): null {
    if (!allowed) throw new ProtocolError(`${this.#message.name}: ${path} is null`)
    return null
  }
}
