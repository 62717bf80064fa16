import { avroFormat } from './avro/avro.ts'
import type { SchemaFormat } from './format.ts'
import { jsonFormat } from './json/json.ts'
import { protobufFormat } from './protobuf/protobuf.ts'

/** Schema formats by the registry's `schemaType`. */
export const formats: Readonly<Record<string, SchemaFormat>> = {
  AVRO: avroFormat,
  JSON: jsonFormat,
  PROTOBUF: protobufFormat,
}
