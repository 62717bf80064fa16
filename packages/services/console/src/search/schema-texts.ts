/** Shows records with a schema as JSON. A search is synchronous, so it runs again once the schemas are loaded. */

import { setTimeout } from 'node:timers/promises'
import { parseJson } from '@ottla/base'
import { CAPTURE_TIME_HEADER } from '@ottla/platform/capture-time'
import type * as Library from '@ottla/schema'
import type { DecodeResult, FramedValue, KnownSchema, RecordDecoder, SchemaError, SchemaPayload } from '@ottla/schema'
import { detectSchema, headerName, mayBeLong, schemaKey } from '@ottla/schema/frame'
import { Time, type Value } from '@ottla/sql/expression'
import type { CandidateRecord } from '../filter/fields.ts'
import { checkJsonLength, isJsonTooLarge, MAX_DECODED_SIZE, TooLargeError } from '../filter/too-large.ts'
import type { SchemaText } from '../record-types.ts'
import { NO_REGISTRY_MESSAGE } from '../schemas/no-registry.ts'
import { REGISTRY_TIMEOUT_MS } from '../schemas/timeout.ts'
import { registryConnection, type ServiceAddress } from '../service-address.ts'
import { SqlValues } from './sql-values.ts'

/** Arbitrary bytes can resemble a schema id, so the number of registry lookups is bounded. */
const MAX_LOOKUPS = 20
/** After this timeout, the search continues without the schemas. */
const LOOKUP_TIMEOUT_MS = 2000
const REGISTRY_UNRESPONSIVE = 'the schema registry is not responding'
const TOO_LARGE_MESSAGE = 'the record is too large to decode'

const SCHEMA_TYPE_LABELS: Readonly<Record<string, string>> = { AVRO: 'Avro', JSON: 'JSON', PROTOBUF: 'Protobuf' }

/** Why a key or value is not decoded. */
export interface UndecodedReason {
  readonly problem: string
  /** True if a list shows the problem instead of the record. Otherwise it shows the bytes, which may just be binary. */
  readonly replacesRecord: boolean
}

/** Transforms a decoded value. */
export type Shown = (value: unknown, writer: FramedValue) => unknown

export class SchemaTexts {
  readonly #address: ServiceAddress | null
  /** Loaded with the first record that seems to have a schema. */
  #library: typeof Library | null = null
  #decoder: RecordDecoder | null = null
  sqlValues: SqlValues | null = null
  readonly #queued = new Map<string, { readonly named: SchemaPayload; readonly mayBeBinary: boolean }>()
  /** The last failure of the registry, which also explains the schemas that were not requested. */
  #failure: string | null = null
  /** Batches of lookups that have exceeded `LOOKUP_TIMEOUT_MS` and are still in flight. */
  #overdueBatches = 0

  constructor(address: ServiceAddress | null) {
    this.#address = address
  }

