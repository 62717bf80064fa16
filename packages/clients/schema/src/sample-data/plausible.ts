/** Texts and numbers that fit the name of their field. Addresses are from the ranges that are reserved for examples. */
import type { Position, Sampler } from './sampler.ts'

export const DAY_MS = 86_400_000

const FIRST_NAMES = 'Ada Amir Chen Elena Hana Ines Jonas Kofi Lucia Maya Noah Priya Sven'.split(' ')
const LAST_NAMES = 'Berg Costa Dubois Haddad Kim Meyer Novak Okafor Patel Rossi Tanaka'.split(' ')
const PRODUCTS = 'coffee kettle mug teapot grinder filter scale thermos'.split(' ')
const WORDS = 'amber birch cedar delta ember fjord grove harbor island juniper lagoon meadow'.split(' ')
const SENTENCES = ['Arrived a day early.', 'Please ring twice.', 'Works as described.', 'The box was damaged.']
const TOWNS = [
  ['Berlin', 'Berlin', '10115', 'DE', 'Germany', 'EUR', 'de-DE', 'Europe/Berlin'],
  ['Lyon', 'Rhône', '69002', 'FR', 'France', 'EUR', 'fr-FR', 'Europe/Paris'],
  ['Chicago', 'Illinois', '60601', 'US', 'United States', 'USD', 'en-US', 'America/Chicago'],
  ['Osaka', 'Osaka', '530-0001', 'JP', 'Japan', 'JPY', 'ja-JP', 'Asia/Tokyo'],
  ['Recife', 'Pernambuco', '50030-230', 'BR', 'Brazil', 'BRL', 'pt-BR', 'America/Recife'],
  ['Pune', 'Maharashtra', '411001', 'IN', 'India', 'INR', 'en-IN', 'Asia/Kolkata'],
] as const
/** The names of fields for each column of TOWNS. */
const TOWN_FIELDS = [
  /\b(city|town|locality)( name)?$/,
  /\b(province|region|administrative area)$/,
  /\b(zip|zip ?code|post(al)? ?code)$/,
  /\b(country|(country|region) code)$/,
  /\bcountry name$/,
  /\bcurrency( code)?$/,
  /\b(locale|lang|language)( code)?$/,
  /\b(time ?zone|tz)$/,
]
const TIME_FIELD =
  /(\b(at|ts|date|since|until|created|updated|modified|expires)|(?<!(response|processing|elapsed|wait|up|run|life) ?)time|timestamp)$/
const BIRTH_FIELD = /\b(birth|birthday|birthdate|born|dob)\b/

type TextGenerator = (sampler: Sampler, position: Position) => string

const firstName: TextGenerator = (_, { personaSeed }) => FIRST_NAMES[personaSeed % FIRST_NAMES.length]!
const lastName: TextGenerator = (_, { personaSeed }) => LAST_NAMES[personaSeed % LAST_NAMES.length]!
const fullName: TextGenerator = (sampler, position) => `${firstName(sampler, position)} ${lastName(sampler, position)}`
const login: TextGenerator = (sampler, position) => fullName(sampler, position).toLowerCase().replace(' ', '.')
const isoTime: TextGenerator = (sampler, position) => new Date(plausibleTime(sampler, position)).toISOString()
const url: TextGenerator = (sampler) => `https://example.com/${sampler.oneOf(WORDS)}/${sampler.between(1, 999)}`
const pickFrom =
  (choices: readonly string[]): TextGenerator =>
  (sampler) =>
    sampler.oneOf(choices)

/** The names are those of `format` in JSON Schema. */
const FORMATS = {
  'date-time': isoTime,
  date: (sampler, position) => isoTime(sampler, position).slice(0, 10),
  time: (sampler, position) => isoTime(sampler, position).slice(11),
  duration: (sampler) => `PT${sampler.between(1, 59)}M`,
  email: (sampler, position) => `${login(sampler, position)}@example.com`,
  hostname: (sampler) => `${sampler.oneOf(WORDS)}.example.com`,
  ipv4: (sampler) => `192.0.2.${sampler.between(1, 254)}`,
  ipv6: (sampler) => `2001:db8::${sampler.between(1, 0xffff).toString(16)}`,
  uri: url,
  url,
  'json-pointer': (sampler) => `/${sampler.oneOf(WORDS)}`,
  base64: (sampler) => sampler.bytes(6).toString('base64'),
  uuid: (sampler) =>
    sampler
      .bytes(16)
      .toString('hex')
      .replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-a$4-'),
} satisfies Record<string, TextGenerator>

