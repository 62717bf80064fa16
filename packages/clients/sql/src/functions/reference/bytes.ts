import type { Category } from './entry.ts'

export const bytes: Category = {
  title: 'Bytes',
  type: 'SCALAR',
  entries: {
    bigint_from_bytes: {
      signatures: ['(data BYTES, [byte_order STRING]) -> BIGINT'],
      description:
        'Reads 1 to 8 bytes as a signed integer. The order is `BIG_ENDIAN` (the default) or `LITTLE_ENDIAN`.',
      example: { expression: "bigint_from_bytes(to_bytes('0000000100000000', 'hex'))", result: '4294967296' },
    },
    double_from_bytes: {
      signatures: ['(data BYTES, [byte_order STRING]) -> DOUBLE'],
      description: 'Reads 8 bytes as an IEEE 754 number. The order is `BIG_ENDIAN` (the default) or `LITTLE_ENDIAN`.',
      example: { expression: "double_from_bytes(to_bytes('3FF8000000000000', 'hex'))", result: '1.5' },
    },
    encode: {
      signatures: ['(text STRING, from_encoding STRING, to_encoding STRING) -> STRING'],
      description: 'Converts between the encodings `hex`, `utf8`, `ascii` and `base64`.',
      example: { expression: "encode('mug', 'utf8', 'base64')", result: '"bXVn"' },
    },
    from_bytes: {
      signatures: ['(data BYTES, encoding STRING) -> STRING'],
      description: 'Converts bytes to text in the encoding `hex`, `utf8`, `ascii` or `base64`.',
      example: { expression: "from_bytes(to_bytes('mug', 'utf8'), 'hex')", result: '"6D7567"' },
    },
    int_from_bytes: {
      signatures: ['(data BYTES, [byte_order STRING]) -> BIGINT'],
      description: 'Equivalent to `bigint_from_bytes`.',
      example: { expression: "int_from_bytes(to_bytes('2A000000', 'hex'), 'LITTLE_ENDIAN')", result: '42' },
    },
    md5: {
      signatures: ['(text STRING) -> STRING'],
      description:
        'Returns the MD5 digest of the UTF-8 text in hexadecimal. MD5 is not suitable for protecting secrets.',
      example: { expression: "md5('abc')", result: '"900150983cd24fb0d6963f7d28e17f72"' },
    },
    to_bytes: {
      signatures: ['(text STRING, encoding STRING) -> BYTES'],
      description: 'Converts text in the encoding `hex`, `utf8`, `ascii` or `base64` to bytes.',
      example: { expression: "to_bytes('00FF', 'hex')", result: '{"base64":"AP8="}' },
    },
  },
}
