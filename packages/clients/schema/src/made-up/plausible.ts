/** Texts and numbers that fit the name of their field. Addresses are from the ranges that are reserved for examples. */
import type { Maker, Place } from './maker.ts'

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
const TIME =
  /(\b(at|ts|date|since|until|created|updated|modified|expires)|(?<!(response|processing|elapsed|wait|up|run|life) ?)time|timestamp)$/
const BIRTH = /\b(birth|birthday|birthdate|born|dob)\b/

type Text = (maker: Maker, place: Place) => string

const firstName: Text = (_, { story }) => FIRST_NAMES[story % FIRST_NAMES.length]!
const lastName: Text = (_, { story }) => LAST_NAMES[story % LAST_NAMES.length]!
const fullName: Text = (maker, place) => `${firstName(maker, place)} ${lastName(maker, place)}`
const login: Text = (maker, place) => fullName(maker, place).toLowerCase().replace(' ', '.')
const isoTime: Text = (maker, place) => new Date(plausibleTime(maker, place)).toISOString()
const url: Text = (maker) => `https://example.com/${maker.oneOf(WORDS)}/${maker.between(1, 999)}`
const among =
  (choices: readonly string[]): Text =>
  (maker) =>
    maker.oneOf(choices)

/** The names are those of `format` in JSON Schema. */
const FORMATS = {
  'date-time': isoTime,
  date: (maker, place) => isoTime(maker, place).slice(0, 10),
  time: (maker, place) => isoTime(maker, place).slice(11),
  duration: (maker) => `PT${maker.between(1, 59)}M`,
  email: (maker, place) => `${login(maker, place)}@example.com`,
  hostname: (maker) => `${maker.oneOf(WORDS)}.example.com`,
  ipv4: (maker) => `192.0.2.${maker.between(1, 254)}`,
  ipv6: (maker) => `2001:db8::${maker.between(1, 0xffff).toString(16)}`,
  uri: url,
  url,
  'json-pointer': (maker) => `/${maker.oneOf(WORDS)}`,
  base64: (maker) => maker.bytes(6).toString('base64'),
  uuid: (maker) =>
    maker
      .bytes(16)
      .toString('hex')
      .replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-a$4-'),
} satisfies Record<string, Text>

/** The first match wins. */
const TEXTS: readonly (readonly [RegExp, Text])[] = [
  [/\be ?mail( address)?$/, FORMATS.email],
  [/^id$|\b(uuid|guid)$|\b(event|trace|request|session|correlation) id$/, FORMATS.uuid],
  [/\bid$/, (maker, { words }) => `${words.split(' ').at(-2)!}-${maker.between(1, 999)}`],
  [/\b(first|given) ?name$/, firstName],
  [/\b(last|family|sur) ?name$/, lastName],
  [/\b(user ?name|login|user)$/, login],
  [/\b(product|item|article)( name)?$/, among(PRODUCTS)],
  [/\b(host|host ?name|domain|server)$/, FORMATS.hostname],
  [/\b(company|organization|vendor|brand)( name)?$/, (maker, place) => `${lastName(maker, place)} Ltd`],
  [/\bfile ?name$/, (maker) => `${maker.oneOf(WORDS)}.pdf`],
  [/\b(name|customer|author|owner|recipient)$/, fullName],
  [/\b(phone|mobile|tel)( number)?$/, (maker) => `+120255501${maker.between(10, 99)}`],
  [/\bip( address)?$/, FORMATS.ipv4],
  [/\b(url|uri|link|website|referrer)$/, url],
  [/\b(street|address)( line)? ?\d?$/, (maker) => `${maker.between(1, 199)} ${maker.oneOf(LAST_NAMES)} Street`],
  [/\b(date|day|birthday|birthdate|birth|dob)$/, FORMATS.date],
  [TIME, isoTime],
  [/\b(status|state)$/, among(['new', 'active', 'pending', 'done'])],
  [/\bcolou?r$/, among(['red', 'green', 'blue', 'black'])],
  [/\b(sku|code|number|reference)$/, (maker) => `${maker.oneOf(['A', 'B', 'K'])}-${maker.between(10_000, 99_999)}`],
  [/\bversion$/, (maker) => `1.${maker.between(0, 9)}.${maker.between(0, 9)}`],
  [/\b(description|comment|note|message|text|reason|title|summary)s?$/, among(SENTENCES)],
  [/\b(price|amount|total)$/, (maker, place) => plausibleNumber(maker, place, false).toFixed(2)],
  [/^$/, (maker) => `${maker.oneOf(WORDS)}${maker.between(1, 999)}`],
]

export function plausibleText(maker: Maker, place: Place, format: unknown = null): string {
  const known = typeof format === 'string' ? format.replace(/^idn-|-reference$/g, '').replace(/^iri$/, 'uri') : ''
  if (Object.hasOwn(FORMATS, known)) return FORMATS[known as keyof typeof FORMATS](maker, place)
  // The name of a product is not the name of a person.
  const words = place.words === 'name' ? `${place.owner} name` : place.words
  const column = TOWN_FIELDS.findIndex((pattern) => pattern.test(words))
  if (column !== -1) return TOWNS[place.story % TOWNS.length]![column]!
  return (TEXTS.find(([pattern]) => pattern.test(words))?.[1] ?? among(WORDS))(maker, place)
}

const NUMBERS: readonly (readonly [RegExp, low: number, high: number])[] = [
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
export function plausibleNumber(maker: Maker, place: Place, isWhole: boolean): number {
  if (isWhole && TIME.test(place.words)) return Math.floor(plausibleTime(maker, place) / 1000)
  const [, low = 1, high = 1000] = NUMBERS.find(([pattern]) => pattern.test(place.words)) ?? []
  return isWhole ? maker.between(low, high) : maker.between(low * 100, high * 100) / 100
}

/** An integer for 64 bits. A time is in ms. */
export function plausibleLong(maker: Maker, place: Place): number {
  const isTime = TIME.test(place.words.replace(/ (ms|millis)$/, ''))
  return isTime ? plausibleTime(maker, place) : plausibleNumber(maker, place, true)
}

/** Epoch ms, mostly within the last minute so that windowed applications accept the records. */
export function plausibleTime(maker: Maker, { words }: Place): number {
  if (BIRTH.test(words)) return maker.now - maker.between(18 * 365, 50 * 365) * DAY_MS
  const isLater = /\b(expires|expiry|expiration|due|until|end)\b/.test(words)
  return isLater ? maker.now + maker.between(1, 30) * DAY_MS : maker.now - maker.between(0, 60_000)
}

/** The unscaled value as a big-endian two's complement integer of `size` bytes. */
export function plausibleDecimal(maker: Maker, place: Place, precision: number, scale: number, size?: number): Buffer {
  const wanted = Math.round(Math.abs(plausibleNumber(maker, place, false)) * 10 ** Math.min(scale, 12))
  const digits = BigInt(wanted) * 10n ** BigInt(Math.min(Math.max(scale - 12, 0), 100))
  const hex = (digits % 10n ** BigInt(Math.min(precision, 200))).toString(16)
  const length = size ?? Math.floor(hex.length / 2) + 1
  return Buffer.from(hex.padStart(length * 2, '0'), 'hex').subarray(0, length)
}
