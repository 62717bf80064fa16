/**
 * Splits a byte stream into lines. node:readline is not used for two reasons. It also ends lines at U+2028 and U+2029,
 * which are allowed in a JSON string. And a line that never ends would fill the memory.
 */

/**
 * Longer lines are cut to this number of bytes. It is above the limits of all readers, so they still see that the line
 * is too long.
 */
const MAX_LINE_BYTES: number = 256 * 1024 * 1024 + 1
const NEWLINE = 0x0a
const CARRIAGE_RETURN = 0x0d

/** The lines come without `\n` or `\r\n`. The last line may end without them. */
export async function* linesOf(
  chunks: AsyncIterable<Buffer | string>,
  maxBytes: number = MAX_LINE_BYTES,
): AsyncGenerator<string> {
  let parts: Buffer[] = []
  let length = 0
  const add = (part: Buffer): void => {
    const kept = part.subarray(0, maxBytes - length)
    if (kept.length > 0) parts.push(kept)
    length += kept.length
  }
  const finish = (): string => {
    const line = parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts)
    parts = []
    length = 0
    return line.toString('utf8', 0, line.at(-1) === CARRIAGE_RETURN ? line.length - 1 : line.length)
  }
  for await (const chunk of chunks) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk
    let start = 0
    for (let end = bytes.indexOf(NEWLINE); end !== -1; end = bytes.indexOf(NEWLINE, start)) {
      add(bytes.subarray(start, end))
      yield finish()
      start = end + 1
    }
    add(bytes.subarray(start))
  }
  if (parts.length > 0) yield finish()
}
