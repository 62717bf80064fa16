/** Gives a decoded Avro value the fields that a later version of its schema has added with a default. */
import { isAvro } from '../avro/avro.ts'
import { decodeAvro } from '../avro/decode.ts'
import { encodeAvro } from '../avro/encode.ts'
import { resolveFields } from '../avro/resolve.ts'
import type { Avro, RecordType } from '../avro/types.ts'
import { wrapperOf } from '../avro/unions.ts'
import { isPlainObject } from '../plain-object.ts'
import type { MakeTime } from '../times.ts'
import type { KnownSchema } from './registry-client.ts'

interface FillOptions {
  /** False for a field of the reader that the value must not gain. */
  readonly isWanted: (field: string) => boolean
  /** If set, a field that the reader knows by an alias takes the reader's name. */
  readonly renames: boolean
}

/** Unlike a resolving decoder, it keeps the fields that the reader has dropped, and the writer's types. */
export class AddedDefaults {
  readonly #time: MakeTime
  /** By the result of `resolveFields`, which identifies a pair of record types. */
  readonly #defaults = new WeakMap<object, [name: string, value: unknown][]>()

  constructor(time: MakeTime) {
    this.#time = time
  }

  apply(
    value: unknown,
    { schema: writer }: KnownSchema,
    { schema: reader }: KnownSchema,
    options: FillOptions,
  ): unknown {
    if (!isAvro(writer) || !isAvro(reader) || writer.text === reader.text) return value
    return this.#fill(value, writer.type, reader.type, options, true)
  }

  /** The top-level fields that `later` has added to `first`, with their defaults. */
  added({ schema: first }: KnownSchema, { schema: later }: KnownSchema): [name: string, value: unknown][] {
    if (!isAvro(first) || !isAvro(later) || first.type.kind !== 'record' || later.type.kind !== 'record') return []
    return this.#defaultsOf(first.type, later.type)
  }

  #fill(value: unknown, writer: Avro, reader: Avro, options: FillOptions, isRoot = false): unknown {
    if (typeof value !== 'object' || value === null) return value
    if (writer.kind === 'union') {
      return writer.branches.reduce((filled: unknown, branch) => {
        const wrapper = wrapperOf(writer, branch)
        if (wrapper === null) return this.#fill(filled, branch, reader, options)
        if (!isPlainObject(filled) || !Object.hasOwn(filled, wrapper)) return filled
        return { [wrapper]: this.#fill(filled[wrapper], branch, reader, options) }
      }, value)
    }
    const same = (reader.kind === 'union' ? reader.branches : [reader]).find((type) => isSameType(writer, type))
    if (writer.kind === 'array' && same?.kind === 'array' && Array.isArray(value)) {
      return value.map((item) => this.#fill(item, writer.items, same.items, options))
    }
    if (!isPlainObject(value)) return value
    if (writer.kind === 'map' && same?.kind === 'map') {
      const entries = Object.entries(value)
      return Object.fromEntries(
        entries.map(([key, item]) => [key, this.#fill(item, writer.values, same.values, options)]),
      )
    }
    return writer.kind === 'record' && same?.kind === 'record'
      ? this.#fillRecord(value, writer, same, options, isRoot)
      : value
  }

  #fillRecord(
    value: Record<string, unknown>,
    writer: RecordType,
    reader: RecordType,
    options: FillOptions,
    isRoot: boolean,
  ): unknown {
    const { written } = resolveFields(writer, reader)
    // An unambiguous union tells its records apart by their fields.
    if (Object.keys(value).length !== written.length) return value
    if (!written.every(({ field }) => Object.hasOwn(value, field.name))) return value
    const { isWanted, renames } = options
    // A missing column is null anyway, whereas a struct without a field differs from one with it.
    const fields = new Map(
      this.#defaultsOf(writer, reader).filter(([name, item]) => isWanted(name) && (item !== null || !isRoot)),
    )
    for (const { field, readerField } of written) {
      const { name } = renames && readerField !== undefined && isWanted(readerField.name) ? readerField : field
      const item = value[field.name]
      fields.set(name, readerField === undefined ? item : this.#fill(item, field.type, readerField.type, options))
    }
    // Equal structs must have their fields in the same order, because their JSON is the key of a group.
    const names = new Set([
      ...reader.fields.map(({ name }) => name).filter((name) => fields.has(name)),
      ...fields.keys(),
    ])
    return Object.fromEntries(Array.from(names, (name) => [name, fields.get(name)]))
  }

  #defaultsOf(writer: RecordType, reader: RecordType): [name: string, value: unknown][] {
    const resolved = resolveFields(writer, reader)
    if (!this.#defaults.has(resolved)) {
      const type = { ...reader, fields: resolved.missing.filter((field) => field.default !== undefined) }
      // The round trip gives logical types the form that they have in a written record.
      this.#defaults.set(resolved, Object.entries(decodeAvro(encodeAvro(type, {}), type, type, this.#time) as object))
    }
    return this.#defaults.get(resolved)!
  }
}

function isSameType(writer: Avro, reader: Avro): boolean {
  if (writer.kind !== 'record' || reader.kind !== 'record') return writer.kind === reader.kind
  return writer.name === reader.name || reader.aliases.includes(writer.name)
}
