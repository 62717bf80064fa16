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
export interface Place {
  /** For messages: `items[0].price`. */
  readonly path: string
  /** The field name as lower-case words: `unit price`. */
  readonly words: string
  /** The same for the enclosing field or type. */
  readonly owner: string
  /** Shared by an object's fields to select one person and town, so that a name matches its email. */
  readonly story: number
  readonly depth: number
  /** The types of the enclosing objects. */
  readonly trail: readonly object[]
  /** The number of recursive occurrences among them. */
  readonly repeats: number
}

export const TOP: Place = { path: '', words: '', owner: '', story: 0, depth: 0, trail: [], repeats: 0 }

/** No valid value could be generated. The message includes the field path. */
export class SampleDataError extends Error {
  override readonly name = 'SampleDataError'

  constructor({ path }: Place, reason: string) {
    super(`${path === '' ? 'the value' : `the field ${path.length > 80 ? `${path.slice(0, 80)}…` : path}`} ${reason}`)
  }
}

/** Beyond these limits, only required fields are generated. */
const ENOUGH = { parts: 500, depth: 10, repeats: 2 }
/** A value that needs more is rejected. */
export const MAX_PARTS = 20_000
const MAX_DEPTH = 60
/** For the names, symbols and constants of the schema. A small schema can repeat a long one thousands of times. */
const MAX_COPIED_CHARACTERS = 1_000_000
const BYTES_PER_PART = 16
const GAP_SHARE = 0.15

export class Maker {
  readonly now: number
  readonly random: () => number
  readonly #isComplete: boolean
  #parts = 0
  #copied = 0

  constructor({ random, now, isComplete }: SampleOptions) {
    this.random = random
    this.now = now
    this.#isComplete = isComplete
  }

  get isExhausted(): boolean {
    return this.#parts > MAX_PARTS || this.#copied > MAX_COPIED_CHARACTERS
  }

  /** Counts a part, which may have a size in bytes. Throws SampleDataError if the value gets too large or too deep. */
  count(place: Place, bytes = 0): void {
    this.#parts += 1 + Math.floor(bytes / BYTES_PER_PART)
    if (place.depth > MAX_DEPTH) throw new SampleDataError(place, `needs more than ${MAX_DEPTH} levels`)
    if (this.isExhausted) throw new SampleDataError(place, 'makes the value too large')
  }

  /** Charges for a constant copied from the schema. Throws SampleDataError if the value grows too large. */
  copy<T>(place: Place, part: T): T {
    this.#copied += JSON.stringify(part, null, 2).length
    if (this.isExhausted) throw new SampleDataError(place, 'makes the value too large')
    return part
  }

  /** True if the value should not grow any more at this place. */
  isFull({ depth, repeats }: Place): boolean {
    return repeats >= ENOUGH.repeats || depth > ENOUGH.depth || (depth > 1 && this.#parts > ENOUGH.parts)
  }

  /** Decides whether an optional part is omitted. */
  skips(): boolean {
    return !this.#isComplete && this.random() < GAP_SHARE
  }

  /** The number of entries for a list or a map. */
  entries(place: Place): number {
    return this.isFull(place) ? 0 : this.between(1, this.#isComplete ? 2 : 3)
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
  enter(place: Place, types: readonly object[], name = ''): Place {
    return {
      ...place,
      words: `${place.words} ${wordsOf(name)}`.trim(),
      story: this.between(0, 1_000_000),
      trail: [...place.trail, ...types],
      repeats: place.repeats + (types.some((type) => place.trail.includes(type)) ? 1 : 0),
    }
  }
}

export function fieldOf(place: Place, name: string): Place {
  const path = place.path === '' ? name : `${place.path}.${name}`
  return { ...place, path, words: wordsOf(name), owner: place.words, depth: place.depth + 1 }
}

/** An entry of `emails` is an email. Each entry is about another person. */
export function entryOf(place: Place, at: number): Place {
  const words = place.words.replace(/ies$/, 'y').replace(/(?<=ss)es$|(?<![su])s$/, '')
  return { ...place, path: `${place.path}[${at}]`, words, story: place.story + at, depth: place.depth + 1 }
}

/** Bytes as `parsedText` reads them. */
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
