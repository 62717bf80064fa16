import { isAvro } from '../avro/avro.ts'
import { decodeAvro } from '../avro/decode.ts'
import { encodeAvro } from '../avro/encode.ts'
import { resolveFields } from '../avro/resolve.ts'
import type { KnownSchema } from './registry-client.ts'

/** The values that Avro's schema resolution gives the top-level fields that `reader` has and `writer` lacks. */
export function addedDefaults(
  { schema: writer }: KnownSchema,
  { schema: reader }: KnownSchema,
  time: Parameters<typeof decodeAvro>[3],
): Readonly<Record<string, unknown>> {
  if (!isAvro(writer) || !isAvro(reader) || writer.type.kind !== 'record' || reader.type.kind !== 'record') return {}
  if (writer.type.name !== reader.type.name) return {}
  const fields = resolveFields(writer.type, reader.type).missing.filter((field) => (field.default ?? null) !== null)
  const type = { ...reader.type, fields }
  // The round trip gives logical types the form that they have in a written record.
  return decodeAvro(encodeAvro(type, {}), type, type, time) as Record<string, unknown>
}
