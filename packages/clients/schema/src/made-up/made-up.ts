/** Generates realistic sample values for a schema. For example, an `email` field gets an email address. */
import { isAvro } from '../avro/avro.ts'
import type { JsonSchema } from '../json/json.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import { parsedText, type Unsent } from '../serde/encode.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { avroMaker } from './avro.ts'
import { jsonMaker } from './json.ts'
import { Maker, SampleDataError, type SampleOptions, TOP } from './maker.ts'
import { protobufMaker } from './protobuf.ts'

/** An attempt can fail by chance, for example if a value fits two records of a union. */
const TRIES = 10

export interface SampleValue {
  /** JSON for `parsedText`. A complete example has lines and indentation. */
  readonly text: string
  /** For `bytesToSend`. */
  readonly unsent: Unsent
}

/**
 * The returned function generates a new value on each call. It throws SampleDataError, which names the field that it
 * cannot fill.
 */
export function valueMaker(id: number, known: KnownSchema): (options: SampleOptions) => SampleValue {
  const { schema } = known
  const make = isAvro(schema)
    ? avroMaker(schema.type)
    : isProtobuf(schema)
      ? protobufMaker(schema.parsed)
      : jsonMaker((schema as JsonSchema).view)
  return (options) => {
    for (let tries = 1; ; tries++) {
      try {
        const text = JSON.stringify(make(new Maker(options)), null, options.isComplete ? 2 : 0)
        return { text, unsent: parsedText(text, id, known) }
      } catch (error) {
        if (tries < TRIES) continue
        throw error instanceof SampleDataError
          ? error
          : new SampleDataError(TOP, `does not fit (${(error as Error).message})`)
      }
    }
  }
}
