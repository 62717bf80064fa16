import type { ConsumerRecord, RecordHeaders } from '@ottla/client'
import {
  decoded,
  framed,
  headerName,
  mismatch,
  namedSchema,
  type RegistryClient,
  RuleError,
  SchemaError,
} from '@ottla/schema'
import { SqlError } from '../errors.ts'
import { valueOf } from '../functions/json.ts'
import { asText, stringOrBytes } from '../functions/text.ts'
import { Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import type { Row } from '../plan/row.ts'

type Part = 'key' | 'value'
type Named = NonNullable<ReturnType<typeof namedSchema>>

/** Java's serializer writes a long with so many bytes. A small one begins like the id of a schema. */
const LONG_SIZE = 8
const MAX_UNKNOWN = 10_000

/** Reads keys and values: JSON, strings, bytes, and the formats of a schema registry. */
export class RecordReader {
  readonly #registry: RegistryClient
  readonly #readsKeys: boolean
  /** The registry has not given these schemas, and the bytes may have none. */
  readonly #unknown = new Set<string>()
  readonly #keepsCiphertext: boolean
  #hasRegistry = false

  /** Most queries do not look into keys, and then these need no registry. */
  constructor(
    registry: RegistryClient,
    query: string,
    { keepsCiphertext = false }: { keepsCiphertext?: boolean } = {},
  ) {
    this.#keepsCiphertext = keepsCiphertext
    this.#registry = registry
    this.#readsKeys = query.includes('_key')
  }

  async row(
    record: Pick<ConsumerRecord, 'topic' | 'key' | 'value' | 'timestamp' | 'partition' | 'offset' | 'headers'>,
  ): Promise<Row> {
    const { topic, key, value, timestamp, partition, offset, headers } = record
    return {
      id: key && key.toString('latin1'),
      key: key && this.#readsKeys ? await this.#key(topic, key, headers) : null,
      value: value && (await this.value(topic, value, headers)),
      time: timestamp,
      partition,
      offset,
    }
  }

  async value(topic: string, bytes: Buffer, headers: RecordHeaders): Promise<Value> {
    const named = nameIn(bytes, 'value', headers)
    const value = named === null ? undefined : await this.#decoded(topic, 'value', named, bytes.length === LONG_SIZE)
    if (value !== undefined) return value
    const text = stringOrBytes(bytes)
    try {
      return typeof text === 'string' ? valueOf(text) : text
    } catch (error) {
      if (error instanceof SyntaxError) return text
      throw new SqlError((error as Error).message)
    }
  }

  async #key(topic: string, bytes: Buffer, headers: RecordHeaders): Promise<Value> {
    const named = nameIn(bytes, 'key', headers)
    const value = named === null ? undefined : await this.#decoded(topic, 'key', named, true)
    return value === undefined ? stringOrBytes(bytes) : value === null ? null : asText(value)
  }

  /** With `mayBeBinary`, it returns undefined if the bytes only look as if they had a schema. */
  async #decoded(topic: string, part: Part, named: Named, mayBeBinary: boolean): Promise<Value | undefined> {
    const name = JSON.stringify(named.frame.schema)
    const isDoubtful = mayBeBinary && !named.isInHeader
    if (isDoubtful && this.#unknown.has(name)) return undefined
    try {
      const whole = framed(named, await this.#registry.schema(named.frame.schema))
      this.#hasRegistry = true
      this.#unknown.delete(name)
      const isOpaque = (whole.known.ruleSet?.encodingRules?.length ?? 0) > 0
      if (isDoubtful && !isOpaque && whole.known.schemaType === 'AVRO' && mismatch(whole) !== null) return undefined
      const plain = await this.#registry.contracts.read(whole, { topic, part, keepsCiphertext: this.#keepsCiphertext })
      return decoded(plain, (kind, nanos) => new Time(kind, nanos)) as Value
    } catch (error) {
      if (error instanceof RuleError) throw new SqlError(error.message)
      if (!(error instanceof SchemaError)) {
        if (isDoubtful) return undefined
        throw new SqlError(`the record does not fit its schema: ${(error as Error).message}`)
      }
      // A long needs no registry. But a registry that fails, or refuses the password, may have this schema.
      const isAbsent = error.status === 403 || (error.status === null && !this.#hasRegistry)
      if (!isDoubtful || !(error.status === 404 || (isAbsent && named.bytes.length === LONG_SIZE))) {
        throw new SqlError(`the record has a schema, but ${error.message}. Name the registry with --registry URL`)
      }
      if (this.#unknown.size >= MAX_UNKNOWN) this.#unknown.clear()
      this.#unknown.add(name)
      return undefined
    }
  }
}

/** No schema has the id 0. */
function nameIn(bytes: Buffer, part: Part, headers: RecordHeaders): Named | null {
  const named = namedSchema(bytes, headers[headerName(part)])
  return named !== null && 'id' in named.frame.schema && named.frame.schema.id === 0 ? null : named
}
