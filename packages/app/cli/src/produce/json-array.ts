/** Finds where the elements of a JSON array end, so that `JSON.parse` can read one at a time. */
import { jsonNumber, mayLoseDigits, parseJsonNumbers } from '@ottla/base'
import { inputError, MAX_ROW_LENGTH, type Row, type Rows } from './row.ts'

const GEOJSON_ARRAY = 'features'
const ARRAY_HINT = 'Specify the array with --array FIELD, or use --format ndjson for one value per line'
/** Together with `mayLoseDigits`, finds every number that `JSON.stringify` would spell differently. */
const UNUSUAL_NUMBER = /\.\d*0(?!\d)|\d[eE]|-0|0\.000000/
const LEADING_SPACE = /^[ \t\r\n]+/
const BLANK = /^[ \t\r\n]*$/

/** `path` locates the array in the document, as in `data.items`. The default is the root, or GeoJSON's features. */
export async function* jsonArrayRows(chunks: AsyncIterable<string>, path: string | undefined): Rows {
  const reader = new ArrayReader(path)
  for await (const chunk of chunks) yield reader.read(chunk)
  reader.end()
}

/** Cuts a document into pieces: the elements of the array, and elsewhere the text between two punctuation marks. */
class ArrayReader {
  #path: string | undefined
  /** For each open container around the current piece: its current index, or its current key. */
  readonly #keys: (number | string)[] = []
  /** The document without the elements, so that the rest is validated too. */
  #outline = ''
  /** The beginning of the current piece, from earlier chunks. */
  #pending = ''
  /** The number of open containers in the current element. null outside of the array. */
  #depth: number | null = null
  #isInString = false
  #isEscaped = false
  /** The line on which the current piece begins. */
  #line = 1
  #elementCount = 0
  #hasFoundArray = false

  constructor(path: string | undefined) {
    this.#path = path
  }

  /** Yields the elements that end in this chunk. */
  *read(chunk: string): Iterable<Row> {
    let start = 0
    for (let end = this.#findEnd(chunk, 0); end !== -1; end = this.#findEnd(chunk, start)) {
      const piece = this.#pending + chunk.slice(start, end)
      const mark = chunk[end]!
      this.#pending = ''
      start = end + 1
      if (this.#depth === null) {
        this.#readOutline(piece, mark)
      } else {
        const isEmptyArray = mark !== ',' && this.#keys.at(-1) === 0 && BLANK.test(piece)
        if (!isEmptyArray) yield this.#readElement(piece)
        if (mark !== ',') this.#depth = null
        this.#advance(mark)
      }
      this.#line += countLineBreaks(piece)
    }
    this.#pending += chunk.slice(start)
    if (this.#pending.length + this.#outline.length > MAX_ROW_LENGTH) {
      throw inputError(`no array element ends within ${MAX_ROW_LENGTH} characters. ${ARRAY_HINT}`, { line: this.#line })
    }
  }

  end(): void {
    const rest = this.#pending
    if (this.#keys.length > 0 || BLANK.test(this.#outline + rest)) {
      throw this.#invalid('unexpected end of JSON input', rest)
    }
    this.#refuseAfterDocument(rest, '')
    this.#parse(this.#outline + rest, rest)
    const path = this.#path ?? (this.#hasFoundArray ? undefined : GEOJSON_ARRAY)
    if (this.#elementCount === 0 && path !== undefined) {
      throw inputError(`the document contains no array elements at "${path}". ${ARRAY_HINT}`)
    }
  }

  /** The position of the punctuation mark that ends the current piece, or -1. */
  #findEnd(chunk: string, start: number): number {
    for (let at = start; at < chunk.length; at++) {
      const character = chunk[at]
      if (this.#isInString) {
        this.#isInString = this.#isEscaped || character !== '"'
        this.#isEscaped = !this.#isEscaped && character === '\\'
      } else if (character === '"') {
        this.#isInString = true
      } else if (character === '[' || character === '{') {
        if (this.#depth === null) return at
        this.#depth++
      } else if (character === ']' || character === '}') {
        if (!this.#depth) return at
        this.#depth--
      } else if (character === ',' ? !this.#depth : character === ':' && this.#depth === null) {
        return at
      }
    }
    return -1
  }

  #readOutline(piece: string, mark: string): void {
    const keys = this.#keys
    this.#refuseAfterDocument(piece, mark)
    this.#outline += piece
    this.#advance(mark)
    if (mark === ':' && keys.length > 0) keys[keys.length - 1] = String(this.#parse(piece, piece))
    if (mark !== '[' && mark !== '{') return
    if (keys.length === 0 && mark === '{') this.#path ??= GEOJSON_ARRAY
    const names = this.#path?.split('.') ?? []
    const isAtPath =
      names.length === keys.length && names.every((name, depth) => name === '*' || name === `${keys[depth]}`)
    keys.push(mark === '[' ? 0 : '')
    if (mark === '{' || !isAtPath) return
    // Nothing must be sent if the text before the array is invalid.
    const closers = (): string[] => keys.map((key) => (typeof key === 'number' ? ']' : '}')).reverse()
    if (!this.#hasFoundArray) this.#parse(this.#outline + closers().join(''), piece)
    this.#hasFoundArray = true
    this.#depth = 0
  }

  #refuseAfterDocument(piece: string, mark: string): void {
    if (this.#keys.length > 0 || this.#outline === '' || BLANK.test(piece + mark)) return
    throw this.#invalid('unexpected text after the JSON document. For one value per line, use --format ndjson', piece)
  }

  /** Removes the white space, and keeps the digits of numbers that a double would round, such as 64-bit ids. */
  #readElement(piece: string): Row {
    const parsed = this.#parse(piece.replace(LEADING_SPACE, ''), piece)
    const line = this.#line + countLineBreaks(piece.trimEnd())
    const isExact = !UNUSUAL_NUMBER.test(piece) && !mayLoseDigits(piece)
    const exact = isExact ? parsed : this.#parse(piece, piece, parseExactly)
    return { line, element: ++this.#elementCount, text: JSON.stringify(exact), parsed }
  }

  #advance(mark: string): void {
    const key = this.#keys.at(-1)
    if (this.#depth === null) this.#outline += mark
    if (mark === ',' && typeof key === 'number') this.#keys[this.#keys.length - 1] = key + 1
    else if (mark === ']' || mark === '}') this.#keys.pop()
  }

  /** `piece` is the current one, which locates an error. */
  #parse(json: string, piece: string, parse: (json: string) => unknown = JSON.parse): unknown {
    try {
      return parse(json)
    } catch (error) {
      throw this.#invalid((error as Error).message.slice(0, 300), piece)
    }
  }

  #invalid(problem: string, piece: string): Error {
    const line = this.#line + countLineBreaks(piece.slice(0, piece.length - piece.trimStart().length))
    return inputError(`invalid JSON: ${problem}`, { line, element: this.#elementCount + 1 })
  }
}

function parseExactly(json: string): unknown {
  return parseJsonNumbers(json, (value, source) => (String(value) === source ? value : jsonNumber(source)))
}

function countLineBreaks(text: string): number {
  let count = 0
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count++
  return count
}
