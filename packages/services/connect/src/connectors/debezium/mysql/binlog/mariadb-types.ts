/** MariaDB types that are bytes in the binary log, but strings in query results. */

/** The full size of each type. The log strips trailing zeros. */
export const BINARY_TYPE_FORMATS: Readonly<
  Record<string, { readonly size: number; readonly read: (bytes: Buffer) => string }>
> = {
  uuid: { size: 16, read: formatUuid },
  inet4: { size: 4, read: (bytes) => bytes.join('.') },
  inet6: { size: 16, read: formatInet6 },
}

function formatUuid(bytes: Buffer): string {
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

/** The longest run of zeros becomes `::`. Embedded IPv4 addresses keep their dotted form. */
function formatInet6(bytes: Buffer): string {
  const words = Array.from({ length: 8 }, (_none, index) => bytes.readUInt16BE(index * 2))
  let start = 0
  let length = 0
  for (const from of words.keys()) {
    const end = words.findIndex((word, index) => index >= from && word !== 0)
    const zeros = (end < 0 ? words.length : end) - from
    if (zeros > length) [start, length] = [from, zeros]
  }
  const isIPv4 = start === 0 && (length === 6 || (length === 5 && words[5] === 0xffff))
  if (isIPv4) return `::${length === 5 ? 'ffff:' : ''}${bytes.subarray(12).join('.')}`
  const hex = words.map((word) => word.toString(16))
  return length === 0 ? hex.join(':') : `${hex.slice(0, start).join(':')}::${hex.slice(start + length).join(':')}`
}
