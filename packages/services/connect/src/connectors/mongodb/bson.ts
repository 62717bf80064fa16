/**
 * Documents are Maps. The driver's plain objects move fields with numeric names to the front, and give special meaning
 * to fields such as `_bsontype` and `$ref`.
 */
import { DataError } from '../../errors.ts'
import type { Driver } from './connection.ts'

export type BsonDocument = ReadonlyMap<string, unknown>

export const isDocument = (value: unknown): value is BsonDocument => value instanceof Map

/** Preserves the BSON types of numbers and regular expressions. */
const PRESERVE_BSON_TYPES = { promoteValues: false, promoteLongs: false, bsonRegExp: true } as const
const MAX_INT64 = 2n ** 63n - 1n

/** A BSON date has 64 bits, which exceeds the range of a `Date`. */
export class BsonDate extends Date {
  readonly epochMs: bigint

  constructor(epochMs: bigint) {
    super(Number(epochMs))
    this.epochMs = epochMs
  }

  /** The driver writes this number, clamped to 64 bits. */
  override getTime(): number {
    const ms = Number(this.epochMs)
    if (BigInt(ms) === this.epochMs || this.epochMs === MAX_INT64) return ms
    throw new DataError(`the MongoDB driver cannot write the date ${this.epochMs} exactly`)
  }
}

class DecodedDocument extends Map<string, unknown> {
  readonly bytes: Buffer

  constructor(bytes: Buffer) {
    super()
    this.bytes = bytes
  }
}

/** `input` must be well-formed BSON. */
export function decodeDocument(driver: Driver, input: Uint8Array): BsonDocument {
  const bytes = Buffer.from(input.buffer, input.byteOffset, input.length)
  const document = new DecodedDocument(bytes)
  for (const [type, nameOffset, nameLength, offset, length] of driver.BSON.onDemand.parseToElements(bytes)) {
    const name = bytes.toString('utf8', nameOffset, nameOffset + nameLength)
    document.set(name, decodeValue(driver, type, bytes.subarray(offset, offset + length)))
  }
  return document
}

export function encodeDocument({ BSON }: Driver, document: BsonDocument): Buffer {
  return Buffer.from(document instanceof DecodedDocument ? document.bytes : BSON.serialize(document))
}

function decodeValue(driver: Driver, type: number, bytes: Buffer): unknown {
  const { BSON, BSONType } = driver
  if (type === BSONType.object) return decodeDocument(driver, bytes)
  if (type === BSONType.array) return [...decodeDocument(driver, bytes).values()]
  if (type === BSONType.date) return new BsonDate(bytes.readBigInt64LE())
  // The driver decodes only documents, so wrap the value in one: size, type, an empty name, value, terminator.
  const wrapper = Buffer.allocUnsafe(bytes.length + 7).fill(0)
  wrapper.writeInt32LE(wrapper.length)
  wrapper[4] = type
  bytes.copy(wrapper, 6)
  return BSON.deserialize(wrapper, PRESERVE_BSON_TYPES)[''] as unknown
}
