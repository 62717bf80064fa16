import { Decoder, decodeTimestampToTimeSpec, EXT_TIMESTAMP, ExtData } from '@msgpack/msgpack'
import { hexOf } from '../bytes.ts'
import type { Json } from '../json.ts'
import { checkCount, checkDepth, formatMapKey, leafOf } from './values.ts'

/** Throws if the bytes are not exactly one value. */
export function readMessagePack(bytes: Uint8Array): Json {
  const keys: unknown[] = []
  const decoder = new Decoder({
    useBigInt64: true,
    // The library decodes maps to objects. Numbered keys preserve the order and allow keys of any type.
    mapKeyConverter: (key) => `#${keys.push(key) - 1}`,
    extensionCodec: { tryToEncode: () => null, decode: (data, type) => new ExtData(type, data) },
  })
  limitSizes(decoder, bytes.length)
  const jsonOf = (value: unknown, depth: number): Json => {
    checkDepth(depth)
    if (value instanceof ExtData) return { kind: 'word', text: formatExtension(value.type, value.data as Uint8Array) }
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return leafOf(value)
    const isList = Array.isArray(value)
    const entries = Object.entries(value).map(
      ([name, child]) =>
        [
          isList ? name : formatMapKey(jsonOf(keys[Number(name.slice(1))], depth + 1)),
          jsonOf(child, depth + 1),
        ] as const,
    )
    return { kind: isList ? 'array' : 'object', entries }
  }
  return jsonOf(decode(decoder, bytes), 0)
}

/** Replaces the two most frequent errors of the library with plain words. */
function decode(decoder: Decoder, bytes: Uint8Array): unknown {
  try {
    return decoder.decode(bytes)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    const end = /^Extra .*\[(\d+)\]/.exec(error.message)?.[1]
    throw new Error(
      end === undefined ? 'unexpected end of data' : `the value ends after ${end} of ${bytes.length} bytes`,
      { cause: error },
    )
  }
}

/**
 * The library reserves the memory for an array before it reads the items. A few kilobytes of nested arrays would take
 * gigabytes. Its options limit only each single array, so this function wraps two private methods.
 */
function limitSizes(decoder: Decoder, bytes: number): void {
  const methods = decoder as unknown as Record<'pushArrayState' | 'pushMapState', (size: number) => void>
  let values = 0
  for (const name of ['pushArrayState', 'pushMapState'] as const) {
    const push = methods[name].bind(decoder)
    methods[name] = (size) => {
      values += size
      if (values > bytes) throw new Error('the declared length exceeds the data')
      checkCount(values)
      push(size)
    }
  }
}

function formatExtension(type: number, data: Uint8Array): string {
  if (type !== EXT_TIMESTAMP) return `extension ${type}: 0x${hexOf(data)}`
  const { sec, nsec } = decodeTimestampToTimeSpec(data)
  return new Date(sec * 1000).toISOString().replace('.000Z', nsec === 0 ? 'Z' : `.${String(nsec).padStart(9, '0')}Z`)
}
