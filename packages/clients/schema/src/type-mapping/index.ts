/**
 * The mapping between Avro, Protobuf, JSON Schema and the types of Connect and SQL, with the conventions of Confluent's
 * converters. The functions throw RangeError for a schema that is too large, or that a format cannot express.
 */
export type { DataType } from './data-type.ts'
export { fromAvro } from './from-avro.ts'
export { fromEmbeddedSchema } from './from-embedded-schema.ts'
export { fromJsonSchema, requiredProperties } from './from-json-schema.ts'
export { fromProtobuf } from './from-protobuf.ts'
export { fromSchema } from './from-schema.ts'
export {
  readTimeNanos,
  readVariableDecimal,
  type SemanticType,
  semanticTypeOf,
  VARIABLE_SCALE_DECIMAL,
} from './logical-types.ts'
export { toAvroSchema } from './to-avro.ts'
export { toJsonSchema } from './to-json-schema.ts'
export { type NullEncoding, timeMessage, toProtobufSchema } from './to-protobuf.ts'
