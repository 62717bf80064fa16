/** JSON has no bytes and no NaN. The encoders also take these values in the form that `readableText` gives them. */
import { Decimal, fitsNumber, isBase64 } from '@ottla/base'
import { isPlainObject } from './plain-object.ts'

/** Takes bytes, or `{ base64: 'AP8=' }`. Returns null for other values. */
export function bytesOf(value: unknown): Uint8Array | null {
  if (value instanceof Uint8Array) return value
  if (!isPlainObject(value) || typeof value['base64'] !== 'string' || Object.keys(value).length > 1) return null
  return isBase64(value['base64']) ? Buffer.from(value['base64'], 'base64') : null
}

/** The value for a float or a double. null if it is no number, too large, or a bigint that would lose precision. */
export function floatOf(value: unknown, type: 'float' | 'double'): number | null {
  if (typeof value === 'number' && type === 'double') return value
  if (value === 'NaN' || value === 'Infinity' || value === '-Infinity') return Number(value)
  if (typeof value === 'number' && !Number.isFinite(value)) return value
  const isNumber = typeof value === 'bigint' ? fitsNumber(String(value)) : typeof value === 'number'
  if (!isNumber && !(value instanceof Decimal)) return null
  const number = Number(value)
  return Number.isFinite(type === 'float' ? Math.fround(number) : number) ? number : null
}
