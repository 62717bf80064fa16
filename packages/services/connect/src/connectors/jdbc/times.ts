/** Times of databases, in µs since 1970, and the time zone of those that have none. */
import { type ConfigKey, string } from '../../config/key.ts'
import { DAY_US, floorDivided, isoClock, isoDate } from '../debezium/times.ts'
import { localTime } from '../s3/partitioner.ts'

/** Java also has names such as `GMT+9`. */
function usualName(zone: string): string {
  const [, sign, hours, minutes = '00'] = /^(?:GMT|UTC|UT)?([+-])(\d\d?):?(\d\d)?$/.exec(zone.trim()) ?? []
  return hours === undefined ? zone.trim().replace(/^Z$/, 'UTC') : `${sign}${hours.padStart(2, '0')}:${minutes}`
}

export function timeZone(doc: string): ConfigKey<string> {
  const check = (zone: string): string | null => {
    try {
      localTime(usualName(zone))
      return null
    } catch {
      return 'Name a time zone such as Europe/Berlin or +02:00'
    }
  }
  return string(doc, { default: 'UTC', check })
}

/** A Date ends a little later. */
const MAX_MS = 8.6e15

export class TimeZone {
  readonly #toLocal: (ms: number) => number

  constructor(name: string) {
    this.#toLocal = localTime(usualName(name))
  }

  /** What the clocks of the zone show at this moment. */
  local(us: bigint): bigint {
    const ms = Number(floorDivided(us, 1000n))
    return Math.abs(ms) > MAX_MS ? us : us + BigInt(this.#toLocal(ms) - ms) * 1000n
  }

  /** The moment at which the clocks show this time. If they show it twice, it is the later one, as with JDBC. */
  moment(local: bigint): bigint {
    const [later, earlier] = [local + DAY_US, local - DAY_US].map((near) => local - (this.local(near) - near))
    return this.local(later!) === local ? later! : earlier!
  }
}

export function timeOfDay(us: bigint): bigint {
  return us - floorDivided(us, DAY_US) * DAY_US
}

/** Debezium's numbers for infinity are beyond this. */
const ENDLESS_US = 9_200_000_000_000_000_000n

/** `2026-01-31 12:00:00.123456`, as all databases read it. */
export function sqlTime(us: bigint, kind: 'date' | 'timestamp' = 'timestamp'): string {
  if (us > ENDLESS_US || us < -ENDLESS_US) return us > 0n ? 'infinity' : '-infinity'
  const [, year, rest] = /^([+-]?\d+)(.*)$/.exec(isoDate(us))!
  const [number, clock] = [Number(year), kind === 'date' ? '' : ` ${isoClock(us, 6)}`]
  return `${String(number > 0 ? number : 1 - number).padStart(4, '0')}${rest}${clock}${number > 0 ? '' : ' BC'}`
}
