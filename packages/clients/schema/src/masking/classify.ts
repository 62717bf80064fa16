/** Detects personal data by format. Ids and timestamps are far more common, so ambiguous values do not match. */

export type DataKind = 'e-mail address' | 'phone number' | 'card number' | 'account number'

/** No value of these kinds is longer. This also limits the time for the patterns. */
const MAX_LENGTH = 254
const EMAIL_PATTERN = /^[\p{L}\p{N}._%+'-]{1,64}@(?:[\p{L}\p{N}-]{1,63}\.){1,8}\p{L}{2,24}$/u
/** The prefixes and lengths of Visa, Mastercard, American Express, Diners, JCB, Discover and UnionPay. */
const CARD_PATTERN =
  /^(?:4\d{15}|5[1-5]\d{14}|2[2-7]\d{14}|3[47]\d{13}|3[068]\d{12}|35\d{14}|6(?:011|[45]\d\d)\d{12}|62\d{14,17})$/
const IBAN_PATTERN = /^[A-Z]{2}\d\d[A-Z\d]{11,30}$/
const INTERNATIONAL_PHONE = /^\+[1-9][\d ()./-]{7,22}$/
const NORTH_AMERICAN_PHONE = /^(?:\([2-9]\d\d\) ?|[2-9]\d\d-)[2-9]\d\d-\d{4}$/
const PHONE_FIELD_NAME = /(?:^|[^a-z])(?:(?:tele|cell)?phones?|mobile|tel|fax|msisdn)(?:[^a-z]?(?:number|no|nr))?$/

/** Bare digits without a country code count as a phone number only if the field `name` suggests one. */
export function kindOfValue(value: unknown, name: string): DataKind | null {
  const isInteger = typeof value === 'bigint' || Number.isInteger(value)
  if (typeof value !== 'string' && !isInteger) return null
  const text = String(value).trim()
  if (text.length > MAX_LENGTH) return null
  if (EMAIL_PATTERN.test(text)) return 'e-mail address'
  const compact = text.replaceAll(/[ -]/g, '')
  if (IBAN_PATTERN.test(compact) && hasIbanChecksum(compact)) return 'account number'
  if (/^\d/.test(text) && CARD_PATTERN.test(compact) && hasLuhnChecksum(compact)) return 'card number'
  return isPhone(text, name) ? 'phone number' : null
}

function isPhone(text: string, name: string): boolean {
  const digits = text.replaceAll(/\D/g, '').length
  if (digits < 7 || digits > 15 || /^\+?\d+\.\d+$/.test(text)) return false
  if (INTERNATIONAL_PHONE.test(text) || NORTH_AMERICAN_PHONE.test(text)) return true
  return /^[\d ()./-]+$/.test(text) && PHONE_FIELD_NAME.test(name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_').toLowerCase())
}

/** ISO/IEC 7812. */
function hasLuhnChecksum(digits: string): boolean {
  let sum = 0
  for (let at = 0; at < digits.length; at++) {
    const weighted = Number(digits[digits.length - 1 - at]) * (1 + (at % 2))
    sum += weighted > 9 ? weighted - 9 : weighted
  }
  return sum % 10 === 0
}

/** ISO 13616. */
function hasIbanChecksum(iban: string): boolean {
  const digits = (iban.slice(4) + iban.slice(0, 4)).replaceAll(/[A-Z]/g, (letter) =>
    String(Number.parseInt(letter, 36)),
  )
  return BigInt(digits) % 97n === 1n
}
