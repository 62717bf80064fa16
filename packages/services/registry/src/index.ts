export { TICKET } from './http/forward.ts'
export { SchemaRegistry, type SchemaRegistryOptions } from './schema-registry.ts'
