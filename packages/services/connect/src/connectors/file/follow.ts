/** Follows a log by its path, through rotation by rename and by truncation. */
import { type FileHandle, open, stat } from 'node:fs/promises'
import type { TaskContext } from '../../connector.ts'
import { ConfigError } from '../../errors.ts'
import { pause } from '../../timers.ts'
import { allowedPath } from '../../worker/allowlist.ts'
import { Cursor, type Mark, readAt } from './cursor.ts'
import { listRotated, nullIfMissing, openRotated } from './rotated.ts'

const POLL_INTERVAL_MS = 1000
const CHUNK_BYTES = 64 * 1024
const MAX_LINE_BYTES = 64 * 1024 * 1024
const NEW_LINE = 0x0a

/** Whole lines, which begin at the cursor. The caller advances the cursor past them. */
export interface Lines {
  readonly bytes: Buffer
  readonly cursor: Cursor
  /** Set for the late lines of a renamed file. Its mark includes that of `cursor`, and is the one to store. */
  readonly current?: Cursor
}

interface OpenLog {
  readonly handle: FileHandle
  readonly cursor: Cursor
}

type Context = Pick<TaskContext<never>, 'signal' | 'reportRetry'>

export async function* followLog(file: string, start: Mark, context: Context): AsyncIterable<Lines> {
  const { signal } = context
  let mark = start
  /** True if the file of `mark` has been read to its end. */
  let isFinished = false
  /** A server that reloads gracefully finishes its requests in the renamed file, while new ones go to the new file. */
  let previous = await findPrevious(file, start)
  await using _previous = { [Symbol.asyncDispose]: async () => await previous?.handle.close() }
  while (!signal.aborted) {
    const handle = await openWhenCreated(file, context)
    if (handle === null) return
    try {
      let cursor: Cursor | null = isFinished ? null : await Cursor.at(handle, mark)
      if (cursor === null) {
        const isFound = yield* readRotated(file, mark, isFinished)
        if (!isFound && !isFinished) {
          context.reportRetry(
            `${file} was truncated or replaced, and no rotated copy was found. Lines that were written after byte ${mark.position} of the old file may be missing`,
          )
        }
        cursor = new Cursor()
      }
      cursor.modifiedMs = Math.floor((await handle.stat()).mtimeMs)
      cursor.previous = previous?.cursor ?? null
      isFinished = yield* readUntilRotated(file, { handle, cursor }, previous, signal)
      mark = cursor.mark
      cursor.previous = null
      await previous?.handle.close()
      previous = isFinished ? { handle, cursor } : null
    } finally {
      if (previous?.handle !== handle) await handle.close()
    }
  }
}

/** A wrong path looks like a log that has not been created yet, so the task status shows the wait. null if stopped. */
async function openWhenCreated(file: string, { signal, reportRetry }: Context): Promise<FileHandle | null> {
  for (let attempt = 0; !signal.aborted; attempt++) {
    const handle = await open(allowedPath(file)).catch(nullIfMissing)
    if (handle !== null) {
      if (attempt > 0) reportRetry(null)
      return handle
    }
    reportRetry(`${file} does not exist on the worker's machine`)
    await pause(POLL_INTERVAL_MS, signal)
  }
  return null
}

async function findPrevious(file: string, mark: Mark): Promise<OpenLog | null> {
  if (mark.previous === undefined) return null
  for (const candidate of (await listRotated(file)).toReversed()) {
    const handle = await openRotated(candidate)
    const cursor = await previousCursorIn(handle, mark)
    if (cursor !== null) return { handle, cursor }
    await handle.close()
  }
  return null
}

/** Position 0 would fit any file. */
async function previousCursorIn(handle: FileHandle, { previous }: Mark): Promise<Cursor | null> {
  return previous === undefined || previous.position === 0 ? null : await Cursor.at(handle, previous)
}

