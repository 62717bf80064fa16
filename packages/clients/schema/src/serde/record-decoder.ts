import { type Clock, LruCache } from '@ottla/base'
import { type RuleContext, subjectOf } from '../contract/actions.ts'
import { throttleRules } from '../contract/rule-budget.ts'
import { RuleError } from '../contract/rule-set.ts'
import { SchemaError } from '../format.ts'
import { type FramedValue, findMismatch, toFramedValue } from './decode.ts'
import { mayBeLong, type SchemaPayload, schemaKey } from './frame.ts'
import type { KnownSchema, RegistryClient } from './registry-client.ts'
import type { ProbeTarget } from './topic-probe.ts'

export type DecodeFailure =
  /** The registry has not provided the schema, or a key service has failed. */
  | { readonly kind: 'lookup-failed'; readonly error: SchemaError }
  /** Messages of `rule-failed` and `malformed` errors may contain record data. */
  | { readonly kind: 'rule-failed'; readonly error: RuleError }
  | { readonly kind: 'malformed'; readonly error: Error }

export type DecodeResult<T> =
  | { readonly kind: 'decoded'; readonly value: T; readonly writer: FramedValue }
  /**
   * The bytes only resemble the wire format. If `schemaExists`, they could also be a damaged record of that schema, so
   * its tags must still mask them.
   */
  | { readonly kind: 'plain'; readonly schemaExists: boolean }
  | DecodeFailure

export interface DecodeOptions<T> extends ProbeTarget, Pick<RuleContext, 'keepsCiphertext' | 'skipsRules'> {
  /** Whether the bytes may be arbitrary binary data. Default: true for keys. Eight bytes may always be a long. */
  readonly mayBeBinary?: boolean
  /** If true, a cached miss never fails a record, because any writer can name an id just before it is registered. */
  readonly skipsBadRecords?: boolean
  /** If true, an unknown schema counts as an outage unless the registry is known to serve the topic. */
  readonly expectsSchema?: boolean
  /** Converts the data after the read rules have run, usually with `decodeValue`. */
  readonly read: (writer: FramedValue) => T
}

interface Lookup {
  readonly result: KnownSchema | SchemaError
  readonly expiresAt: number
}

const FAILED_LOOKUP_CACHE_SIZE = 10_000
const REFUSAL_TTL_MS = 5000
const MIN_OUTAGE_TTL_MS = 1000

interface DecoderOptions {
  readonly isRegistryOptional?: boolean
  /** Called before a schema is first used. A rejection counts as a failed lookup. */
  readonly authorize?: (name: SchemaPayload['frame']['schema']) => Promise<void>
}

/**
 * Decodes keys and values of topics whose format nobody has declared. It takes what `detectSchema` has found, and
 * decides for each record. Failed lookups are cached only briefly.
 */
export class RecordDecoder {
  readonly #registry: RegistryClient
  readonly #clock: Pick<Clock, 'monotonic'>
  readonly #isRegistryOptional: boolean
  readonly #authorize: DecoderOptions['authorize']
  readonly #schemas = new Map<string, KnownSchema>()
  readonly #failures = new LruCache<string, Lookup>({ maxSize: FAILED_LOOKUP_CACHE_SIZE })
  /** Applies to all ids. Otherwise every binary key would wait for its own timeout. */
  #outage: Lookup | null = null
  #hasLoadedSchema = false

  /** With `isRegistryOptional`, longs stay readable if there is no registry, or if the user has no access to it. */
  constructor(
    registry: RegistryClient,
    clock: Pick<Clock, 'monotonic'>,
    { isRegistryOptional = true, authorize }: DecoderOptions = {},
  ) {
    this.#registry = registry
    this.#clock = clock
    this.#authorize = authorize
    this.#isRegistryOptional = isRegistryOptional
  }

  /**
   * Never rejects. `readFailureCause` tells whether a failure is the record's fault. `schedule` runs the CPU-bound
   * step, so that a service can charge it to the reader.
   */
  async decode<T>(
    payload: SchemaPayload,
    options: DecodeOptions<T>,
    schedule = <R>(step: () => Promise<R>): Promise<R> => step(),
  ): Promise<DecodeResult<T>> {
    if (options.skipsBadRecords === true) this.#forgetMiss(payload)
    let known = await this.lookup(payload)
    if (known instanceof SchemaError && known.status === 403) {
      const result = await this.decodeWith(known, payload, options)
      if (result.kind === 'plain') return result
      known = await this.#attributeRefusal(known, payload, subjectOf(options))
    }
    const decode = (): DecodeResult<T> | Promise<DecodeResult<T>> => this.decodeWith(known, payload, options)
    if (known instanceof SchemaError) return await this.#confirmMiss(await decode(), options)
    // Otherwise all records that wait for the same lookup would pass the throttle together.
    if (known.ruleSet !== undefined) await this.#registry.contracts.prepareRead(payload, known, options)
    const schema = known
    return await schedule(() => throttleRules(schema, decode))
  }

  /** Like `decode`, but synchronous if the schema is loaded and has no rules. */
  decodeEagerly<T>(payload: SchemaPayload, options: DecodeOptions<T>): DecodeResult<T> | Promise<DecodeResult<T>> {
    const known = this.#schemas.get(schemaKey(payload.frame.schema))
    if (known === undefined || known.ruleSet !== undefined) return this.decode(payload, options)
    return this.decodeWith(known, payload, options)
  }

