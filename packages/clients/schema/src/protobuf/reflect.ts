/** Builds descriptors from protobufjs types. Its own use unqualified type names, which other libraries reject. */
import protobuf from 'protobufjs'
import {
  LABEL,
  type Options,
  type ProtoEnum,
  type ProtoField,
  type ProtoMessage,
  type ProtoService,
  TYPE_ENUM,
  TYPE_MESSAGE,
  TYPE_NAMES,
} from './descriptor.ts'

export function messageOf(type: protobuf.Type): ProtoMessage {
  const isSynthetic = (oneof: protobuf.OneOf): boolean => oneof.fieldsArray.some(isProto3Optional)
  // Descriptors list real oneofs before synthetic ones.
  const oneofs = type.oneofsArray.toSorted((a, b) => Number(isSynthetic(a)) - Number(isSynthetic(b)))
  const fields = type.fieldsArray
  const reserved = type.reserved ?? []
  return {
    name: type.name,
    field: fields.map((field) => fieldOf(type, field, oneofs)),
    // Records refer to messages by index. Clients disagree on counting map entry messages, so those come last.
    nestedType: [
      ...type.nestedArray.filter((nested) => nested instanceof protobuf.Type).map(messageOf),
      ...fields.filter((field) => field instanceof protobuf.MapField).map(entryOf),
    ],
    enumType: type.nestedArray.filter((nested) => nested instanceof protobuf.Enum).map(enumOf),
    oneofDecl: oneofs.map(({ name }) => ({ name })),
    reservedRange: reserved.flatMap((reservation) =>
      typeof reservation === 'string' ? [] : [{ start: reservation[0]!, end: reservation[1]! + 1 }],
    ),
    reservedName: reserved.filter((reservation) => typeof reservation === 'string'),
    options: optionsOf(type.options),
  }
}

function isProto3Optional({ options }: protobuf.FieldBase): boolean {
  return options?.['proto3_optional'] === true
}

function fieldOf(parent: protobuf.Type, field: protobuf.Field, oneofs: readonly protobuf.OneOf[]): ProtoField {
  const isMap = field instanceof protobuf.MapField
  const value = field.options?.['default'] as string | number | boolean | undefined
  return {
    name: field.name,
    number: field.id,
    label: field.required ? LABEL.required : field.repeated || isMap ? LABEL.repeated : LABEL.optional,
    ...(isMap ? { type: TYPE_MESSAGE, typeName: `${parent.fullName}.${entryName(field)}` } : typeOf(field)),
    ...(field.partOf === null ? {} : { oneofIndex: oneofs.indexOf(field.partOf) }),
    ...(isProto3Optional(field) ? { proto3Optional: true } : {}),
    ...(value === undefined ? {} : { defaultValue: String(value) }),
    ...paramsOf(field),
    options: withTags(field, optionsOf(field.options)),
  }
}

/** Tags are a part of the schema: a client that gets it without them would not encrypt the field. */
function withTags({ parsedOptions }: protobuf.Field, others: Options): Options {
  const options = (parsedOptions ?? []) as readonly Record<string, { readonly tags?: string | string[] } | undefined>[]
  const tags = options.flatMap(
    (option) => (option['(confluent.field_meta)'] ?? option['(.confluent.field_meta)'])?.tags ?? [],
  )
  return tags.length === 0 ? others : { ...others, fieldMeta: { tags } }
}

interface Param {
  readonly key: string
  readonly value: string
}

function paramsOf({ parsedOptions }: protobuf.Field): Pick<ProtoField, 'params'> {
  const options = (parsedOptions ?? []) as readonly Record<string, { readonly params?: Param | Param[] } | undefined>[]
  const params = options.flatMap((option) => option['(confluent.field_meta)']?.params ?? [])
  return params.length === 0 ? {} : { params: Object.fromEntries(params.map(({ key, value }) => [key, value])) }
}

function typeOf({ type, resolvedType }: protobuf.FieldBase): Pick<ProtoField, 'type' | 'typeName'> {
  if (resolvedType === null) return { type: TYPE_NAMES.indexOf(type) }
  return { type: resolvedType instanceof protobuf.Enum ? TYPE_ENUM : TYPE_MESSAGE, typeName: resolvedType.fullName }
}

/** A map is a list of messages with a key and a value. */
function entryOf(field: protobuf.MapField): ProtoMessage {
  const part = { label: LABEL.optional, options: null }
  return {
    name: entryName(field),
    field: [
      { ...part, name: 'key', number: 1, type: TYPE_NAMES.indexOf(field.keyType) },
      { ...part, name: 'value', number: 2, ...typeOf(field) },
    ],
    nestedType: [],
    enumType: [],
    oneofDecl: [],
    reservedRange: [],
    reservedName: [],
    options: { mapEntry: true },
  }
}

function entryName({ name }: protobuf.FieldBase): string {
  return `${name.replaceAll(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase())}Entry`
}

export function enumOf({ name, values, options }: protobuf.Enum): ProtoEnum {
  return {
    name,
    value: Object.entries(values).map(([symbol, number]) => ({ name: symbol, number })),
    options: optionsOf(options),
  }
}

export function serviceOf({ name, methodsArray }: protobuf.Service): ProtoService {
  return {
    name,
    method: methodsArray.map((method) => ({
      name: method.name,
      inputType: method.resolvedRequestType?.fullName ?? method.requestType,
      outputType: method.resolvedResponseType?.fullName ?? method.responseType,
      clientStreaming: method.requestStream === true,
      serverStreaming: method.responseStream === true,
    })),
  }
}

/** Keeps simple options. Only the application that defined the others knows their meaning. */
export function optionsOf(options: Readonly<Record<string, unknown>> | undefined): Options {
  const kept = Object.entries(options ?? {}).flatMap(([name, value]): [string, unknown][] => {
    if (name === 'optimize_for') return [['optimizeFor', OPTIMIZE_MODES.indexOf(String(value))]]
    if (!/^\w+$/.test(name) || EXCLUDED_OPTIONS.includes(name) || typeof value === 'object') return []
    return [[name.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase()), value]]
  })
  return kept.length === 0 ? null : Object.fromEntries(kept)
}

const EXCLUDED_OPTIONS: readonly string[] = ['default', 'proto3_optional', 'features', 'json_name']
export const OPTIMIZE_MODES: readonly string[] = ['', 'SPEED', 'CODE_SIZE', 'LITE_RUNTIME']
