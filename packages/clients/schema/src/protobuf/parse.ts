import protobuf from 'protobufjs'
import descriptor from 'protobufjs/ext/descriptor.js'
import { type NamedSchema, SchemaError } from '../format.ts'
import { BoundedParser } from './bounded-parser.ts'
import type { ProtoEnum, ProtoField, ProtoFile, ProtoMessage } from './descriptor.ts'
import { invalidProto } from './parse-error.ts'
import { enumOf, messageOf, optionsOf, serviceOf } from './reflect.ts'
import { WELL_KNOWN_FILES } from './well-known.ts'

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
  const parser = new BoundedParser()
  const { root } = parser
  try {
    const { package: packageName = '', imports = [] } = parser.parse(text)
    // Captured now, because imported files may add to the same package.
    const scope = packageName === '' ? root : root.define(packageName)
    const declared = [...scope.nestedArray]
    const options = optionsOf(scope.options)
    addWellKnown(root, imports, references)
    for (const { schema } of references) addWellKnown(root, parser.parse(schema).imports, references)
    parser.resolve()
    const find = (name: string): protobuf.ReflectionObject | null => root.lookup(name)
    const withPresence = new WeakSet<ProtoField>()
    return {
      file: {
        package: packageName,
        syntax: editionOf(text),
        dependency: imports,
        messageType: declared.filter((object) => object instanceof protobuf.Type).map(messageOf),
        enumType: declared.filter((object) => object instanceof protobuf.Enum).map(enumOf),
        service: declared.filter((object) => object instanceof protobuf.Service).map(serviceOf),
        options,
      },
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
    } else if (Object.hasOwn(WELL_KNOWN_FILES, path)) {
      addWellKnown(root, protobuf.parse(WELL_KNOWN_FILES[path]!, root, { keepCase: true }).imports, references)
    } else if (known === null) {
      throw new SchemaError('INVALID_SCHEMA', `the schema imports "${path}", but has no reference with that name`)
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