  async #confirmMiss<T>(result: DecodeResult<T>, options: DecodeOptions<T>): Promise<DecodeResult<T>> {
    if (result.kind !== 'lookup-failed' || options.expectsSchema !== true) return result
    const error = await this.#registry
      .confirmMiss(result.error, subjectOf(options), options)
      .catch((failure: unknown) => failure)
    return {
      ...result,
      error: error instanceof SchemaError ? error : new SchemaError('REGISTRY_FAILED', String(error), null, true),
    }
  }

  #forgetMiss(payload: SchemaPayload): void {
    const result = this.cached(payload)?.result
    if (result instanceof SchemaError && result.status === 404) this.#failures.delete(failureKey(payload))
  }

  async #attributeRefusal(refusal: SchemaError, payload: SchemaPayload, subject: string): Promise<Lookup['result']> {
    const error = await this.#registry.lookupFailure(refusal, payload.frame.schema, subject)
    if (error !== refusal) return error instanceof SchemaError ? error : refusal
    // The subject has the schema, so the refusal may date from before its registration.
    this.#failures.delete(failureKey(payload))
    return await this.lookup(payload)
  }

  /** Takes the result of a lookup. It is synchronous with `skipsRules`. */
  decodeWith<T>(
    known: Lookup['result'],
    payload: SchemaPayload,
    options: DecodeOptions<T>,
  ): DecodeResult<T> | Promise<DecodeResult<T>> {
    const { read, mayBeBinary = options.part === 'key' } = options
    const isAmbiguous = mayBeLong(payload) || (mayBeBinary && !payload.isInHeader)
    if (known instanceof SchemaError) {
      const isPlain = isAmbiguous && this.#rulesOutSchema(known, payload)
      return isPlain ? { kind: 'plain', schemaExists: false } : { kind: 'lookup-failed', error: known }
    }
    const succeeded = (writer: FramedValue): DecodeResult<T> => ({ kind: 'decoded', value: read(writer), writer })
    const failed = (error: unknown): DecodeResult<T> => classify(error as Error, isAmbiguous)
    try {
      const stored = toFramedValue(payload, known)
      const isEncrypted = (known.ruleSet?.encodingRules?.length ?? 0) > 0
      if (isAmbiguous && !isEncrypted && hasIgnoredBytes(stored, payload)) return { kind: 'plain', schemaExists: true }
      const writer = this.#registry.contracts.read(stored, options)
      return writer instanceof Promise ? writer.then(succeeded).catch(failed) : succeeded(writer)
    } catch (error) {
      return failed(error)
    }
  }

  /** Resolves to the schema, or to the reason why it is unavailable. */
  async lookup(payload: SchemaPayload): Promise<Lookup['result']> {
    const cached = this.cached(payload)
    if (cached?.isFresh === true) return cached.result
    const outage = this.#outage
    const lookup = outage !== null && this.#clock.monotonic() < outage.expiresAt ? outage : await this.#load(payload)
    if (lookup.result instanceof SchemaError) this.#failures.set(failureKey(payload), lookup)
    else this.#schemas.set(schemaKey(payload.frame.schema), lookup.result)
    return lookup.result
  }

  /** The last result of `lookup`, for callers that cannot wait. */
  cached(payload: SchemaPayload): { readonly result: Lookup['result']; readonly isFresh: boolean } | undefined {
    const known = this.#schemas.get(schemaKey(payload.frame.schema))
    if (known !== undefined) return { result: known, isFresh: true }
    const failure = this.#failures.get(failureKey(payload))
    return failure && { result: failure.result, isFresh: this.#clock.monotonic() < failure.expiresAt }
  }

  async #load({ frame }: SchemaPayload): Promise<Lookup> {
    const startedAt = this.#clock.monotonic()
    try {
      const known = await this.#registry.schema(frame.schema)
      await this.#authorize?.(frame.schema)
      this.#hasLoadedSchema = true
      return { result: known, expiresAt: Infinity }
    } catch (error) {
      const result = error instanceof SchemaError ? error : new SchemaError('REGISTRY_FAILED', (error as Error).message)
      const now = this.#clock.monotonic()
      // After a timeout, the reader makes progress for as long as it has waited.
      const ttlMs = result.retriable ? Math.max(MIN_OUTAGE_TTL_MS, now - startedAt) : REFUSAL_TTL_MS
      const lookup = { result, expiresAt: now + ttlMs }
      if (result.retriable && result.status === null) this.#outage = lookup
      return lookup
    }
  }

  /** A registry that fails, or rejects the password, may well have the schema. */
  #rulesOutSchema({ status }: SchemaError, payload: SchemaPayload): boolean {
    const isRegistryAbsent = status === 403 || (status === null && !this.#hasLoadedSchema)
    return status === 404 || (this.#isRegistryOptional && isRegistryAbsent && mayBeLong(payload))
  }
}

/** Avro's decoder ignores trailing bytes, and Protobuf's unknown fields, so they would accept most binary data. */
function hasIgnoredBytes(stored: FramedValue, payload: SchemaPayload): boolean {
  const { known, data, message } = stored
  if (known.schemaType === 'AVRO') return findMismatch(stored) !== null
  // Of a long, at most two bytes are left, which is room for one field.
  return (
    message !== null &&
    mayBeLong(payload) &&
    message.field.every(({ number }) => number !== data[0]! >>> 3) &&
    data.length > 0
  )
}

/** Longs probe ids that do not exist yet. Their misses must not hide a schema that is registered a moment later. */
function failureKey(payload: SchemaPayload): string {
  const key = schemaKey(payload.frame.schema)
  return mayBeLong(payload) ? `long ${key}` : key
}

function classify(error: Error, isAmbiguous: boolean): DecodeResult<never> {
  if (error instanceof RuleError) return { kind: 'rule-failed', error }
  if (error instanceof SchemaError && (error.retriable || error.status !== null)) {
    return { kind: 'lookup-failed', error }
  }
  return isAmbiguous ? { kind: 'plain', schemaExists: true } : { kind: 'malformed', error }
}
