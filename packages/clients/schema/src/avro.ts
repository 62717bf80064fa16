/** Avro without a registry. */
import { type AvroSchema, avroFormat } from './avro/avro.ts'
import type { Avro } from './avro/types.ts'

export type { AvroSchema } from './avro/avro.ts'
export { decodeAvro } from './avro/decode.ts'
export { encodeAvro, encodeAvroRecord, selectBranch } from './avro/encode.ts'
export { haveSameUnit, timeUnitByName, unitName } from './avro/logical.ts'
export type { Avro } from './avro/types.ts'

/** Throws SchemaError. */
export function parseAvro(text: string): Avro {
  return (avroFormat.parse(text, []) as AvroSchema).type
}
