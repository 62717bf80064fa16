/** The parts of a record that a filter can name. Key and value are decoded only when a filter needs them. */
import { decodeSchemaless } from '@ottla/schema/schemaless'
import { type Row, stringOrBytes, type Value } from '@ottla/sql/expression'
import { checkJson } from './too-large.ts'

export interface CandidateRecord {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  /** What a condition sees of the value, if that differs from its JSON. */
  readonly sqlValue?: Value
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
}

/** Doubles lose precision beyond 15 digits. `isExact` selects slower, exact parsing for filters that need it. */
export class Fields implements Row {
  readonly id = null
  readonly #isExact: boolean
  #record!: CandidateRecord
  #value: Value | undefined

  constructor(isExact: boolean) {
    this.#isExact = isExact
  }

  /** Switches to another record. `value` replaces its JSON. */
  set(record: CandidateRecord, value?: Value): void {
    this.#record = record
    this.#value = value
  }

  get key(): readonly Value[] {
    const { key } = this.#record
    if (key !== null) checkJson(key)
    return [key && stringOrBytes(key)]
  }

  get value(): Value {
    if (this.#value === undefined) this.#value = decodeValue(this.#record.value, this.#isExact) as Value
    return this.#value
  }

  get headers(): Readonly<Record<string, Value>> {
    return Object.fromEntries(this.#record.headers.map(({ key, value }) => [key, value?.toString() ?? null]))
  }

  get size(): number {
    return this.#record.value?.length ?? 0
  }

  get time(): number {
    return this.#record.timestamp
  }

  get partition(): number {
    return this.#record.partition
  }

  get offset(): number {
    return this.#record.offset
  }
}

/** The JSON value, or the text if the bytes are not JSON. Throws `TooLargeError`. */
function decodeValue(bytes: Buffer | null, isExact: boolean): unknown {
  if (bytes === null) return null
  checkJson(bytes)
  const decoded = decodeSchemaless(bytes, 'auto', isExact ? 'exact' : 'double')
  return decoded.kind === 'json' ? decoded.value : decoded.kind === 'text' ? decoded.text : bytes.toString()
}