async function* readLateLines({ handle, cursor }: OpenLog, current: Cursor): AsyncIterable<Lines> {
  if (current.previous === null) return
  for await (const lines of readToEnd(handle, cursor, false)) yield { ...lines, current }
  if ((await handle.stat()).nlink > 0) return
  // An open handle would keep the space of a deleted file.
  current.previous = null
  await handle.close()
}

/** Returns true after the last line of a file that was renamed or deleted, and false if the file was truncated. */
async function* readUntilRotated(
  file: string,
  { handle, cursor }: OpenLog,
  previous: OpenLog | null,
  signal: AbortSignal,
): AsyncGenerator<Lines, boolean> {
  while (!signal.aborted) {
    // The application writes to the old file until it reopens the path, so the new file must have content.
    const [own, current] = await Promise.all([handle.stat(), stat(file).catch(nullIfMissing)])
    const isReplaced = current !== null && current.size > 0 && (current.ino !== own.ino || current.dev !== own.dev)
    if (isReplaced && (await continuesIn(file, cursor))) return false
    if (!(yield* readToEnd(handle, cursor, isReplaced))) return false
    if (previous !== null) yield* readLateLines(previous, cursor)
    if (isReplaced) return true
    await pause(POLL_INTERVAL_MS, signal)
  }
  return false
}

/** Editors and rsync replace a file with a longer copy of itself. A rotated log would still be beside the new one. */
async function continuesIn(file: string, { mark }: Cursor): Promise<boolean> {
  if ((await listRotated(file)).some(({ modifiedMs }) => modifiedMs >= mark.modifiedMs!)) return false
  await using handle = await open(allowedPath(file))
  return (await Cursor.at(handle, mark)) !== null
}

/** Reads the rest of the file of `mark`, and the files rotated after it. Returns whether it found that file. */
async function* readRotated(file: string, mark: Mark, isFinished: boolean): AsyncGenerator<Lines, boolean> {
  const all = await listRotated(file)
  const { modifiedMs } = mark
  const candidates = modifiedMs === undefined ? all.slice(-1) : all.filter((other) => other.modifiedMs >= modifiedMs)
  let isFound = false
  for (const candidate of candidates) {
    await using handle = await openRotated(candidate)
    const own: Cursor | null = isFound || mark.position === 0 ? null : await Cursor.at(handle, mark)
    isFound ||= own !== null
    if (own !== null && !isFinished) yield* readToEnd(handle, own, true)
    const isLater = own === null && candidate.modifiedMs > (modifiedMs ?? Infinity)
    if (isLater && (await previousCursorIn(handle, mark)) === null) yield* readToEnd(handle, new Cursor(), true)
  }
  return isFound
}

/** Returns false if the file has been truncated. In a complete file, the last line needs no line break. */
async function* readToEnd(handle: FileHandle, cursor: Cursor, isComplete: boolean): AsyncGenerator<Lines, boolean> {
  for (let length = CHUNK_BYTES; ;) {
    const { mtimeMs } = await handle.stat()
    const bytes = await readAt(handle, cursor.position, length)
    // Checked after the read, so that the bytes cannot be from the middle of the file's new content.
    if ((await Cursor.at(handle, cursor.mark)) === null) return false
    cursor.modifiedMs = Math.floor(mtimeMs)
    // After a truncation, a writer without O_APPEND leaves a hole of NUL bytes.
    if (bytes[0] === 0 && cursor.isAtStart) {
      const end = bytes.findIndex((byte) => byte !== 0)
      cursor.advance(end < 0 ? bytes : bytes.subarray(0, end))
      continue
    }
    const isAtEnd = bytes.length < length
    const end = isAtEnd && isComplete ? bytes.length : bytes.lastIndexOf(NEW_LINE) + 1
    if (end > 0) yield { bytes: bytes.subarray(0, end), cursor }
    if (isAtEnd) return true
    length = end > 0 ? CHUNK_BYTES : length * 2
    if (length > MAX_LINE_BYTES) {
      throw new ConfigError(`the line at byte ${cursor.position} is longer than ${MAX_LINE_BYTES} bytes`)
    }
  }
}
