/** Reads the fields of a request. Each function throws an ApiError that names the field. */
import { ApiError } from './route.ts'

export class Body {
  readonly #fields: Readonly<Record<string, unknown>>

  constructor(value: unknown) {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) {
      throw new ApiError(400, 'INVALID_REQUEST', 'the body must be a JSON object')
    }
    this.#fields = value as Record<string, unknown>
  }

  has(name: string): boolean {
    return this.#fields[name] !== undefined && this.#fields[name] !== null
  }

  text(name: string): string {
    const value = this.#fields[name]
    return typeof value === 'string' ? value : wrong(name, 'a text')
  }

  /** null if there is no such field. */
  optional(name: string): string | null {
    return this.has(name) ? this.text(name) : null
  }

  /** False if there is no such field. */
  flag(name: string): boolean {
    const value = this.#fields[name] ?? false
    return typeof value === 'boolean' ? value : wrong(name, 'true or false')
  }

  object(name: string): Body {
    return new Body(this.#fields[name])
  }

  /** An int64 may be a number or its text. */
  integer(name: string): number {
    const value = this.#fields[name]
    const isInteger = typeof value === 'string' ? /^-?\d{1,19}$/.test(value) : Number.isSafeInteger(value)
    if (!isInteger) wrong(name, 'a whole number')
    return Number.isSafeInteger(Number(value)) ? Number(value) : wrong(name, 'a whole number below 2^53')
  }

  integers(name: string): readonly number[] {
    const value = this.#fields[name]
    return Array.isArray(value) && value.every((one) => Number.isSafeInteger(one))
      ? (value as number[])
      : wrong(name, 'a list of whole numbers')
  }

  texts(name: string): readonly string[] {
    const value = this.#fields[name] ?? []
    return Array.isArray(value) && value.every((one) => typeof one === 'string')
      ? value
      : wrong(name, 'a list of texts')
  }

  /** An object with texts. */
  map(name: string): Readonly<Record<string, string>> {
    const value = this.#fields[name] ?? {}
    const isMap = typeof value === 'object' && !Array.isArray(value)
    if (!isMap || !Object.values(value).every((one) => typeof one === 'string')) wrong(name, 'an object with texts')
    return value as Record<string, string>
  }

  objects(name: string): readonly Body[] {
    const value = this.#fields[name]
    return Array.isArray(value) ? value.map((one) => new Body(one)) : wrong(name, 'a list of objects')
  }
}

function wrong(name: string, wanted: string): never {
  throw new ApiError(400, 'INVALID_REQUEST', `\`${name}\` must be ${wanted}`)
}
