/** The parts of a record that a filter can name. Key and value are decoded only when a filter needs them. */
import { Decimal, fitsNumber, mayLoseDigits } from '@ottla/base'
import { checkJson } from './too-large.ts'

export interface Candidate {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
}

export type Step = string | number

/**
 * Numbers with more than 15 digits may lose some. A filter with such a number needs the exact ones of the record, which
 * takes longer.
 */
export class Fields {
  readonly #isExact: boolean
  #record: Candidate | null = null
  #key: unknown
  #value: unknown
  #hasKey = false
  #hasValue = false

  constructor(isExact: boolean) {
    this.#isExact = isExact
  }

  /** Begins with another record. */
  set(record: Candidate): void {
    this.#record = record
    this.#hasKey = false
    this.#hasValue = false
  }

  get record(): Candidate {
    return this.#record!
  }

  get key(): unknown {
    if (!this.#hasKey) this.#key = decoded(this.record.key, this.#isExact)
    this.#hasKey = true
    return this.#key
  }

  get value(): unknown {
    if (!this.#hasValue) this.#value = decoded(this.record.value, this.#isExact)
    this.#hasValue = true
    return this.#value
  }

  header(name: string): string | null | undefined {
    const found = this.record.headers.find(({ key }) => key === name)
    return found === undefined ? undefined : (found.value?.toString() ?? null)
  }
}

/** The JSON value, or the text if the bytes are not JSON. Throws `TooLarge`. */
function decoded(bytes: Buffer | null, isExact: boolean): unknown {
  if (bytes === null) return null
  checkJson(bytes)
  const text = bytes.toString()
  try {
    return isExact ? JSON.parse(text, exactNumber) : JSON.parse(text)
  } catch {
    return text
  }
}

/** Node gives the source text of each value to this function. */
function exactNumber(this: unknown, _: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === 'number' && context?.source !== undefined ? exactly(context.source) : value
}

/** A number if that keeps all digits. */
export function exactly(text: string): number | bigint | Decimal {
  const number = Number(text)
  if (!mayLoseDigits(text)) return number
  if (/^-?\d+$/.test(text)) return Number.isSafeInteger(number) ? number : BigInt(text)
  try {
    return fitsNumber(text) ? number : Decimal.of(text).trimmed()
  } catch {
    // It is beyond the limits of a Decimal.
    return number
  }
}

/** The value below `path`, or undefined if there is none. */
export function below(value: unknown, path: readonly Step[]): unknown {
  let found = value
  for (const step of path) {
    if (found instanceof Decimal) return undefined
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, step)) return undefined
    found = (found as Record<Step, unknown>)[step]
  }
  return found
}
