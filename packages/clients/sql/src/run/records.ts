import { LruCache } from '@ottla/base'
import type { ConsumerRecord, RecordHeaders } from '@ottla/client'
import { originOf, quotesRecord } from '@ottla/client/dead-letter-headers'
import {
  decoded,
  framed,
  headerName,
  MASKED,
  type Mask,
  type Masks,
  mismatch,
  namedSchema,
  type RegistryClient,
  RuleError,
  SchemaError,
} from '@ottla/schema'
import { BadRecord, SqlError } from '../errors.ts'
import { typeOfSchema } from '../formats/schemas.ts'
import { valueOf } from '../functions/json.ts'
import { asText, stringOrBytes } from '../functions/text.ts'
import { Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import { ANY, type SqlType } from '../types/type.ts'

export type Stored = Pick<ConsumerRecord, 'topic' | 'key' | 'value' | 'timestamp' | 'partition' | 'offset' | 'headers'>

type Part = 'key' | 'value'
type Named = NonNullable<ReturnType<typeof namedSchema>>

/** Java's serializer writes a long with so many bytes. A small one begins like the id of a schema. */
const LONG_SIZE = 8
const MAX_UNKNOWN = 10_000
const DETAILS = 'It has tagged fields, so the details need --unmask'

interface ReaderOptions {
  readonly keepsCiphertext?: boolean
  /** null shows tagged fields. */
  readonly masks: Pick<Masks, 'of'> | null
  /** Called for each key or value that gets a mask. */
  readonly onMask?: ((topic: string, mask: Mask) => void) | undefined
}

interface Source {
  readonly topic: string
  readonly part: Part
  readonly headers: RecordHeaders
}

/** Reads keys and values: JSON, strings, bytes, and the formats of a schema registry. */
export class RecordReader {
  /** True if the query names `_headers` or `_size`. */
  readonly readsDetails: boolean
  readonly #registry: RegistryClient
  readonly #readsKeys: boolean
  /** The registry has not given these schemas, and the bytes may have none. */
  readonly #unknown = new LruCache<string, true>({ maxSize: MAX_UNKNOWN })
  readonly #options: ReaderOptions
  readonly #types = new Map<unknown, SqlType>()
  #hasRegistry = false

  /** Most queries do not look into keys, and then these need no registry. */
  constructor(registry: RegistryClient, query: string, options: ReaderOptions) {
    this.#options = options
    this.#registry = registry
    this.readsDetails = /\b_(?:headers|size)\b/i.test(query)
    this.#readsKeys = /_key/i.test(query)
  }

  /** With `part` key, it reads the key of a declared source, which has the forms of a value. */
  async value(topic: string, bytes: Buffer, headers: RecordHeaders, part: Part = 'value'): Promise<Value> {
    const named = nameIn(bytes, part, headers)
    const source = { topic, part, headers }
    const value = named === null ? undefined : await this.#decoded(source, named, bytes.length === LONG_SIZE)
    if (value !== undefined) return value
    const mask = await this.#maskOf(source, null)
    return mask === null ? plainValue(bytes) : maskedPlain(bytes, mask)
  }

  /** True if a tag applies to bytes that are read without their schema, or with null, to the topic. */
  async isMasked(topic: string, bytes: Buffer | null, headers: RecordHeaders, part: Part): Promise<boolean> {
    const [source, named] = [{ topic, part, headers }, bytes && nameIn(bytes, part, headers)]
    const hasSchema = named !== null && (await this.#decoded(source, named, true)) !== undefined
    return (await this.#maskOf(source, hasSchema ? named : null)) !== null
  }

  /** The reason of a dead letter can quote its record, so a tag masks it too. */
  async shownHeaders({ topic, key, value, headers }: Stored): Promise<RecordHeaders> {
    const all = Object.entries(headers)
    const quotes = ([name, values]: (typeof all)[number]): boolean =>
      [values].flat().some((one) => quotesRecord({ key: name, value: one }))
    if (!all.some(quotes)) return headers
    const isTagged =
      (await this.isMasked(topic, value, headers, 'value')) || (await this.isMasked(topic, key, headers, 'key'))
    if (!isTagged) return headers
    return Object.fromEntries(all.map((one) => (quotes(one) ? [one[0], Buffer.from(MASKED)] : one)))
  }

  /** The type of the schema of a value that was read. `ANY` if it has none. */
  async schemaType(bytes: Buffer, headers: RecordHeaders): Promise<SqlType> {
    const named = nameIn(bytes, 'value', headers)
    if (named === null || this.#unknown.has(JSON.stringify(named.frame.schema))) return ANY
    try {
      const whole = framed(named, await this.#registry.schema(named.frame.schema))
      const schema = whole.message ?? whole.known
      if (!this.#types.has(schema)) this.#types.set(schema, typeOfSchema(whole))
      return this.#types.get(schema)!
    } catch {
      // `value` has read it, so it only looks as if it had a schema, or that is too large for a type.
      return ANY
    }
  }

  /** The key of an undeclared topic. null if the query does not use it. */
  async key(topic: string, bytes: Buffer, headers: RecordHeaders): Promise<Value> {
    if (!this.#readsKeys) return null
    const named = nameIn(bytes, 'key', headers)
    const source = { topic, part: 'key', headers } as const
    const value = named === null ? undefined : await this.#decoded(source, named, true)
    if (value !== undefined) return value === null ? null : asText(value)
    const mask = await this.#maskOf(source, null)
    return mask === null ? stringOrBytes(bytes) : asText(maskedPlain(bytes, mask) ?? MASKED)
  }

  /** null if no tag applies. */
  async #maskOf({ topic, part, headers }: Source, named: Named | null): Promise<Mask | null> {
    const { masks, onMask } = this.#options
    if (masks === null) return null
    const origin = originOf(
      Object.entries(headers).map(([key, value]) => ({ key, value: [value].flat().at(-1) ?? null })),
    )
    const topics = origin === null ? [topic] : [topic, origin]
    const mask = await masks.of({ topics, part, schema: named?.frame.schema ?? null })
    if (!mask.isNeeded) return null
    if (mask.problem !== null) throw new SqlError(`the tags of ${topic} are not known, because ${mask.problem}`)
    onMask?.(topic, mask)
    return mask
  }

  /** With `mayBeBinary`, it returns undefined if the bytes only look as if they had a schema. */
  async #decoded(source: Source, named: Named, mayBeBinary: boolean): Promise<Value | undefined> {
    const { topic, part } = source
    const { keepsCiphertext = false } = this.#options
    const name = JSON.stringify(named.frame.schema)
    const isDoubtful = mayBeBinary && !named.isInHeader
    if (isDoubtful && this.#unknown.has(name)) return undefined
    let mask: Mask | null = null
    try {
      const known = await this.#registry.schema(named.frame.schema)
      const mustFit = isDoubtful && known.schemaType === 'AVRO' && (known.ruleSet?.encodingRules?.length ?? 0) === 0
      this.#hasRegistry = true
      this.#unknown.delete(name)
      mask = await this.#maskOf(source, named)
      const whole = framed(named, known)
      if (mustFit && mismatch(whole) !== null) return mask === null ? undefined : MASKED
      const plain = await this.#registry.contracts.read(whole, { topic, part, keepsCiphertext })
      const value = decoded(plain, (kind, nanos) => new Time(kind, nanos))
      return (mask === null ? value : mask.apply(value, plain)) as Value
    } catch (error) {
      if (error instanceof SqlError) throw error
      // The errors of decoders and rules may quote the record, so they are hidden wherever a mask applies.
      if (error instanceof RuleError) {
        throw new SqlError(mask === null ? error.message : `the rule "${error.rule}" has failed. ${DETAILS}`)
      }
      if (!(error instanceof SchemaError)) return undecodable(error as Error, mask !== null, isDoubtful)
      if (!isDoubtful || !this.#provesSchemaless(error, named)) {
        throw new SqlError(`the record has a schema, but ${error.message}. Name the registry with --registry URL`)
      }
      this.#unknown.set(name, true)
      return undefined
    }
  }

  /** A long needs no registry. But a registry that fails, or rejects the password, may well know the schema. */
  #provesSchemaless({ status }: SchemaError, { bytes }: Named): boolean {
    const isRegistryAbsent = status === 403 || (status === null && !this.#hasRegistry)
    return status === 404 || (isRegistryAbsent && bytes.length === LONG_SIZE)
  }
}

function plainValue(bytes: Buffer): Value {
  const text = stringOrBytes(bytes)
  try {
    return typeof text === 'string' ? valueOf(text) : text
  } catch (error) {
    if (error instanceof SyntaxError) return text
    throw new BadRecord((error as Error).message)
  }
}

function maskedPlain(bytes: Buffer, mask: Mask): Value {
  try {
    return mask.apply(plainValue(bytes), null) as Value
  } catch {
    return MASKED
  }
}

/** No schema has the id 0. */
function nameIn(bytes: Buffer, part: Part, headers: RecordHeaders): Named | null {
  const named = namedSchema(bytes, headers[headerName(part)])
  return named !== null && 'id' in named.frame.schema && named.frame.schema.id === 0 ? null : named
}

/** The value of bytes that their schema cannot decode. Throws BadRecord unless they may be plain binary data. */
function undecodable(error: Error, isMasked: boolean, mayBeBinary: boolean): Value | undefined {
  if (mayBeBinary) return isMasked ? MASKED : undefined
  throw new BadRecord(`the record does not fit its schema${isMasked ? `. ${DETAILS}` : `: ${error.message}`}`)
}
