/** Forges data that passes framing and checksums, so that it reaches the code behind those checks. */
import { crc32c } from '@ottla/base'
import type { SimRandom } from '@ottla/io-sim'
import { RequestFrame } from '@ottla/net'
import { apiInfo, nextBatch, Reader, readResponseHeader, Writer, writeResponseFrame } from '@ottla/protocol'

const NUMBERS = [0, 1, -1, -2, 2, 127, 32_767, 2 ** 31 - 1, -(2 ** 31), 2 ** 32, 2 ** 53 - 1]
const STRINGS = [
  '',
  '*',
  '..',
  '../../x',
  '__proto__',
  '__consumer_offsets',
  '__cluster_metadata',
  '\0',
  '-1',
  '9'.repeat(19),
  'a'.repeat(30_000),
]
const INTEGERS = [...NUMBERS.map(BigInt), 2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n)]
/** The position and size of each header field of a record batch, except the length and the checksum. */
const BATCH_FIELDS = [
  [0, 8],
  [12, 4],
  [16, 1],
  [21, 2],
  [23, 4],
  [27, 8],
  [35, 8],
  [43, 8],
  [51, 2],
  [53, 4],
  [57, 4],
] as const
const CRC_POSITION = 17
const ATTRIBUTES_POSITION = 21

/** Returns a copy in which one batch has an extreme header field or a random byte, and a matching checksum. */
export function forgeBatches(original: Buffer, random: SimRandom): Buffer {
  const bytes = Buffer.from(original)
  const batches: Buffer[] = []
  for (let at = 0; at < bytes.length; at += batches.at(-1)!.length) {
    batches.push(bytes.subarray(at, at + nextBatch(bytes, at)))
  }
  const batch = random.pick(batches)
  if (random.chance(0.7)) {
    const [position, size] = random.pick(BATCH_FIELDS)
    const value = Buffer.alloc(8)
    value.writeBigInt64BE(position === ATTRIBUTES_POSITION ? BigInt(random.below(128)) : random.pick(INTEGERS))
    value.copy(batch, position, 8 - size)
  } else {
    batch[batch.length - 1 - random.below(20)] = random.below(256)
  }
  batch.writeUInt32BE(crc32c(batch.subarray(ATTRIBUTES_POSITION)), CRC_POSITION)
  return bytes
}

type Field = readonly [parent: Record<string, unknown>, key: string]

function fieldsIn(value: unknown): Field[] {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return []
  return Object.entries(value).flatMap(([key, child]): Field[] => [[value as Field[0], key], ...fieldsIn(child)])
}

/** Replaces one field, at any depth, with an extreme value of its type. Prefers record batches. */
export function forgeField(message: object, random: SimRandom): void {
  const fields = fieldsIn(message)
  const records = fields.filter(
    ([parent, key]) => key === 'records' && Buffer.isBuffer(parent[key]) && parent[key].length > 0,
  )
  const isBatch = records.length > 0 && random.chance(0.8)
  const [parent, key] = random.pick(isBatch ? records : fields)
  const value = parent[key]
  if (isBatch) parent[key] = forgeBatches(value as Buffer, random)
  else if (typeof value === 'number') parent[key] = random.pick(NUMBERS)
  else if (typeof value === 'bigint') parent[key] = random.pick(INTEGERS)
  else if (typeof value === 'string') parent[key] = random.pick(STRINGS)
  else if (typeof value === 'boolean') parent[key] = !value
  else if (Array.isArray(value)) parent[key] = random.pick([[], value.concat(value), value.slice(1)])
}

/** Until disposal, the node on `host` forges a third of its responses to the hosts in `victims`. */
export function forgeResponses(
  host: string,
  victims: readonly string[],
  random: SimRandom,
): Disposable & { count: number } {
  const respond = Reflect.get(RequestFrame.prototype, 'respond')
  const forgery = { count: 0, [Symbol.dispose]: () => void (RequestFrame.prototype.respond = respond) }
  RequestFrame.prototype.respond = function (this: RequestFrame<unknown>, chunks, onSent) {
    const { local, remote } = this.connection.transport
    const isTarget = chunks !== null && local.host === host && victims.includes(remote.host) && random.chance(1 / 3)
    const forged = isTarget ? forgeResponse(this, Buffer.concat(chunks), random) : null
    if (forged !== null) forgery.count++
    respond.call(this, forged ?? chunks, onSent)
  }
  return forgery
}

/** null if the forged value does not fit its field. */
function forgeResponse(
  { apiKey, apiVersion, correlationId }: RequestFrame<unknown>,
  frame: Buffer,
  random: SimRandom,
): readonly Uint8Array[] | null {
  const type = apiInfo(apiKey)!.response!
  const reader = new Reader(frame, 4)
  readResponseHeader(reader, apiKey, apiVersion)
  const response = type.read(reader, apiVersion)
  forgeField(response, random)
  try {
    const writer = new Writer()
    writeResponseFrame(writer, type, response, apiVersion, correlationId)
    return writer.chunks()
  } catch {
    return null
  }
}
