import { LABEL, mapEntry, type ProtoField, type ProtoMessage, TYPE_NAMES } from '../protobuf/descriptor.ts'
import type { ParsedProto } from '../protobuf/parse.ts'
import { LogicalType } from './connect-schema.ts'
import { annotate, type DataType, Expansion, narrowInteger, type PrimitiveType } from './data-type.ts'
import { WELL_KNOWN_TYPES } from './to-protobuf.ts'

/** All other integers need 64 bits. */
const SCALARS: Readonly<Record<string, PrimitiveType>> = {
  double: 'double',
  float: 'float',
  int32: 'int32',
  sint32: 'int32',
  sfixed32: 'int32',
  bool: 'boolean',
  string: 'string',
  bytes: 'bytes',
}

/** Each member of a oneof is a field of its own. */
export function fromProtobuf(parsed: ParsedProto, root: ProtoMessage, maxTypes: number): DataType {
  const expansion = new Expansion(maxTypes)

  function structOf(message: ProtoMessage, fullName: string): DataType {
    return expansion.expand(message, () => {
      expansion.count(message.field.length)
      const fields = message.field.map((field) => ({
        name: field.name,
        type: annotate(fieldType(message, field), { optional: true }),
      }))
      const name = message.name.startsWith('ConnectDefault') ? null : fullName.replace(/^\./, '')
      return annotate({ kind: 'struct', fields }, { name })
    })
  }

  function fieldType(message: ProtoMessage, field: ProtoField): DataType {
    const [keys, values] = mapEntry(message, field)?.field.map(itemType) ?? []
    if (keys !== undefined && values !== undefined) {
      return { kind: 'map', keys, values: annotate(values, { optional: true }) }
    }
    const items = itemType(field)
    if (field.label !== LABEL.repeated) return items
    const hasPairs = items.kind === 'struct' && items.fields.map(({ name }) => name).join() === 'key,value'
    return { kind: 'array', items, isMap: hasPairs && field.typeName!.endsWith('Entry') }
  }

  function itemType({ type, typeName = '', params = {} }: ProtoField): DataType {
    if (TYPE_NAMES[type] === 'enum') return { kind: 'string', annotations: { name: typeName.slice(1) } }
    if (TYPE_NAMES[type] !== 'message') {
      return { kind: narrowInteger(SCALARS[TYPE_NAMES[type]!] ?? 'int64', params['connect.type']) }
    }
    const kind = WELL_KNOWN_TYPES.find(({ name }) => name === typeName)?.kind
    if (kind === undefined) return structOf(parsed.message(typeName)!, typeName)
    if (kind === 'decimal') return decimalOf(params)
    return {
      kind: kind === 'timestamp' ? 'int64' : 'int32',
      logical: { kind },
      annotations: { name: LogicalType[kind], version: 1 },
    }
  }

  return structOf(root, `${parsed.file.package}.${root.name}`)
}

/** Connect's Decimal needs a fixed scale. Without one, Connect gets a string. */
function decimalOf({ scale, precision }: Readonly<Record<string, string>>): DataType {
  const digits = precision === undefined ? {} : { precision: Number(precision), scale: Number(scale ?? 0) }
  const logical = { kind: 'decimal', ...digits } as const
  if (scale === undefined) return { kind: 'string', logical }
  const parameters = { scale, ...(precision === undefined ? {} : { 'connect.decimal.precision': precision }) }
  return { kind: 'bytes', logical, annotations: { name: LogicalType.decimal, version: 1, parameters } }
}
