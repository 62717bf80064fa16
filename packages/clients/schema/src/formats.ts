import { avroFormat } from './avro/avro.ts'
import type { SchemaFormat } from './format.ts'
import { jsonFormat } from './json/json.ts'
import { protobufFormat } from './protobuf/protobuf.ts'

/** The kinds of schemas by the names that registries use. */
export const formats: Readonly<Record<string, SchemaFormat>> = {
  AVRO: avroFormat,
  JSON: jsonFormat,
  PROTOBUF: protobufFormat,
}
