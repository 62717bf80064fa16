/** After `=`, the palette turns a timestamp into a time, and a time into a timestamp. */
import { isUtc, parseDateTimeInput, toDateTimeInput } from '../format.ts'
import type { PaletteItem } from './palette-items.ts'

/** As ms, a smaller number would be a time before 1973. So it counts as seconds. */
const MAX_TIMESTAMP_SECONDS = 1e11
/** The year 10000. */
const MAX_TIMESTAMP_MS = 253_402_300_800_000

/** NaN for invalid input. A time without a zone uses the console's selected zone. */
function parseTime(text: string, now: number): number {
  if (text === '' || text === 'now') return now
  if (/^\d+$/.test(text)) return Number(text) < MAX_TIMESTAMP_SECONDS ? Number(text) * 1000 : Number(text)
  const found = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:\d\d)?)?$/.exec(text)
  if (found === null) return Number.NaN
  const [, date, clock = '00:00', zone] = found
  // `Date` would take 30 February for a day in March.
  if (new Date(date!).getUTCDate() !== Number(date!.slice(-2))) return Number.NaN
  return zone === undefined ? parseDateTimeInput(`${date}T${clock}`) : Date.parse(`${date}T${clock}${zone}`)
}

/** `topic` is the topic of the open page. */
export function timeItems(text: string, now: number, topic: string | null): PaletteItem[] {
  const time = parseTime(text.trim(), now)
  if (!(time >= 0 && time < MAX_TIMESTAMP_MS)) return []
  const copy = (name: string, kind: string): PaletteItem => ({
    name,
    kind,
    href: `#${kind}`,
    keywords: '',
    isCopied: true,
  })
  const times = [
    ...(isUtc.value ? [] : [copy(toDateTimeInput(time).replace('T', ' '), 'local time')]),
    copy(new Date(time).toISOString(), 'UTC'),
  ]
  const ms = copy(String(time), 'epoch ms')
  const items = /^\s*\d+\s*$/.test(text) ? [...times, ms] : [ms, ...times]
  if (topic === null) return items
  const href = `/topics/${encodeURIComponent(topic)}?start=time&at=${time}`
  return [...items, { name: `Browse ${topic} from this time`, kind: 'search', href, keywords: '' }]
}
