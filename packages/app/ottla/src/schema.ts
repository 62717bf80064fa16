/** Typed topics with Avro, JSON Schema or Protobuf: `import { avro } from 'ottla/schema'`. */
export * from '@ottla/schema/serdes'