  /**
   * Returns null if the bytes have no schema, and the reason if they have one but are not decoded. `header` is the
   * result of `schemaHeader`.
   */
  read(
    bytes: Buffer | null,
    header: Buffer | null | undefined,
    mayBeBinary = false,
    shown: Shown = (value) => value,
  ): SchemaText | UndecodedReason | null {
    const named = bytes && detectSchema(bytes, header)
    if (named === null) return null
    const id = schemaKey(named.frame.schema)
    const failed = (reason: string, replacesRecord = false): UndecodedReason => ({
      problem: `The data refers to schema ${id}, but ${reason}.`,
      replacesRecord,
    })
    const known = this.#lookup(named, mayBeBinary)
    if (known === undefined) return failed(this.#whyUnknown(), this.#overdueBatches > 0)
    if (!(known instanceof Error) && isTooLarge(named, known)) return failed(TOO_LARGE_MESSAGE, true)
    const read = (writer: FramedValue): string => {
      const value = this.#library!.decodeValue(writer)
      checkJsonLength(value)
      return this.#library!.readableText(shown(value, writer))
    }
    // With its own keys, the console would show secrets to users who have none.
    const options = { topic: '', part: 'value', skipsRules: true, mayBeBinary, read } as const
    const result = this.#decoder!.decodeWith(known, named, options) as DecodeResult<string>
    if (result.kind === 'plain') return null
    if (result.kind === 'decoded') {
      return { schema: `${SCHEMA_TYPE_LABELS[result.writer.known.schemaType]} schema ${id}`, text: result.value }
    }
    const { kind, error } = result
    if (error instanceof TooLargeError) return failed(TOO_LARGE_MESSAGE, true)
    if (kind === 'malformed') return failed(`does not match it: ${error.message}`)
    if (kind === 'rule-failed') return failed(error.message)
    return error.status === 404
      ? failed('the schema registry does not have it')
      : failed(error.message, this.#overdueBatches > 0)
  }

  /** For a value that `read` has just decoded. Returns nothing if a condition sees the same in its text. */
  sqlValue(
    topic: string,
    { value: bytes, headers }: CandidateRecord,
    hasTimes: boolean,
    shown: Shown = (value) => value,
  ): { readonly sqlValue?: Value; readonly undecoded?: string } {
    const named = bytes && detectSchema(bytes, schemaHeader(headers, 'value'))
    const known = named && this.#decoder?.cached(named)?.result
    if (!known || known instanceof Error) return {}
    const subject = `${topic}-value`
    // A generated schema numbers its fields by position, so a number says nothing about a rename.
    const isCaptured = headers.some(({ key }) => key === CAPTURE_TIME_HEADER)
    const hasChanges = !isCaptured && this.sqlValues!.hasChanges(subject, known)
    if (hasChanges instanceof Error) return { undecoded: `Renamed fields may be missed: ${hasChanges.message}.` }
    if (!hasChanges && !hasTimes) return {}
    const read = (writer: FramedValue): Value => {
      const value = shown(
        this.#library!.decodeValue(writer, hasTimes ? (kind, nanos) => new Time(kind, nanos) : undefined),
        writer,
      )
      const evolved = hasChanges ? this.sqlValues!.evolve(value, subject, writer) : (value as Value)
      // Otherwise a condition on what the list shows, such as `data.base64`, would match only some versions.
      return hasTimes ? evolved : (parseJson(this.#library!.readableJson(evolved)) as Value)
    }
    const result = this.#decoder!.decodeWith(known, named, { topic: '', part: 'value', skipsRules: true, read })
    return 'value' in result ? { sqlValue: result.value } : {}
  }

  /** Returns null if the registry does not have the schema, and the reason if that is not known. */
  schemaOf(named: SchemaPayload, mayBeBinary: boolean): KnownSchema | string | null {
    const known = this.#lookup(named, mayBeBinary) ?? this.#whyUnknown()
    if (!(known instanceof Error)) return known
    return known.status === 404 ? null : known.message
  }

  /** Loads the schemas that `read` lacked. Resolves to true if another pass shows a schema, or why it is missing. */
  async load(): Promise<boolean> {
    const queued = [...this.#queued.values()]
    this.#queued.clear()
    // Otherwise each job of a search would wait again.
    if (queued.length === 0 || this.#overdueBatches > 0 || this.#address === null) return false
    const library = (this.#library ??= await import('@ottla/schema'))
    const { SchemaEvolution } = await import('@ottla/sql/schema-evolution')
    const connection = registryConnection(this.#address, REGISTRY_TIMEOUT_MS)
    const clock = { monotonic: () => performance.now() }
    const decoder = (this.#decoder ??= new library.RecordDecoder(new library.RegistryClient(connection), clock))
    this.sqlValues ??= new SqlValues(() => new SchemaEvolution(new library.RegistryClient(connection), null))
    const lookups = Promise.all(
      queued.map(async ({ named, mayBeBinary }) => {
        const isNew = decoder.cached(named) === undefined
        const result = await decoder.lookup(named)
        if (!(result instanceof Error)) return true
        // After a full batch, another pass would only bring more unknown ids.
        if (result.status === 404) return isNew && !mayBeBinary && queued.length < MAX_LOOKUPS
        const isFirstFailure = this.#failure === null
        this.#failure = result.message
        return isFirstFailure
      }),
    )
    const changes = await Promise.race([lookups, setTimeout(LOOKUP_TIMEOUT_MS, null, { ref: false })])
    if (changes !== null) return changes.includes(true)
    this.#overdueBatches++
    void lookups.then(() => this.#overdueBatches--)
    return true
  }

  /** Queues a missing or expired lookup for `load`. Binary keys and retries may fill only half of the batch. */
  #lookup(named: SchemaPayload, mayBeBinary: boolean): KnownSchema | SchemaError | undefined {
    const cached = this.#decoder?.cached(named)
    const limit = mayBeBinary || cached !== undefined ? MAX_LOOKUPS / 2 : MAX_LOOKUPS
    if (cached?.isFresh !== true && this.#queued.size < limit) {
      this.#queued.set(`${schemaKey(named.frame.schema)} ${mayBeLong(named)}`, { named, mayBeBinary })
    }
    return cached?.result
  }

  #whyUnknown(): string {
    if (this.#address === null) return NO_REGISTRY_MESSAGE
    return this.#overdueBatches > 0
      ? REGISTRY_UNRESPONSIVE
      : (this.#failure ?? 'the schema registry has not been queried yet')
  }
}

/** Rules parse the data too, so this check precedes the decoder. */
function isTooLarge({ bytes, frame, isInHeader }: SchemaPayload, { schemaType }: KnownSchema): boolean {
  if (schemaType !== 'JSON') return bytes.length > MAX_DECODED_SIZE
  return isJsonTooLarge(isInHeader ? bytes : bytes.subarray(frame.rest().position))
}

export function isUndecoded(result: SchemaText | UndecodedReason | null): result is UndecodedReason {
  return result !== null && 'problem' in result
}

/** Returns the header that identifies the schema of the key or value. */
export function schemaHeader(
  headers: readonly { readonly key: string; readonly value: Buffer | null }[],
  part: 'key' | 'value',
): Buffer | null | undefined {
  return headers.length === 0 ? undefined : headers.findLast(({ key }) => key === headerName(part))?.value
}