/** The first match wins. */
const TEXT_GENERATORS: readonly (readonly [RegExp, TextGenerator])[] = [
  [/\be ?mail( address)?$/, FORMATS.email],
  [/^id$|\b(uuid|guid)$|\b(event|trace|request|session|correlation) id$/, FORMATS.uuid],
  [/\bid$/, (sampler, { words }) => `${words.split(' ').at(-2)!}-${sampler.between(1, 999)}`],
  [/\b(first|given) ?name$/, firstName],
  [/\b(last|family|sur) ?name$/, lastName],
  [/\b(user ?name|login|user)$/, login],
  [/\b(product|item|article)( name)?$/, pickFrom(PRODUCTS)],
  [/\b(host|host ?name|domain|server)$/, FORMATS.hostname],
  [/\b(company|organization|vendor|brand)( name)?$/, (sampler, position) => `${lastName(sampler, position)} Ltd`],
  [/\bfile ?name$/, (sampler) => `${sampler.oneOf(WORDS)}.pdf`],
  [/\b(name|customer|author|owner|recipient)$/, fullName],
  [/\b(phone|mobile|tel)( number)?$/, (sampler) => `+120255501${sampler.between(10, 99)}`],
  [/\bip( address)?$/, FORMATS.ipv4],
  [/\b(url|uri|link|website|referrer)$/, url],
  [/\b(street|address)( line)? ?\d?$/, (sampler) => `${sampler.between(1, 199)} ${sampler.oneOf(LAST_NAMES)} Street`],
  [/\b(date|day|birthday|birthdate|birth|dob)$/, FORMATS.date],
  [TIME_FIELD, isoTime],
  [/\b(status|state)$/, pickFrom(['new', 'active', 'pending', 'done'])],
  [/\bcolou?r$/, pickFrom(['red', 'green', 'blue', 'black'])],
  [
    /\b(sku|code|number|reference)$/,
    (sampler) => `${sampler.oneOf(['A', 'B', 'K'])}-${sampler.between(10_000, 99_999)}`,
  ],
  [/\bversion$/, (sampler) => `1.${sampler.between(0, 9)}.${sampler.between(0, 9)}`],
  [/\b(description|comment|note|message|text|reason|title|summary)s?$/, pickFrom(SENTENCES)],
  [/\b(price|amount|total)$/, (sampler, position) => plausibleNumber(sampler, position, false).toFixed(2)],
  [/^$/, (sampler) => `${sampler.oneOf(WORDS)}${sampler.between(1, 999)}`],
]

export function plausibleText(sampler: Sampler, position: Position, format: unknown = null): string {
  const known = typeof format === 'string' ? format.replace(/^idn-|-reference$/g, '').replace(/^iri$/, 'uri') : ''
  if (Object.hasOwn(FORMATS, known)) return FORMATS[known as keyof typeof FORMATS](sampler, position)
  // The name of a product is not the name of a person.
  const words = position.words === 'name' ? `${position.owner} name` : position.words
  const column = TOWN_FIELDS.findIndex((pattern) => pattern.test(words))
  if (column !== -1) return TOWNS[position.personaSeed % TOWNS.length]![column]!
  return (TEXT_GENERATORS.find(([pattern]) => pattern.test(words))?.[1] ?? pickFrom(WORDS))(sampler, position)
}

const NUMBER_RANGES: readonly (readonly [RegExp, low: number, high: number])[] = [
  [/^id$/, 1, 9_999_999],
  [/\bage$/, 18, 80],
  [/\b(quantity|qty|count|rating|stars|priority|version|attempts|retries)$/, 1, 5],
  [/\b(price|amount|total|cost|balance|fee)$/, 5, 500],
  [/\b(lat|latitude)$/, -60, 70],
  [/\b(lon|lng|longitude)$/, -179, 179],
  [/\b(percent|percentage|score|humidity)$/, 0, 100],
  [/\b(ratio|rate|probability|share|red|green|blue|alpha)$/, 0, 1],
  [/\b(temp|temperature)$/, 0, 35],
  [/\byear$/, 1990, 2025],
  [/\bmonth$/, 1, 12],
  [/\bday$/, 1, 28],
  [/\bhours?$/, 0, 23],
  [/\b(minutes?|seconds?)$/, 0, 59],
  [/\bport$/, 1024, 65_535],
  [/\b(zip|zip ?code|post(al)? ?code)$/, 10_000, 99_999],
]

/** Fits into 32 bits. Non-integers have two decimal places. */
export function plausibleNumber(sampler: Sampler, position: Position, isInteger: boolean): number {
  if (isInteger && TIME_FIELD.test(position.words)) return Math.floor(plausibleTime(sampler, position) / 1000)
  const [, low = 1, high = 1000] = NUMBER_RANGES.find(([pattern]) => pattern.test(position.words)) ?? []
  return isInteger ? sampler.between(low, high) : sampler.between(low * 100, high * 100) / 100
}

/** A value for a 64-bit integer field. Timestamps are in epoch ms. */
export function plausibleLong(sampler: Sampler, position: Position): number {
  const isTime = TIME_FIELD.test(position.words.replace(/ (ms|millis)$/, ''))
  return isTime ? plausibleTime(sampler, position) : plausibleNumber(sampler, position, true)
}

/** Epoch ms, mostly within the last minute so that windowed applications accept the records. */
export function plausibleTime(sampler: Sampler, { words }: Position): number {
  if (BIRTH_FIELD.test(words)) return sampler.now - sampler.between(18 * 365, 50 * 365) * DAY_MS
  const isLater = /\b(expires|expiry|expiration|due|until|end)\b/.test(words)
  return isLater ? sampler.now + sampler.between(1, 30) * DAY_MS : sampler.now - sampler.between(0, 60_000)
}

/** The unscaled value as a big-endian two's complement integer of `size` bytes. */
export function plausibleDecimal(
  sampler: Sampler,
  position: Position,
  precision: number,
  scale: number,
  size?: number,
): Buffer {
  const unscaled = Math.round(Math.abs(plausibleNumber(sampler, position, false)) * 10 ** Math.min(scale, 12))
  const digits = BigInt(unscaled) * 10n ** BigInt(Math.min(Math.max(scale - 12, 0), 100))
  const hex = (digits % 10n ** BigInt(Math.min(precision, 200))).toString(16)
  const length = size ?? Math.floor(hex.length / 2) + 1
  return Buffer.from(hex.padStart(length * 2, '0'), 'hex').subarray(0, length)
}
