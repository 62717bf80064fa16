/** Database timestamps in epoch microseconds, and time zone conversion for local times. */
import { TimeZone } from '@ottla/base/dates'
import { type ConfigKey, string } from '../../config/key.ts'
import { INFINITY_THRESHOLD_US } from '../../data/logical-text.ts'
import { DAY_US, floorDiv, isoDate, isoTimeOfDay } from '../debezium/times.ts'

export function timeZoneSetting(doc: string): ConfigKey<string> {
  const check = (zone: string): string | null => {
    try {
      TimeZone.of(zone)
      return null
    } catch {
      return 'Specify a time zone such as Europe/Berlin or +02:00'
    }
  }
  return string(doc, { default: 'UTC', check })
}

/** Slightly below the maximum of a Date. */
const MAX_DATE_MS = 8.6e15

/** A time zone for microseconds. Times beyond the range of a Date, such as `infinity`, stay unchanged. */
export class DatabaseZone {
  readonly #zone: TimeZone

  constructor(name: string) {
    this.#zone = TimeZone.of(name)
  }

  /** Converts an instant to local time. */
  local(us: bigint): bigint {
    return shiftTimestamp(us, (ms) => this.#zone.toLocal(ms))
  }

  /** Converts a local time to an instant. */
  instant(local: bigint): bigint {
    return shiftTimestamp(local, (ms) => this.#zone.fromLocal(ms, 'later'))
  }
}

function shiftTimestamp(us: bigint, convert: (ms: number) => number): bigint {
  const ms = Number(floorDiv(us, 1000n))
  return Math.abs(ms) > MAX_DATE_MS ? us : us + BigInt(convert(ms) - ms) * 1000n
}

export function timeOfDay(us: bigint): bigint {
  return us - floorDiv(us, DAY_US) * DAY_US
}

/** `2026-01-31 12:00:00.123456`, as all databases read it. */
export function sqlTime(us: bigint, kind: 'date' | 'timestamp' = 'timestamp'): string {
  if (us > INFINITY_THRESHOLD_US || us < -INFINITY_THRESHOLD_US) return us > 0n ? 'infinity' : '-infinity'
  const [, year, rest] = /^([+-]?\d+)(.*)$/.exec(isoDate(us))!
  const number = Number(year)
  const clock = kind === 'date' ? '' : ` ${isoTimeOfDay(us, 6)}`
  return `${String(number > 0 ? number : 1 - number).padStart(4, '0')}${rest}${clock}${number > 0 ? '' : ' BC'}`
}
