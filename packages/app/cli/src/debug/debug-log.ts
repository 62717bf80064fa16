/**
 * `ottla debug log FILE`: prints a segment (.log), its indexes (.index, .timeindex, .txnindex), a producer snapshot
 * (.snapshot) or a KRaft snapshot (.checkpoint). The output is that of Kafka's
 * `kafka-dump-log --deep-iteration --print-data-log`. The name of the directory decides how records are decoded. Text
 * files are printed unchanged.
 */

import { readdir, readFile, stat } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import { parseMarkerFileName } from '@ottla/log'
import { DebugLogError } from './debug-log-error.ts'
import { dumpOffsetIndex, dumpTimeIndex } from './dump-indexes.ts'
import { dumpLog } from './dump-log.ts'
import { dumpProducerSnapshot, dumpTxnIndex } from './dump-states.ts'
import { decoderOfDirectory, type RecordDecoderName, recordDecoder } from './record-decoders.ts'

export { DebugLogError } from './debug-log-error.ts'
export type { RecordDecoderName } from './record-decoders.ts'

/** Options default to false, or follow from the name of the directory. */
export interface DebugLogOptions {
  /** The format of keys and values. */
  readonly decoder?: RecordDecoderName
  /** Prints only the key and payload of records. */
  readonly skipRecordMetadata?: boolean
  /** Runs only Kafka's startup sanity check on an index. */
  readonly indexSanityCheck?: boolean
  /** Compares an index with its segment without printing its entries. */
  readonly verifyIndexOnly?: boolean
}

/** The size limit for files that are read completely. Segments and KRaft snapshots are read in parts. */
const MAX_BUFFERED_FILE_BYTES = 256 * 1024 * 1024
const TEXT_FILES =
  /^(?:leader-epoch-checkpoint|.+-offset-checkpoint|partition\.metadata|quorum-state|.+\.properties|\.kafka_cleanshutdown)$/

/**
 * Prints the file at `path`. Throws DebugLogError with a message for the user if the file cannot be read or does not
 * match its name. Output that was written before that is kept.
 */
export async function debugLog(
  path: string,
  write: (line: string) => void,
  options: DebugLogOptions = {},
): Promise<void> {
  write(`Dumping ${path}`)
  try {
    await dump(path, write, options)
  } catch (error) {
    const code = (error as { code?: unknown }).code
    if (error instanceof DebugLogError || !(error instanceof Error) || typeof code !== 'string') throw error
    // The message of a file error contains the operation and the path.
    throw new DebugLogError(error.message, { cause: error })
  }
}

/** A warning if the file is a segment that may lack acknowledged records, otherwise null. */
export async function walWarning(path: string): Promise<string | null> {
  if (!path.endsWith('.log')) return null
  const baseOffset = Number(basename(path, '.log'))
  // A file can be readable although its directory is not.
  const names = await readdir(dirname(path)).catch(() => [])
  if (!names.some((name) => parseMarkerFileName(name)?.baseOffset === baseOffset)) return null
  return `The newest records of ${path} may be only in the write-ahead log. To include them, stop the node cleanly, or run \`ottla storage recover\` after a crash.`
}

async function dump(path: string, write: (line: string) => void, options: DebugLogOptions): Promise<void> {
  const name = basename(path)
  const indexOptions = {
    indexSanityCheck: options.indexSanityCheck ?? false,
    verifyIndexOnly: options.verifyIndexOnly ?? false,
  }
  const isSnapshot = name.endsWith('.checkpoint')
  if (isSnapshot || name.endsWith('.log')) {
    const defaultDecoder = isSnapshot ? 'cluster-metadata' : decoderOfDirectory(basename(dirname(resolve(path))))
    const decoder = recordDecoder(options.decoder ?? defaultDecoder)
    return dumpLog(path, write, { decoder, skipRecordMetadata: options.skipRecordMetadata ?? false })
  }
  const { size } = await stat(path)
  if (size > MAX_BUFFERED_FILE_BYTES) {
    throw new DebugLogError(`${path} is ${size} bytes, which exceeds the limit of ${MAX_BUFFERED_FILE_BYTES}`)
  }
  if (name.endsWith('.index')) return dumpOffsetIndex(path, write, indexOptions)
  if (name.endsWith('.timeindex')) return dumpTimeIndex(path, write, indexOptions)
  if (name.endsWith('.txnindex')) return dumpTxnIndex(path, write)
  if (name.endsWith('.snapshot')) return dumpProducerSnapshot(path, write)
  if (TEXT_FILES.test(name)) return dumpText(path, write)
  write(`Ignoring unknown file ${path}`)
}

async function dumpText(path: string, write: (line: string) => void): Promise<void> {
  const text = await readFile(path, 'utf8')
  if (text === '') return
  for (const line of text.replace(/\n$/, '').split('\n')) write(line)
}
