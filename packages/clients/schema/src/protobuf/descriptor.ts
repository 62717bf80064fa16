import { meteredFind } from '../work.ts'

/**
 * A `.proto` file in the form of its descriptor. The names of the fields are those of
 * `google/protobuf/descriptor.proto`.
 */
export interface ProtoFile {
  readonly package: string
  readonly syntax: string
  readonly dependency: readonly string[]
  readonly messageType: readonly ProtoMessage[]
  readonly enumType: readonly ProtoEnum[]
  readonly service: readonly ProtoService[]
  readonly options: Options
}

export type Options = Readonly<Record<string, unknown>> | null

export interface ProtoMessage {
  readonly name: string
  readonly field: readonly ProtoField[]
  readonly nestedType: readonly ProtoMessage[]
  readonly enumType: readonly ProtoEnum[]
  readonly oneofDecl: readonly { readonly name: string }[]
  readonly reservedRange: readonly { readonly start: number; readonly end: number }[]
  readonly reservedName: readonly string[]
  readonly options: Options
}

export interface ProtoField {
  readonly name: string
  readonly number: number
  readonly label: number
  readonly type: number
  /** The full name of a message or enum, with a leading dot. */
  readonly typeName?: string
  readonly oneofIndex?: number
  readonly proto3Optional?: boolean
  readonly defaultValue?: string
  /** From Confluent's option `field_meta`, for example the scale of a decimal. It is not a part of the descriptor. */
  readonly params?: Readonly<Record<string, string>>
  readonly options: Options
}

export interface ProtoEnum {
  readonly name: string
  readonly value: readonly { readonly name: string; readonly number: number }[]
  readonly options: Options
}

export interface ProtoService {
  readonly name: string
  readonly method: readonly {
    readonly name: string
    readonly inputType: string
    readonly outputType: string
    readonly clientStreaming: boolean
    readonly serverStreaming: boolean
  }[]
}

export const LABEL = { optional: 1, required: 2, repeated: 3 } as const

/** The names of the types by their numbers. Messages and enums have a name of their own. */
export const TYPE_NAMES: readonly string[] =
  ' double float int64 uint64 int32 fixed64 fixed32 bool string group message bytes uint32 enum sfixed32 sfixed64 sint32 sint64'.split(
    ' ',
  )
export const TYPE_MESSAGE: number = TYPE_NAMES.indexOf('message')
export const TYPE_ENUM: number = TYPE_NAMES.indexOf('enum')

/** The field's oneof, or null. Ignores the synthetic oneof of a proto3 optional field. */
export function oneofOf(message: ProtoMessage, field: ProtoField): string | null {
  if (!Object.hasOwn(field, 'oneofIndex') || field.proto3Optional === true) return null
  return message.oneofDecl[field.oneofIndex!]?.name ?? null
}

/** The message with the key and value of a map, or null if the field is not a map. */
export function mapEntry(message: ProtoMessage, field: ProtoField): ProtoMessage | null {
  if (field.type !== TYPE_MESSAGE || field.label !== LABEL.repeated) return null
  const name = shortName(field.typeName!)
  return (
    meteredFind(message.nestedType, (nested) => nested.name === name && nested.options?.['mapEntry'] === true) ?? null
  )
}

/** The tags in Confluent's option `field_meta`. */
export function tagsOf({ options }: ProtoField): readonly string[] {
  return (options?.['fieldMeta'] as { readonly tags?: readonly string[] } | null | undefined)?.tags ?? []
}

export function shortName(typeName: string): string {
  return typeName.slice(typeName.lastIndexOf('.') + 1)
}
