/** Builds a request of any API and version from its table. Each field gets a value by its name. */
import {
  type AnyMessageType,
  BatchBuilder,
  decodeMessage,
  encodeJson,
  type JsonValue,
  messageSchema,
} from '@ottla/protocol'

type Struct = NonNullable<ReturnType<typeof messageSchema>>['root']
type Field = Struct['fields'][number]
type Plain = string | number | boolean | Buffer | null

/** Values by `field` or `parent.field`. A list gets one element. A missing value is the default of the field. */
export type Values = Readonly<Record<string, Plain | readonly Plain[]>>

export interface Shape {
  /** The value of all booleans that are not in `values`. */
  readonly flags: boolean
  /** Sets lists to null where that is allowed, which mostly means "all". */
  readonly nulls: boolean
  readonly values: Values
}

export function requestOf(type: AnyMessageType, version: number, shape: Shape): object {
  const message = messageSchema(type.name)!
  const has = ({ first, last }: Field['versions']): boolean => first <= version && version <= last
  const struct = ({ fields }: Struct, parent: string): JsonValue =>
    new Map(fields.filter(({ versions }) => has(versions)).map((one) => [one.jsonName, field(one, parent)]))
  const field = (one: Field, parent: string): JsonValue => {
    const { jsonName: name, type: kind } = one
    const given = [`${parent}.${name}`, name].map((key) => shape.values[key]).find((value) => value !== undefined)
    const isNullable = has(one.nullable)
    if (isNullable && (given === null || (given === undefined && shape.nulls && kind.kind !== 'primitive'))) return null
    if (kind.kind === 'struct') return struct(kind.struct, name)
    if (kind.kind === 'primitive') return primitive(one, kind.name, (given ?? undefined) as Plain, isNullable, shape)
    const { element } = kind
    if (given === null || (Array.isArray(given) && given.length === 0)) return []
    if (element.kind === 'struct') return [struct(element.struct, name)]
    return ([given ?? []].flat() as Plain[]).map((value) => primitive(one, element.name, value, false, shape))
  }
  return decodeMessage(type, encodeJson(message, struct(message.root, ''), version), version)
}

function primitive(field: Field, type: string, given: Plain | undefined, nullable: boolean, shape: Shape): JsonValue {
  if (type === 'records') {
    const builder = new BatchBuilder()
    builder.append(1, null, Buffer.from('value'))
    return builder.build().toString('base64')
  }
  if (type === 'bool') return typeof given === 'boolean' ? given : shape.flags
  if (type === 'uuid') return typeof given === 'string' ? given : 'AAAAAAAAAAAAAAAAAAAAAA'
  if (type === 'bytes') return Buffer.isBuffer(given) ? given.toString('base64') : ''
  if (type === 'string') return typeof given === 'string' ? given : nullable ? null : ''
  if (typeof given === 'number') return BigInt(given)
  return field.default?.kind === 'number' ? field.default.value : 0n
}

/** Returns all error codes in a response, at any depth, that are not 0. */
export function errorsIn(value: unknown): number[] {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return []
  return Object.entries(value).flatMap(([name, inner]: [string, unknown]) =>
    /errorCode$/i.test(name) && inner !== 0 ? [inner as number] : errorsIn(inner),
  )
}
