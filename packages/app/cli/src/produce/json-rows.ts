/** Reads JSON arrays and newline-delimited JSON without loading the whole input. */
import { jsonNumber } from '@ottla/base'
import { Tokenizer, TokenParser, TokenType } from '@streamparser/json'
import { inputError, lineRows, MAX_ROW_LENGTH, type Row, type Rows } from './row.ts'

const GEOJSON_ARRAY = 'features'
const ARRAY_HINT = 'Specify the array with --array FIELD, or use --format ndjson for one value per line'

export async function* ndjsonRows(chunks: AsyncIterable<string>): Rows {
  for await (const rows of lineRows(chunks, { skipsBlank: true })) yield Iterator.from(rows).map(parseLine)
}

function parseLine({ line, text }: Row): Row {
  try {
    return { line, text, parsed: JSON.parse(text) }
  } catch (error) {
    throw inputError(`invalid JSON: ${(error as Error).message}`, { line })
  }
}

/** `path` locates the array in the document, as in `data.items`. The default is the root, or GeoJSON's features. */
export async function* jsonArrayRows(chunks: AsyncIterable<string>, path: string | undefined): Rows {
  const reader = new ArrayReader(path)
  for await (const chunk of chunks) yield reader.read(chunk)
  reader.end()
}

/** Preserves the digits of numbers that a double would round, such as 64-bit ids. */
class ExactTokenizer extends Tokenizer {
  constructor() {
    super()
    // The library decodes strings in pieces, and would drop U+FEFF from the start of each. No option prevents that.
    const { bufferedString } = this as unknown as { bufferedString: { decoder: unknown } }
    bufferedString.decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
  }

  protected override parseNumber(source: string): number {
    const value = Number(source)
    return String(value) === source ? value : (jsonNumber(source) as unknown as number)
  }
}

class ArrayReader {
  readonly #tokenizer = new ExactTokenizer()
  readonly #rows: Row[] = []
  #parser: TokenParser | undefined
  #path: string | undefined
  #line = 1
  #elementCount = 0
  #pendingLength = 0

  constructor(path: string | undefined) {
    this.#path = path
    this.#tokenizer.onToken = (token) => {
      this.#parser ??= this.#createParser(token.token === TokenType.LEFT_BRACKET)
      if (this.#parser.isEnded) {
        throw new SyntaxError('unexpected text after the JSON document. For one value per line, use --format ndjson')
      }
      this.#parser.write(token)
    }
  }

  /** Returns the elements that end in this chunk. */
  read(chunk: string): Row[] {
    // The tokenizer does not count lines, so it receives one at a time.
    for (const part of chunk.split(/(?<=\n)/)) {
      this.#pendingLength += part.length
      this.#parse(() => this.#tokenizer.write(part))
      if (part.endsWith('\n')) this.#line++
    }
    if (this.#pendingLength > MAX_ROW_LENGTH) {
      throw inputError(`no array element ends within ${MAX_ROW_LENGTH} characters. ${ARRAY_HINT}`, { line: this.#line })
    }
    return this.#rows.splice(0)
  }

  end(): void {
    this.#parse(() => {
      this.#tokenizer.end()
      if (this.#parser?.isEnded !== true) throw new SyntaxError('unexpected end of JSON input')
    })
    if (this.#elementCount === 0 && this.#path !== undefined) {
      throw inputError(`the document contains no array elements at "${this.#path}". ${ARRAY_HINT}`)
    }
  }

  #createParser(isRootArray: boolean): TokenParser {
    if (!isRootArray) this.#path ??= GEOJSON_ARRAY
    const parser = new TokenParser({
      paths: [this.#path === undefined ? '$.*' : `$.${this.#path}.*`],
      keepStack: false,
    })
    parser.onValue = ({ key, value }) => {
      // The wildcard also matches the members of an object.
      if (typeof key !== 'number') return
      this.#rows.push({ line: this.#line, element: ++this.#elementCount, text: JSON.stringify(value) })
      this.#pendingLength = 0
    }
    return parser
  }

  #parse(step: () => void): void {
    try {
      step()
    } catch (error) {
      throw inputError(`invalid JSON: ${(error as Error).message.slice(0, 300)}`, {
        line: this.#line,
        element: this.#elementCount + 1,
      })
    }
  }
}
