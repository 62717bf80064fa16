/** The state while one value is made up: its random numbers, and its limits for depth and size. */

export interface SampleOptions {
  /** Returns a number from 0 to below 1. */
  readonly random: () => number
  /** The time in ms since 1970. Made-up times are near it. */
  readonly now: number
  /** True for an example that a person edits. It has the optional fields too. Otherwise some of them are missing. */
  readonly isComplete: boolean
}

/** The place of a part in the whole value. */
export interface Place {
  /** For messages: `items[0].price`. */
  readonly path: string
  /** The name of the field in small words: `unit price`. */
  readonly words: string
  /** The words of the field or the type around this field. */
  readonly owner: string
  /**
   * The fields of one object have the same number. It chooses the person and the town, so that a name fits its email.
   */
  readonly story: number
  readonly depth: number
  /** The types of the objects around this place. */
  readonly trail: readonly object[]
  /** How many of these objects are inside an object of their own type. */
  readonly repeats: number
}

export const TOP: Place = { path: '', words: '', owner: '', story: 0, depth: 0, trail: [], repeats: 0 }

/** No value was found for a place. The message names the place. */
export class SampleDataError extends Error {
  override readonly name = 'SampleDataError'

  constructor({ path }: Place, reason: string) {
    super(`${path === '' ? 'the value' : `the field ${path.length > 80 ? `${path.slice(0, 80)}…` : path}`} ${reason}`)
  }
}

/** Beyond these limits, a value gets only the parts that its schema demands. */
const ENOUGH = { parts: 500, depth: 10, repeats: 2 }
/** A value that needs more is refused. */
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

  /**
   * Counts something that the value takes from the schema, and returns it. Throws SampleDataError if the value gets too
   * large.
   */
  copy<T>(place: Place, part: T): T {
    this.#copied += JSON.stringify(part, null, 2).length
    if (this.isExhausted) throw new SampleDataError(place, 'makes the value too large')
    return part
  }

  /** True if the value should not grow any more at this place. */
  isFull({ depth, repeats }: Place): boolean {
    return repeats >= ENOUGH.repeats || depth > ENOUGH.depth || (depth > 1 && this.#parts > ENOUGH.parts)
  }

  /** Decides whether an optional part is left out. */
  skips(): boolean {
    return !this.#isComplete && this.random() < GAP_SHARE
  }

  /** The number of entries for a list or a map. */
  entries(place: Place): number {
    return this.isFull(place) ? 0 : this.between(1, this.#isComplete ? 2 : 3)
  }

  /** An integer. Both limits are possible. */
  between(low: number, high: number): number {
    return low + Math.floor(this.random() * (high - low + 1))
  }

  oneOf<T>(choices: readonly T[]): T {
    return choices[this.between(0, choices.length - 1)]!
  }

  bytes(length: number): Buffer {
    return Buffer.from(Array.from({ length }, () => this.between(0, 255)))
  }

  /** The place for the fields of an object. `name` is the name of its type, if it has one. */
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
