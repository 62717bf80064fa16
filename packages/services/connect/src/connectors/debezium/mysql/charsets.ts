/** The character sets of MySQL and MariaDB. */

/** The corresponding `TextDecoder` labels. */
const ENCODINGS: Readonly<Record<string, string>> = {
  utf8mb4: 'utf-8',
  utf8mb3: 'utf-8',
  utf8: 'utf-8',
  ascii: 'utf-8',
  latin1: 'windows-1252',
  latin2: 'iso-8859-2',
  latin5: 'iso-8859-9',
  latin7: 'iso-8859-13',
  greek: 'iso-8859-7',
  hebrew: 'iso-8859-8',
  koi8r: 'koi8-r',
  koi8u: 'koi8-u',
  tis620: 'windows-874',
  macroman: 'macintosh',
  cp866: 'ibm866',
  cp1250: 'windows-1250',
  cp1251: 'windows-1251',
  cp1256: 'windows-1256',
  cp1257: 'windows-1257',
  ucs2: 'utf-16be',
  utf16: 'utf-16be',
  utf16le: 'utf-16le',
  sjis: 'shift_jis',
  cp932: 'shift_jis',
  ujis: 'euc-jp',
  eucjpms: 'euc-jp',
  gb2312: 'gbk',
  gbk: 'gbk',
  gb18030: 'gb18030',
  big5: 'big5',
  euckr: 'euc-kr',
}

/** null if the character set cannot be read. */
export function createDecoder(charset: string): ((bytes: Buffer) => string) | null {
  if (charset === 'utf32') return decodeUtf32
  const encoding = ENCODINGS[charset]
  if (encoding === undefined) return null
  const decoder = new TextDecoder(encoding, { ignoreBOM: true })
  // Without `stream`, some versions of Node read windows-1252 as ISO 8859-1, which has no euro sign.
  return (bytes) => decoder.decode(bytes, { stream: charset === 'latin1' })
}

function decodeUtf32(bytes: Buffer): string {
  return Array.from({ length: bytes.length / 4 }, (_none, index) =>
    String.fromCodePoint(bytes.readUInt32BE(index * 4)),
  ).join('')
}
