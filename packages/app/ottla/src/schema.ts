/** Typed topics with Avro, JSON Schema or Protobuf: `import { avro } from 'ottla/schema'`. */
export {
  type AvroValue,
  avro,
  json,
  protobuf,
  SchemaError,
  type SchemaSerde,
  type SerdeOptions,
} from '@ottla/schema/serdes'
