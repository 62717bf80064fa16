import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { parseProperties } from '@ottla/base'
import { describe, expect, it } from 'vitest'
import { decodeProperties, decodeText, decodeTextStream, encodeProperties } from './text-files.ts'

const WINDOWS_1252 = Buffer.from('city\r\nK\xf6ln \x80\r\n', 'latin1')

describe('decodeText', () => {
  it('removes only the leading byte order mark', () => {
    expect(decodeText(Buffer.from('\ufeffa\n\ufeffb'), 'a.txt')).toBe('a\n\ufeffb')
  })

  it('counts the lines before an invalid one, even if they contain U+FFFD', () => {
    const bytes = Buffer.concat([Buffer.from('a\n\uFFFD\nb\n'), Buffer.from('Müller\nc\n', 'latin1')])
    expect(() => decodeText(bytes, 'a.csv')).toThrow('line 4: the text is not valid')
    expect(() => decodeText(Buffer.from('a\nb\nc\0\nd\n'), 'a.csv')).toThrow('line 3: the text contains a NUL')
  })

  it('names the line of invalid text, and the option to pass', () => {
    expect(() => decodeText(WINDOWS_1252, 'a.csv', { encodingOption: '--encoding' })).toThrow(
      /^a\.csv, line 2: the text is not valid UTF-8\..* --encoding windows-1252/,
    )
  })

  it.each([
    ['\ufeffa\n', 'utf-8'],
    ['a\n', 'utf-8'],
    ['\ufeffa\n', 'windows-1252'],
  ])('refuses %j in UTF-16 when it expects %s', (content, encoding) => {
    expect(() => decodeText(Buffer.from(content, 'utf16le'), 'a.txt', { encoding })).toThrow(/line 1: .*UTF-16/)
  })

  it('decodes the stated encoding', () => {
    expect(decodeText(WINDOWS_1252, 'a.csv', { encoding: 'windows-1252' })).toBe('city\r\nKöln €\r\n')
    expect(decodeText(Buffer.from('\ufeff上\nb', 'utf16le'), 'a.csv', { encoding: 'utf-16le' })).toBe('上\nb')
  })

  it('refuses an unknown encoding', () => {
    expect(() => decodeText(WINDOWS_1252, 'a.csv', { encoding: 'ansi' })).toThrow('unknown encoding "ansi"')
  })
})

describe('decodeTextStream', () => {
  const decodeBytewise = (bytes: Buffer) =>
    text(decodeTextStream(Readable.from(Array.from(bytes, (byte) => Buffer.of(byte))), 'standard input'))

  it('joins characters that span chunks', async () => {
    expect(await decodeBytewise(Buffer.from('\ufeffKöln €'))).toBe('Köln €')
  })

  it('refuses input that ends inside a character', async () => {
    await expect(decodeBytewise(Buffer.from('a\n€').subarray(0, -1))).rejects.toThrow('standard input, line 2')
  })
})

describe('decodeProperties', () => {
  it('reads ISO 8859-1, like Java', () => {
    expect(decodeProperties(Buffer.from('a=K\xf6ln\x80', 'latin1'), 'a.properties')).toBe('a=Köln\x80')
  })

  it('removes a byte order mark', () => {
    expect(decodeProperties(Buffer.from('\ufeffa=b'), 'a.properties')).toBe('a=b')
  })

  it('reads back what encodeProperties has escaped', () => {
    const text = String.raw`dir=/home/jürgen/😀\\ü\ü`
    const read = decodeProperties(Buffer.from(encodeProperties(text)), 'a.properties')
    expect(parseProperties(read)).toEqual(parseProperties(text))
  })

  it('refuses UTF-16', () => {
    expect(() => decodeProperties(Buffer.from('\ufeffa=b', 'utf16le'), 'a.properties')).toThrow(/line 1: .*UTF-16/)
  })
})
