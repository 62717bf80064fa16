import type { Value } from '../language/syntax.ts'
import { isObject } from './row.ts'

/** The fields that the sampled records of a topic have. */
export class Shape {
  readonly #fields = new Map<string, Shape>()
  /** True if it has only been an object. Then its fields are known. */
  #isObject = true
  #count = 0

  /** Returns null if there is nothing to learn from. */
  static of(values: readonly Value[]): Shape | null {
    const shape = new Shape()
    for (const value of values) shape.#add(value)
    return shape.#count === 0 ? null : shape
  }

  get names(): string[] {
    return [...this.#fields.keys()]
  }

  /** True if other fields than these are probably a mistake. */
  get isKnown(): boolean {
    return this.#isObject && this.#fields.size > 0
  }

  field(name: string): Shape | undefined {
    return this.#fields.get(name)
  }

  #add(value: Value): void {
    if (value === null) return
    this.#count++
    if (!isObject(value)) {
      this.#isObject = false
      return
    }
    for (const [name, inner] of Object.entries(value)) {
      const field = this.#fields.get(name) ?? new Shape()
      this.#fields.set(name, field)
      field.#add(inner)
    }
  }
}
