/** Generates realistic sample values for a schema. For example, an `email` field gets an email address. */
import { isAvro } from '../avro/avro.ts'
import type { JsonSchema } from '../json/json.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import { encodeJsonText, type PendingWrite } from '../serde/encode.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { avroGenerator } from './avro.ts'
import { jsonGenerator } from './json.ts'
import { protobufGenerator } from './protobuf.ts'
import { ROOT, SampleDataError, type SampleOptions, Sampler } from './sampler.ts'

/** An attempt can fail by chance, for example if a value fits two records of a union. */
const MAX_ATTEMPTS = 10

export interface SampleValue {
  /** Input for `encodeJsonText`. Pretty-printed if `isComplete` is set. */
  readonly text: string
  /** For `bytesToSend`. */
  readonly unsent: PendingWrite
}

/**
 * The returned function generates a new value on each call. It throws SampleDataError, which names the field that it
 * cannot fill. `messageName` selects a Protobuf message other than the first.
 */
export function sampleGenerator(
  id: number,
  known: KnownSchema,
  messageName?: string,
): (options: SampleOptions) => SampleValue {
  const { schema } = known
  const make = isAvro(schema)
    ? avroGenerator(schema.type)
    : isProtobuf(schema)
      ? protobufGenerator(schema.parsed, messageName)
      : jsonGenerator((schema as JsonSchema).view)
  return (options) => {
    for (let tries = 1; ; tries++) {
      try {
        const text = JSON.stringify(make(new Sampler(options)), null, options.isComplete ? 2 : 0)
        return { text, unsent: encodeJsonText(text, id, known, messageName) }
      } catch (error) {
        if (tries < MAX_ATTEMPTS) continue
        throw error instanceof SampleDataError
          ? error
          : new SampleDataError(ROOT, `is invalid (${(error as Error).message})`)
      }
    }
  }
}
