/** Reads the text that users supply in files and on standard input. The encoding is stated, and never detected. */
import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'

export interface TextOptions {
  /** A label of the WHATWG Encoding Standard, such as `windows-1252` or `utf-16le`. Default: `utf-8`. */
  readonly encoding?: string | undefined
  /** The option that sets `encoding`, such as `--encoding`. Without one, errors advise saving the text as UTF-8. */
  readonly encodingOption?: string
}

/** The message names the source, the line and the remedy. */
export class EncodingError extends Error {
  override readonly name = 'EncodingError'
}

const NEWLINE = 0x0a

/** The path `-` is standard input. Rejects with EncodingError, or with the error of the file system. */
export async function readTextFile(path: string, options?: TextOptions): Promise<string> {
  if (path === '-') return decodeText(await buffer(process.stdin), 'standard input', options)
  return decodeText(await readFile(path), path, options)
}

/** Removes a byte order mark. `source` names the text in errors. Throws EncodingError. */
export function decodeText(bytes: Uint8Array, source: string, options?: TextOptions): string {
  const decode = textDecoder(source, options)
  return decode(bytes) + decode()
}

/** As `decodeText`, for input that may not fit in memory. */
export async function* decodeTextStream(
  chunks: AsyncIterable<Uint8Array>,
  source: string,
  options?: TextOptions,
): AsyncGenerator<string> {
  const decode = textDecoder(source, options)
  for await (const chunk of chunks) yield decode(chunk)
  decode()
}

/** Java reads a `.properties` file as ISO 8859-1, for which TextDecoder substitutes Windows-1252. */
export function decodeProperties(bytes: Buffer, source: string): string {
  const text = bytes.toString('latin1').replace(/^\xef\xbb\xbf/, '')
  if (!text.includes('\0')) return text
  const line = text.slice(0, text.indexOf('\0')).split('\n').length
  throw new EncodingError(`${source}, line ${line}: the text is UTF-16 or binary. Save it as ISO 8859-1 or ASCII`)
}

/** Escapes the characters outside ASCII, so that every reader of a `.properties` file gets the same ones. */
export function encodeProperties(text: string): string {
  return text.replace(/\\[ -~]|\\?([\u0080-\uffff])/g, (match, unit?: string) =>
    unit === undefined ? match : `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

/** The returned function takes each chunk in turn, and finally no argument. */
function textDecoder(
  source: string,
  { encoding = 'utf-8', encodingOption: option }: TextOptions = {},
): (chunk?: Uint8Array) => string {
  let decoder: InstanceType<typeof TextDecoder>
  try {
    decoder = new TextDecoder(encoding, { fatal: true })
  } catch {
    throw new EncodingError(`unknown encoding "${encoding}". Examples: utf-8, windows-1252, utf-16le, shift_jis`)
  }
  let line = 1
  const refuse = (problem: string): EncodingError => {
    const remedy =
      option === undefined
        ? 'If it is Windows-1252 or UTF-16, save it as UTF-8'
        : `Specify its encoding, such as ${option} windows-1252, or ${option} utf-16le for UTF-16`
    return new EncodingError(`${source}, line ${line}: the text ${problem}. ${remedy}`)
  }
  const decodeLines = (bytes?: Uint8Array): string => {
    let text: string
    try {
      text = decoder.decode(bytes, { stream: bytes !== undefined })
    } catch {
      line += validLinesIn(bytes ?? new Uint8Array(), encoding)
      throw refuse(`is not valid ${decoder.encoding.toUpperCase()}`)
    }
    // UTF-16 would otherwise pass as UTF-8 or Windows-1252, with a NUL beside every letter.
    const nul = text.indexOf('\0')
    const end = nul === -1 ? text.length : nul
    for (let at = text.indexOf('\n'); at !== -1 && at < end; at = text.indexOf('\n', at + 1)) line++
    if (nul !== -1) throw refuse('contains a NUL character, as UTF-16 and binary data do')
    return text
  }
  return (chunk) => {
    if (chunk === undefined) return decodeLines()
    // The first line may continue a character of the previous chunk, so it cannot be decoded again on its own.
    const rest = chunk.indexOf(NEWLINE) + 1
    return decodeLines(chunk.subarray(0, rest)) + decodeLines(chunk.subarray(rest))
  }
}

/** Counts the lines before the first invalid one, because a decoder reports no position. */
function validLinesIn(bytes: Uint8Array, encoding: string): number {
  const decoder = new TextDecoder(encoding, { fatal: true })
  let count = 0
  try {
    for (let start = 0, end = 0; (end = bytes.indexOf(NEWLINE, start) + 1) > 0; start = end) {
      decoder.decode(bytes.subarray(start, end), { stream: true })
      count++
    }
  } catch {
    return count
  }
  return count
}
