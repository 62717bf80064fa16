import { isAvro } from '../avro/avro.ts'
import type { JsonSchema } from '../json/json.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import type { FramedValue } from '../serde/decode.ts'
import type { DataType } from './data-type.ts'
import { fromAvro } from './from-avro.ts'
import { fromJsonSchema } from './from-json-schema.ts'
import { fromProtobuf } from './from-protobuf.ts'

/** The type of a registered schema in any format. Protobuf requires `message`. */
export function fromSchema(
  { known: { schema }, message }: Pick<FramedValue, 'known' | 'message'>,
  maxTypes: number,
): DataType {
  if (isAvro(schema)) return fromAvro(schema.type, maxTypes)
  if (isProtobuf(schema)) return fromProtobuf(schema.parsed, message!, maxTypes)
  return fromJsonSchema((schema as JsonSchema).document, maxTypes)
}
