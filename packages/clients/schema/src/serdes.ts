export { Decimal } from '@ottla/base'
export { SchemaError } from './format.ts'
export { avro, json, protobuf, type SchemaSerde, type SerdeOptions } from './serde/serdes.ts'
export type { AvroValue } from './serde/types.ts'
