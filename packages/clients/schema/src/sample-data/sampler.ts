/** Per-value generator state: the random source and the depth and size limits. */

export interface SampleOptions {
  /** Returns a number from 0 to below 1. */
  readonly random: () => number
  /** Epoch ms. Generated timestamps are close to this time. */
  readonly now: number
  /** Includes every optional field, for an example that the user will edit. */
  readonly isComplete: boolean
}

/** A position within the generated value. */
export interface Position {
  /** For messages: `items[0].price`. */
  readonly path: string
  /** The field name as lower-case words: `unit price`. */
  readonly words: string
  /** The name of the enclosing field or type, as lower-case words. */
  readonly owner: string
  /** Shared by an object's fields to select one person and town, so that a name matches its email. */
  readonly personaSeed: number
  readonly depth: number
  /** The types of the enclosing objects. */
  readonly ancestors: readonly object[]
  /** The recursion depth: how often an ancestor type has recurred. */
  readonly repeats: number
}

export const ROOT: Position = { path: '', words: '', owner: '', personaSeed: 0, depth: 0, ancestors: [], repeats: 0 }

/** No valid value could be generated. The message includes the field path. */
export class SampleDataError extends Error {
  override readonly name = 'SampleDataError'

  constructor({ path }: Position, reason: string) {
    super(`${path === '' ? 'the value' : `the field ${path.length > 80 ? `${path.slice(0, 80)}…` : path}`} ${reason}`)
  }
}

/** Beyond these limits, only required fields are generated. */
const SOFT_LIMITS = { parts: 500, depth: 10, repeats: 2 }
/** Hard limit on the number of nodes in a generated value. */
export const MAX_NODES = 20_000
const MAX_DEPTH = 60
/** For the names, symbols and constants of the schema. A small schema can repeat a long one thousands of times. */
const MAX_COPIED_CHARACTERS = 1_000_000
const BYTES_PER_NODE = 16
const OMIT_PROBABILITY = 0.15

export class Sampler {
  readonly now: number
  readonly random: () => number
  readonly #isComplete: boolean
  #nodeCount = 0
  #copiedCharacters = 0

  constructor({ random, now, isComplete }: SampleOptions) {
    this.random = random
    this.now = now
    this.#isComplete = isComplete
  }

  get isExhausted(): boolean {
    return this.#nodeCount > MAX_NODES || this.#copiedCharacters > MAX_COPIED_CHARACTERS
  }

  /** Charges one node, plus its size in bytes, to the budget. Throws SampleDataError if a hard limit is exceeded. */
  count(position: Position, bytes = 0): void {
    this.#nodeCount += 1 + Math.floor(bytes / BYTES_PER_NODE)
    if (position.depth > MAX_DEPTH) {
      throw new SampleDataError(position, `needs more than ${MAX_DEPTH} levels of nesting`)
    }
    if (this.isExhausted) throw new SampleDataError(position, 'exceeds the size limit for a generated value')
  }

  /** Charges for a constant copied from the schema. Throws SampleDataError if the value grows too large. */
  copy<T>(position: Position, part: T): T {
    this.#copiedCharacters += JSON.stringify(part, null, 2).length
    if (this.isExhausted) throw new SampleDataError(position, 'exceeds the size limit for a generated value')
    return part
  }

  /** True once a soft limit is reached, after which only required content is generated. */
  isFull({ depth, repeats }: Position): boolean {
    return (
      repeats >= SOFT_LIMITS.repeats || depth > SOFT_LIMITS.depth || (depth > 1 && this.#nodeCount > SOFT_LIMITS.parts)
    )
  }

  /** Decides whether an optional part is omitted. */
  shouldOmit(): boolean {
    return !this.#isComplete && this.random() < OMIT_PROBABILITY
  }

  /** The number of entries for a list or a map. */
  entries(position: Position): number {
    return this.isFull(position) ? 0 : this.between(1, this.#isComplete ? 2 : 3)
  }

  /** A random integer. Both bounds are inclusive. */
  between(low: number, high: number): number {
    return low + Math.floor(this.random() * (high - low + 1))
  }

  oneOf<T>(choices: readonly T[]): T {
    return choices[this.between(0, choices.length - 1)]!
  }

  bytes(length: number): Buffer {
    return Buffer.from(Array.from({ length }, () => this.between(0, 255)))
  }

  /** Descends into an object. `name` is its type name, if any. */
  enter(position: Position, types: readonly object[], name = ''): Position {
    return {
      ...position,
      words: `${position.words} ${wordsOf(name)}`.trim(),
      personaSeed: this.between(0, 1_000_000),
      ancestors: [...position.ancestors, ...types],
      repeats: position.repeats + (types.some((type) => position.ancestors.includes(type)) ? 1 : 0),
    }
  }
}

export function fieldPosition(position: Position, name: string): Position {
  const path = position.path === '' ? name : `${position.path}.${name}`
  return { ...position, path, words: wordsOf(name), owner: position.words, depth: position.depth + 1 }
}

/** Singularizes the field name (`emails` to `email`), and gives each entry a different persona. */
export function entryPosition(position: Position, index: number): Position {
  const words = position.words.replace(/ies$/, 'y').replace(/(?<=ss)es$|(?<![su])s$/, '')
  return {
    ...position,
    path: `${position.path}[${index}]`,
    words,
    personaSeed: position.personaSeed + index,
    depth: position.depth + 1,
  }
}

/** Bytes as `encodeJsonText` reads them. */
export function bytesInJson(bytes: Buffer): object {
  return { base64: bytes.toString('base64') }
}

function wordsOf(name: string): string {
  return name
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, ' ')
    .trim()
}
