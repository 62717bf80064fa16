/** The parts of a record that a filter can name. Key and value are decoded only when a filter needs them. */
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
 * Numbers from 2^53 on lose digits. A filter with such a number needs the exact ones of the record, which takes longer.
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
  const isInexact = typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value)
  return isInexact && /^-?\d+$/.test(context?.source ?? '') ? BigInt(context!.source!) : value
}

/** The value below `path`, or undefined if there is none. */
export function below(value: unknown, path: readonly Step[]): unknown {
  let found = value
  for (const step of path) {
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, step)) return undefined
    found = (found as Record<Step, unknown>)[step]
  }
  return found
}
