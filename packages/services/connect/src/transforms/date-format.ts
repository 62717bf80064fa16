/** Times as text, in UTC, with the patterns of Java's SimpleDateFormat. */
import { DatePattern } from '@ottla/base/dates'
import { ConfigError, DataError } from '../errors.ts'

export interface DateFormat {
  write(date: Date): string
  /** Throws a DataError. */
  read(text: string): Date
}

export function dateFormat(pattern: string): DateFormat {
  let compiled: DatePattern
  try {
    compiled = new DatePattern(pattern, 'SimpleDateFormat')
  } catch (error) {
    throw new ConfigError((error as Error).message)
  }
  return {
    write: (date) => compiled.format({ epochMs: date.getTime(), nanos: 0 }),
    read: (text) => {
      // CHAR columns are padded with spaces.
      const instant = compiled.parse(text) ?? compiled.parse(text.trimEnd())
      if (instant === null) {
        throw new DataError(`a time does not match the pattern ${pattern}`)
      }
      return new Date(instant.epochMs)
    },
  }
}
