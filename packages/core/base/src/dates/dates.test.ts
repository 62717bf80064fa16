import { expect, it } from 'vitest'
import { DatePattern, TimeZone } from './index.ts'

const modern = (pattern: string): DatePattern => new DatePattern(pattern, 'DateTimeFormatter')
const legacy = (pattern: string): DatePattern => new DatePattern(pattern, 'SimpleDateFormat')
const instant = (iso: string, nanos = 0) => ({ epochMs: Date.parse(iso), nanos })

it.each([
  ["EEE, d MMMM yy h:mm a 'o''clock' Z", "Mon, 29 December 25 12:05 AM o'clock +0000"],
  ['yyyyDDDkkmm G', '20253632405 AD'],
  ['YYYY-ww-EEEE K:m a X', '2026-01-Monday 0:5 AM Z'],
])('formats and parses %s in both dialects', (pattern, text) => {
  for (const compiled of [modern(pattern), legacy(pattern)]) {
    expect(compiled.format(instant('2025-12-29T00:05Z'))).toBe(text)
    expect(compiled.parse(text)).toEqual(instant('2025-12-29T00:05Z'))
  }
})

it('keeps nanoseconds before 1970, and prefers the offset in the text', () => {
  const pattern = modern('uuuu-MM-dd HH:mm:ss.SSSSSSSSSxxx')
  const time = instant('1969-12-31T23:59:59.123Z', 456_789)
  const text = pattern.format(time, TimeZone.of('Asia/Kolkata'))
  expect(text).toBe('1970-01-01 05:29:59.123456789+05:30')
  expect(pattern.parse(text, TimeZone.of('GMT-8'))).toEqual(time)
})

it('distinguishes the dialects', () => {
  expect(legacy('[u] z').format(instant('2026-03-01'))).toBe('[7] UTC')
  expect(() => modern('[u]')).toThrow('unsupported token [')
  expect(legacy('yy-MM-dd').parse('99-1-2')).toEqual(instant('1999-01-02'))
  expect(modern('yy-MM-dd').parse('99-1-2')).toBeNull()
  expect(modern('yy-MM-dd').parse('99-01-02')).toEqual(instant('2099-01-02'))
})

it.each([
  ['yyyy-MM-dd', '2026-02-29'],
  ['yyyy-DDD', '2026-366'],
  ['HH:mm', '24:00'],
  ['hh:mm', '13:00'],
  ['HH:mm', '10:00 and more'],
  ['MMM', 'Janu'],
  ['X', '+99'],
])('rejects a text that is invalid for %s: %s', (pattern, text) => {
  expect(modern(pattern).parse(text)).toBeNull()
})

it('resolves the gaps and overlaps of daylight saving time', () => {
  const berlin = TimeZone.of('Europe/Berlin')
  const twice = Date.parse('2026-10-25T02:30Z')
  expect(berlin.fromLocal(twice)).toBe(Date.parse('2026-10-25T00:30Z'))
  expect(berlin.fromLocal(twice, 'later')).toBe(Date.parse('2026-10-25T01:30Z'))
  expect(berlin.fromLocal(Date.parse('2026-03-29T02:30Z'), 'later')).toBe(Date.parse('2026-03-29T01:30Z'))
  expect(() => TimeZone.of('Europe/Nowhere')).toThrow('unknown time zone')
})

it.each([
  ["yyyy-dd-MMM'T'HH", '2024-30-DecT12'],
  ['EEEEMMMMddyyyyHH', 'MondayDECEMBER30202412'],
])('parses a name that other letters follow: %s', (pattern, text) => {
  expect(legacy(pattern).parse(text)).toEqual(instant('2024-12-30T12:00Z'))
})

it('writes y as the year of the era, and u as a signed year', () => {
  const time = instant('-000043-03-15T00:00Z')
  expect(legacy('yyyy-MM-dd G').format(time)).toBe('0044-03-15 BC')
  expect(legacy('yyyy-MM-dd G').parse('0044-03-15 BC')).toEqual(time)
  expect(modern('yyyy uuuu').format(time)).toBe('0044 -0043')
})

it("treats repeated a and u as Java 17's SimpleDateFormat does", () => {
  expect(legacy('aaa aaaa aaaaa uuu uuuu').format(instant('1970-01-01T13:00Z'))).toBe('PM PM PM 004 0004')
  expect(legacy('h aaaa').parse('1 pm')).toEqual(instant('1970-01-01T13:00Z'))
  expect(legacy('h aaaa').parse('1 p.m.')).toBeNull()
})
