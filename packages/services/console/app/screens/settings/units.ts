/** Kafka's settings are plain numbers of milliseconds or bytes. People read and write them with units. */
import { configValueOf } from '@ottla/base/units'
import type { PlannedSetting } from '../../../src/plan-types.ts'
import { formatBytes, formatDuration } from '../../format.ts'

/** Describes the units that a config accepts. null if it accepts none. */
export function unitsHint(name: string): string | null {
  if (name.endsWith('.ms')) return 'Milliseconds, or a duration such as 30 s, 12 h or 3 days.'
  return name.endsWith('.bytes') ? 'Bytes, or a size such as 500 KB, 10 MiB or 2 GB.' : null
}

/** `604800000` in a setting that ends with `.ms` is `7 days`. */
export function formatWithUnit(name: string, value: string): string | null {
  if (value === '-1' && /retention\.(ms|bytes)$/.test(name)) return 'no limit'
  const number = Number(value)
  if (!/^\d+$/.test(value) || number < 1000) return null
  if (number > Number.MAX_SAFE_INTEGER) return 'no limit'
  if (name.endsWith('.ms')) return formatDuration(number)
  return name.endsWith('.bytes') ? formatBytes(value) : null
}

/** `retention.ms: 7 days (604800000) → 30 ms` */
export function describeChange({ name, before, after, isReset }: PlannedSetting): string {
  const show = (value: string): string => {
    const readable = formatWithUnit(name, value)
    if (readable !== null) return `${readable} (${value})`
    const unit = /\.(ms|bytes)$/.exec(name)?.[1]
    return unit !== undefined && /^\d+$/.test(value) ? `${value} ${unit}` : value || 'empty'
  }
  const next = isReset ? 'the default' : after === null ? 'a new secret' : show(after)
  return `${name}: ${before === null ? 'secret' : show(before)} → ${next}`
}

/** Converts `3 days` to `259200000` for a `.ms` config. Throws for an invalid unit. Other text is unchanged. */
export function parseWithUnit(name: string, text: string): string {
  return configValueOf(name, text)
}

/** Parses `name=value` lines. Throws for any other line. */
export function parseSettings(lines: string): Record<string, string> {
  const settings = lines.split('\n').flatMap((line) => {
    if (line.trim() === '') return []
    const [, name, value] = /^\s*([\w.-]+)\s*=\s*(.*?)\s*$/.exec(line) ?? []
    if (name === undefined) throw new Error(`Expected name=value, but found "${line.trim()}".`)
    return [[name, parseWithUnit(name, value!)] as const]
  })
  return Object.fromEntries(settings)
}
