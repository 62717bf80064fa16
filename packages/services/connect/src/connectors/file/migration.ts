/** Identifies the file of an offset that has only a position, as earlier releases and Apache Kafka store it. */
import { basename, dirname, join } from 'node:path'
import { ConfigError } from '../../errors.ts'
import { Cursor, type Mark } from './cursor.ts'
import { listRotated, nullIfMissing, openRotated, statLog } from './rotated.ts'

/**
 * The position is at the end of a line, in the log or in the file that was rotated last, unless `statedName` names
 * another. Returns `mark` itself if it needs no migration or fits no file. Throws ConfigError if it fits both.
 */
export async function migrateMark(file: string, mark: Mark, statedName: string): Promise<Mark> {
  if (mark.checksum !== undefined || mark.position === 0) return mark
  const candidates =
    statedName === ''
      ? [await statLog(file), (await listRotated(file)).at(-1)]
      : [await statLog(join(dirname(file), basename(statedName)))]
  const fitting = []
  for (const candidate of candidates) {
    await using handle = candidate && (await openRotated(candidate).catch(nullIfMissing))
    const cursor = handle && (await Cursor.at(handle, mark))
    if (cursor) fitting.push({ ...candidate!, mark: { ...cursor.mark, modifiedMs: candidate!.modifiedMs } })
  }
  // A connector that had caught up stopped at the end of its file.
  const ending = fitting.filter(({ size }) => size === mark.position)
  const [found, other] = ending.length === 1 ? ending : fitting
  if (found === undefined && statedName !== '') {
    throw new ConfigError(`ottla.position.file is ${statedName}, in which no line ends at byte ${mark.position}`)
  }
  if (other === undefined) return found?.mark ?? mark
  throw new ConfigError(
    `the stored position ${mark.position} fits two files. Set ottla.position.file=${basename(other.path)} if the log has been rotated since the connector last ran, and otherwise ottla.position.file=${basename(file)}`,
  )
}
