/** Times as text, in UTC, with the patterns of Java's SimpleDateFormat. */
import { UTCDate, utc } from '@date-fns/utc'
import { format, isValid, parse } from 'date-fns'
import { ConfigError, DataError } from '../errors.ts'

export interface DateFormat {
  write(date: Date): string
  /** Throws a DataError. */
  read(text: string): Date
}

const EPOCH = new UTCDate(0)
/** Days of the year (`D`) and years of weeks (`Y`) are rare, but Java has them. */
const TOKENS = { useAdditionalDayOfYearTokens: true, useAdditionalWeekYearTokens: true }

export function dateFormat(pattern: string): DateFormat {
  const own = ownPattern(pattern)
  try {
    format(EPOCH, own, TOKENS)
  } catch (error) {
    throw new ConfigError(`${JSON.stringify(pattern)} is not a pattern for times: ${(error as Error).message}`)
  }
  return {
    write: (date) => format(date, own, { in: utc, ...TOKENS }),
    read: (text) => {
      const date = parse(text, own, EPOCH, { in: utc, ...TOKENS })
      if (!isValid(date)) throw new DataError(`the time ${JSON.stringify(text)} does not have the form ${pattern}`)
      return new Date(date.getTime())
    },
  }
}

/** The patterns of the library differ from those of Java in a few letters. */
function ownPattern(pattern: string): string {
  return pattern.replaceAll(/'[^']*'|Z+|u|E{1,3}/g, (part) => {
    if (part.startsWith('Z')) return 'xx'
    if (part === 'u') return 'i'
    return part
  })
}
