/** Kafka's settings are plain numbers of milliseconds or bytes. People read and write them with units. */
import { bytes, duration } from '../../format.ts'

const TIMES: readonly (readonly [RegExp, number])[] = [
  [/^ms$/, 1],
  [/^(s|sec|seconds?)$/, 1000],
  [/^(m|min|minutes?)$/, 60_000],
  [/^(h|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
  [/^(w|weeks?)$/, 604_800_000],
]
const SIZES = ['k', 'm', 'g', 't'].flatMap((letter, at): [RegExp, number][] => [
  [new RegExp(`^${letter}b$`), 1000 ** (at + 1)],
  [new RegExp(`^${letter}ib$`), 1024 ** (at + 1)],
])

/** Says which units a setting takes. null if it takes none. */
export function unitsHint(name: string): string | null {
  if (name.endsWith('.ms')) return 'Milliseconds, or a time such as 30 s, 12 h or 3 days.'
  return name.endsWith('.bytes') ? 'Bytes, or a size such as 500 KB, 10 MiB or 2 GB.' : null
}

/** `604800000` in a setting that ends with `.ms` is `7 days`. */
export function inWords(name: string, value: string): string | null {
  if (value === '-1' && /retention\.(ms|bytes)$/.test(name)) return 'no limit'
  const number = Number(value)
  if (!/^\d+$/.test(value) || number < 1000) return null
  if (number > Number.MAX_SAFE_INTEGER) return 'no limit'
  if (name.endsWith('.ms')) return duration(number)
  return name.endsWith('.bytes') ? bytes(value) : null
}

/**
 * `3 days` in a setting that ends with `.ms` is `259200000`. Throws if a number has a unit that does not fit. Other
 * texts stay as they are.
 */
export function fromWords(name: string, text: string): string {
  const hint = unitsHint(name)
  const [, amount, unit] = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/.exec(text.trim().toLowerCase()) ?? []
  if (hint === null || unit === undefined) return text
  const factor = (name.endsWith('.ms') ? TIMES : SIZES).find(([words]) => words.test(unit))?.[1]
  if (factor === undefined) throw new Error(`${name} has no unit "${unit}". ${hint}`)
  return BigInt(Math.round(Number(amount) * factor)).toString()
}

/** Reads lines of the form `name=value`. Throws at another line. */
export function settingsIn(lines: string): Record<string, string> {
  const settings = lines.split('\n').flatMap((line) => {
    if (line.trim() === '') return []
    const [, name, value] = /^\s*([\w.-]+)\s*=\s*(.*?)\s*$/.exec(line) ?? []
    if (name === undefined) throw new Error(`Write each setting as name=value, and not as "${line.trim()}".`)
    return [[name, fromWords(name, value!)] as const]
  })
  return Object.fromEntries(settings)
}
