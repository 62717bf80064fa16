/** Kafka's FileStreamSource: a record for each line of a file. Unlike the original, it follows a rotated log. */
import { boolean, int, string } from '../../config/key.ts'
import { type Connector, type SourceRecord, sourceConnector } from '../../connector.ts'
import { DataError } from '../../errors.ts'
import { validatePath } from '../../worker/allowlist.ts'
import { offsetOfMark, parseMark } from './cursor.ts'
import { followLog } from './follow.ts'
import { migrateMark } from './migration.ts'

const NEW_LINE = 0x0a
const COMPRESSED_FILE = /\.(?:gz|bz2|xz|zst|zip)$/i
const LINE_SCHEMA = { type: 'string' } as const

export const fileSource: Connector = sourceConnector({
  class: 'org.apache.kafka.connect.file.FileStreamSourceConnector',
  version: '1.0.0',
  config: {
    file: string('The file to read, including lines that are appended later, and after it is rotated.'),
    topic: string('The topic to write the lines to.'),
    'batch.size': int('The number of lines to read per batch.', { default: 2000 }),
    'ottla.encoding': string('The encoding of the file, such as `windows-1252`. UTF-16 is not supported.', {
      default: 'utf-8',
      check: checkEncoding,
    }),
    'ottla.position.file': string(
      'The name of the file, current or rotated, that an offset without a checksum refers to. Needed only if the task asks for it.',
      { default: '' },
    ),
    'ottla.replace.invalid.text': boolean('Whether to replace invalid bytes with U+FFFD. Otherwise the task fails.', {
      default: false,
    }),
  },
  validate: ({ file }) =>
    COMPRESSED_FILE.test(file)
      ? { file: 'A compressed file cannot be followed. Decompress it, and load it once with ottla produce' }
      : validatePath('file', file),
  async *read(context) {
    const { file, topic, 'batch.size': limit, ...config } = context.config
    const source = { filename: file }
    const decoder = new TextDecoder(config['ottla.encoding'], { fatal: !config['ottla.replace.invalid.text'] })
    const stored = parseMark(context.offsetOf(source))
    const mark = await migrateMark(file, stored, config['ottla.position.file'])
    if (mark !== stored) yield [{ source, offset: offsetOfMark(mark) }]
    for await (const { bytes, cursor, current = cursor } of followLog(file, mark, context)) {
      for (let rest = bytes; rest.length > 0;) {
        const { lines, length } = decodeLines(decoder, rest, limit)
        if (lines.length === 0) {
          throw new DataError(
            `the line at byte ${cursor.position} of ${file} is not valid ${decoder.encoding.toUpperCase()}. Set ottla.encoding to its encoding, such as windows-1252, or set ottla.replace.invalid.text=true. Convert a UTF-16 file to UTF-8`,
          )
        }
        cursor.advance(rest.subarray(0, length))
        rest = rest.subarray(length)
        // The worker commits only the last offset of a batch.
        const offset = offsetOfMark(current.mark)
        yield lines.map((value): SourceRecord => ({ topic, value, valueSchema: LINE_SCHEMA, source, offset }))
      }
    }
  },
})

/** Stops before an invalid line. `length` is the size of the decoded lines in bytes. */
function decodeLines(
  decoder: InstanceType<typeof TextDecoder>,
  bytes: Buffer,
  limit: number,
): { lines: string[]; length: number } {
  const lines: string[] = []
  let length = 0
  do {
    const end = bytes.indexOf(NEW_LINE, length) + 1 || bytes.length
    try {
      lines.push(decoder.decode(bytes.subarray(length, end)).replace(/\r?\n?$/, ''))
    } catch {
      break
    }
    length = end
  } while (length < bytes.length && lines.length < limit)
  return { lines, length }
}

/** Lines are split before they are decoded, so a line break must be a single byte. */
function checkEncoding(label: string): string | null {
  try {
    return new TextDecoder(label).encoding.startsWith('utf-16') ? 'UTF-16 is not supported' : null
  } catch {
    return 'Unknown encoding. Examples: utf-8, windows-1252, shift_jis'
  }
}
