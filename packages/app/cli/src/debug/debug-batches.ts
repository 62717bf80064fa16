/**
 * `ottla debug batches`: reads lines `{"hex"}` with record batches from a segment or a Fetch response. Prints each
 * batch with its content, and the bytes that Ottla's own writer makes for it. Prints `{"error"}` for invalid lines and
 * damaged batches. Other keys of the line, such as a name, come first in the output.
 */

import {
  batchError,
  CORRUPT_BATCH,
  JsonError,
  type JsonObject,
  NO_BATCH,
  nextBatch,
  parseJson,
  printJson,
} from '@ottla/protocol'
import { describeBatch } from './describe-batch.ts'

/** The maximum number of characters in a line: enough for 64 MiB in hex. */
const MAX_LINE_LENGTH = 130 * 1024 * 1024
/**
 * The maximum number of characters in a line without its hex. In the output, escaping can make them six times as long.
 */
const MAX_NON_HEX_LENGTH = 16 * 1024 * 1024
/**
 * The maximum number of characters in an output line, without the copied keys. Together they must fit into a string.
 */
const MAX_OUTPUT_LENGTH = 400 * 1024 * 1024
/** The maximum decompressed size of all batches in a line. */
const MAX_DECOMPRESSED_BYTES = 64 * 1024 * 1024
/** Output keys, which are never copied from the input line. */
const RESERVED_KEYS: ReadonlySet<string> = new Set(['sizeInBytes', 'batches', 'hex', 'error'])

/** Writes one line for each line that is not blank. Throws only errors of `lines` and `write`. */
export async function debugBatches(lines: AsyncIterable<string>, write: (line: string) => void): Promise<void> {
  for await (const line of lines) {
    if (line.trim() !== '') write(debugBatchesLine(line))
  }
}

export function debugBatchesLine(line: string): string {
  const extra: JsonObject = new Map()
  try {
    const bytes = parseInputLine(line, extra)
    return `${printUnclosedObject(extra)}${describeBatches(bytes)}}`
  } catch (error) {
    if (!(error instanceof JsonError || error instanceof InputError)) throw error
    return `${printUnclosedObject(extra)}"error":${printJson(error.message)}}`
  }
}

/** A line with missing or invalid fields, or with damaged batches. */
class InputError extends Error {
  override name = 'InputError'
}

function parseInputLine(line: string, extra: JsonObject): Buffer {
  if (line.length > MAX_LINE_LENGTH) throw new InputError('line too long')
  const input = parseJson(line)
  if (!(input instanceof Map)) throw new InputError('not an object')
  const hex = input.get('hex')
  const hexLength = typeof hex === 'string' ? hex.length : 0
  if (line.length - hexLength > MAX_NON_HEX_LENGTH) throw new InputError('the keys besides "hex" are too long')
  for (const [key, value] of input) {
    if (!RESERVED_KEYS.has(key)) extra.set(key, value)
  }
  if (typeof hex !== 'string') throw new InputError('"hex" must be a string')
  if (hex.length % 2 !== 0 || !/^[0-9a-fA-F]*$/.test(hex)) throw new InputError('"hex" must be pairs of hex digits')
  return Buffer.from(hex, 'hex')
}

/** Returns the JSON text of an object without the closing brace, so that more keys can follow. */
function printUnclosedObject(extra: JsonObject): string {
  return extra.size === 0 ? '{' : `${printJson(extra).slice(0, -1)},`
}

/**
 * Finds, checks and reads each batch, and returns the rest of the output line. Copies an incomplete last batch
 * unchanged.
 */
function describeBatches(bytes: Buffer): string {
  const batches: string[] = []
  const written: Buffer[] = []
  let decompressionBudget = MAX_DECOMPRESSED_BYTES
  let length = 0
  let position = 0
  for (;;) {
    const size = nextBatch(bytes, position)
    if (size === NO_BATCH) break
    const fail = (reason: string): never => {
      throw new InputError(`batch ${batches.length} at ${position}: ${reason}`)
    }
    if (size === CORRUPT_BATCH) fail('invalid record batch: bad length or magic byte')
    const validationError = batchError(bytes, position)
    if (validationError !== null) fail(validationError)
    const batch = describeBatch(bytes, position, size, decompressionBudget)
    if (batch.error !== null) return fail(batch.error)
    decompressionBudget -= batch.decompressedBytes
    length += batch.json.length + 2 * batch.bytes.length
    if (length > MAX_OUTPUT_LENGTH) fail('the output exceeds the size limit')
    batches.push(batch.json)
    written.push(batch.bytes)
    position += size
  }
  written.push(bytes.subarray(position))
  const hex = Buffer.concat(written).toString('hex')
  return `"sizeInBytes":${bytes.length},"batches":[${batches.join(',')}],"hex":"${hex}"`
}
