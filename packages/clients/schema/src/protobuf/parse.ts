import protobuf from 'protobufjs'
import descriptor from 'protobufjs/ext/descriptor.js'
import { type NamedSchema, SchemaError } from '../format.ts'
import { chargeTokens } from './bounded-parser.ts'
import type { ProtoEnum, ProtoField, ProtoFile, ProtoMessage } from './descriptor.ts'
import { invalidProto } from './parse-error.ts'
import { enumOf, messageOf, optionsOf, serviceOf } from './reflect.ts'
import { WELL_KNOWN } from './well-known.ts'

/** A file with all types that it uses. */
export interface ParsedProto {
  readonly file: ProtoFile
  /** Finds a message by its full name, with a leading dot. */
  readonly message: (name: string) => ProtoMessage | null
  /** True if a field of a result of `message` can be unset. Its file may have another syntax than this one. */
  readonly hasPresence: (field: ProtoField) => boolean
  readonly enumeration: (name: string) => ProtoEnum | null
}

/** Throws SchemaError. */
export function parseProto(text: string, references: readonly NamedSchema[]): ParsedProto {
  const root = new protobuf.Root()
  try {
    for (const source of [text, ...references.map(({ schema }) => schema)]) chargeTokens(source)
    for (const { schema } of references) {
      addWellKnown(root, protobuf.parse(schema, root, { keepCase: true }).imports, references)
    }
    const own = protobuf.parse(text, new protobuf.Root(), { keepCase: true })
    const parsed = protobuf.parse(text, root, { keepCase: true })
    addWellKnown(root, parsed.imports, references)
    root.resolveAll()
    const edition = editionOf(text)
    const find = (name: string): protobuf.ReflectionObject | null => root.lookup(name)
    const withPresence = new WeakSet<ProtoField>()
    return {
      file: fileOf(own, parsed.imports ?? [], edition, find),
      message: memoize((name) => {
        const found = find(name)
        if (!(found instanceof protobuf.Type)) return null
        const message = messageOf(found)
        for (const field of message.field) {
          if (found.fields[field.name]?.hasPresence === true) withPresence.add(field)
        }
        return message
      }),
      hasPresence: (field) => withPresence.has(field),
      enumeration: memoize((name) => {
        const found = find(name)
        return found instanceof protobuf.Enum ? enumOf(found) : null
      }),
    }
  } catch (error) {
    throw error instanceof SchemaError ? error : invalidProto(error as Error, text)
  }
}

function memoize<T>(make: (name: string) => T): (name: string) => T {
  const known = new Map<string, T>()
  return (name) => {
    const value = known.get(name) ?? make(name)
    known.set(name, value)
    return value
  }
}

function editionOf(text: string): string {
  return /^[^\S\n\r\u2028\u2029]*syntax\s*=\s*["']proto3["']/m.test(text) ? 'proto3' : 'proto2'
}

function fileOf(
  own: protobuf.IParserResult,
  imports: readonly string[],
  edition: string,
  find: (name: string) => protobuf.ReflectionObject | null,
): ProtoFile {
  const name = own.package ?? ''
  const scope = name === '' ? own.root : (own.root.lookup(name) as protobuf.Namespace)
  const found = scope.nestedArray.map((one) => find(`.${name === '' ? '' : `${name}.`}${one.name}`))
  return {
    package: name,
    syntax: edition,
    dependency: imports,
    messageType: found.filter((one) => one instanceof protobuf.Type).map(messageOf),
    enumType: found.filter((one) => one instanceof protobuf.Enum).map(enumOf),
    service: found.filter((one) => one instanceof protobuf.Service).map(serviceOf),
    options: optionsOf(scope.options),
  }
}

/** Every client has these types, so nobody registers them. */
function addWellKnown(
  root: protobuf.Root,
  imports: readonly string[] | undefined,
  references: readonly NamedSchema[],
): void {
  for (const path of imports ?? []) {
    if (root.files.includes(path) || references.some(({ name }) => name === path)) continue
    root.files.push(path)
    const known = protobuf.common.get(path)
    if (known?.nested !== undefined) {
      root.addJSON(known.nested)
    } else if (Object.hasOwn(WELL_KNOWN, path)) {
      addWellKnown(root, protobuf.parse(WELL_KNOWN[path]!, root, { keepCase: true }).imports, references)
    } else if (known === null) {
      throw new SchemaError('INVALID_SCHEMA', `there is no reference with the name "${path}", which the schema imports`)
    }
  }
}

interface DescriptorCodec {
  decode(bytes: Uint8Array): ProtoFile
  encode(file: object): { finish(): Uint8Array }
}

let codec: DescriptorCodec | undefined

/** A copy of the library's types that also knows the tags in Confluent's option `field_meta`. */
function descriptorCodec(): DescriptorCodec {
  if (codec !== undefined) return codec
  const root = protobuf.Root.fromJSON((descriptor as unknown as protobuf.Namespace).root.toJSON())
  const meta = new protobuf.Type('FieldMeta').add(new protobuf.Field('tags', 3, 'string', 'repeated'))
  root
    .lookupType('google.protobuf.FieldOptions')
    .add(meta)
    .add(new protobuf.Field('fieldMeta', 1088, 'FieldMeta'))
  codec = root.lookupType('google.protobuf.FileDescriptorProto') as unknown as DescriptorCodec
  return codec
}

/** Some clients send a descriptor in base64 in place of the text. Returns null if the text is something else. */
export function fromSerialized(text: string): ProtoFile | null {
  const compact = text.trim()
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(compact)) return null
  try {
    return descriptorCodec().decode(Buffer.from(compact, 'base64'))
  } catch {
    return null
  }
}

export function toSerialized(file: ProtoFile): string {
  return Buffer.from(descriptorCodec().encode(file).finish()).toString('base64')
}
