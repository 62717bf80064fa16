/** Reads DER, the encoding of certificates and key stores. */

export interface DerValue {
  readonly tag: number
  readonly content: Buffer
  /** The tag, the length and the content. */
  readonly encoded: Buffer
}

/** Parses consecutive DER values. Throws RangeError if they are malformed. */
export function derValues(bytes: Buffer): DerValue[] {
  const values: DerValue[] = []
  for (let at = 0; at < bytes.length;) {
    const start = at
    const tag = bytes.readUInt8(at)
    let length = bytes.readUInt8(at + 1)
    at += 2
    if (length >= 128) {
      const size = length - 128
      length = bytes.readUIntBE(at, size)
      at += size
    }
    if (at + length > bytes.length) throw new RangeError('cannot parse the key store: the DER value is truncated')
    values.push({ tag, content: bytes.subarray(at, at + length), encoded: bytes.subarray(start, at + length) })
    at += length
  }
  return values
}

/** Follows the path of indexes through nested values, and returns the content of the last one. */
export function derContent(bytes: Buffer, ...path: readonly number[]): Buffer {
  return path.reduce((content, index) => {
    const value = derValues(content)[index]
    if (value === undefined) throw new RangeError('cannot parse the key store: the DER value has too few elements')
    return value.content
  }, bytes)
}
