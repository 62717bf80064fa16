/** Wide and repeated requests of every API: a valid request in which one array or string is very long. */
import type { SimRandom } from '@ottla/io-sim'
import {
  type AnyMessageType,
  apiInfo,
  decodeMessage,
  type MessageType,
  messageTypeByName,
  Writer,
  writeRequestFrame,
} from '@ottla/protocol'
import { messageVectors } from '../../packages/core/protocol/src/vectors.test-support.ts'
import { type Input, sizeUpTo, TOPICS } from './input.ts'
import { sendBytes } from './sockets.ts'

const MAX_REQUEST_BYTES = 4_000_000
const MAX_ELEMENTS = 300_000
/** With these an administrator stops clients on purpose. The node of the campaign treats everybody as one. */
const ADMINISTRATION = ['AlterClientQuotas', 'DeleteTopics', 'RemoveRaftVoter', 'UnregisterBroker', 'UpdateFeatures']

const VECTORS = messageVectors().filter(({ type, safe }) => {
  if (!safe || !type.endsWith('Request')) return false
  const api = apiInfo(messageTypeByName(type)!.key)!
  return api.broker !== null && !ADMINISTRATION.includes(api.name)
})

type Struct = Record<string, unknown>

export function frameOf<T>(type: MessageType<T>, request: T, apiVersion: number): Buffer {
  const writer = new Writer()
  writeRequestFrame(writer, type, request, { apiVersion, correlationId: 1, clientId: 'hostile' })
  return Buffer.concat(writer.chunks())
}

export function wideRequest(random: SimRandom): Input {
  for (;;) {
    const { type: name, version, bytes } = random.pick(VECTORS)
    const type: AnyMessageType = messageTypeByName(name)!
    const request = decodeMessage(type, bytes, version) as Struct
    if (random.chance(0.5)) nameRealTopics(request, random.pick(Object.keys(TOPICS)))
    const fields = growableFields(request)
    if (fields.length === 0) continue
    const [struct, field] = random.pick(fields)
    const growth = grow(struct, field, random, Math.min(MAX_ELEMENTS, MAX_REQUEST_BYTES / bytes.length))
    const frame = frameOf(type, request, version)
    if (frame.length > MAX_REQUEST_BYTES) continue
    const description = `${name} v${version} of ${frame.length} bytes, with ${growth} in ${field}`
    return { way: 'Kafka requests', description, send: ({ kafka }) => sendBytes(kafka, frame) }
  }
}

function isStruct(value: unknown): value is Struct {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !Buffer.isBuffer(value)
}

function structsIn(value: unknown): Struct[] {
  if (Array.isArray(value)) return value.flatMap(structsIn)
  return isStruct(value) ? [value, ...Object.values(value).flatMap(structsIn)] : []
}

/** Requests for topics that exist get past the first checks. Fields that the version lacks are empty, and stay so. */
function nameRealTopics(request: Struct, topic: string): void {
  for (const struct of structsIn(request)) {
    for (const field of ['name', 'topic', 'topicName']) if (struct[field]) struct[field] = topic
    for (const field of ['index', 'partition', 'partitionIndex']) if (struct[field]) struct[field] = 0
  }
}

function growableFields(request: Struct): [Struct, string][] {
  return structsIn(request).flatMap((struct) =>
    Object.entries(struct).flatMap(([field, value]): [Struct, string][] => {
      if (field === 'unknownTags' || field.endsWith('Id')) return []
      return (Array.isArray(value) || typeof value === 'string') && value.length > 0 ? [[struct, field]] : []
    }),
  )
}

/** Returns a description. */
function grow(struct: Struct, field: string, random: SimRandom, maxElements: number): string {
  const value = struct[field]
  if (!Array.isArray(value)) {
    const length = sizeUpTo(random, 32_767)
    struct[field] = random.pick(['a', '\u0001', '.*']).repeat(length).slice(0, length)
    return `${length} characters`
  }
  const [count, isDistinct] = [sizeUpTo(random, maxElements), random.chance(0.5)]
  const element: unknown = random.pick(value)
  struct[field] = Array.from({ length: count }, (_, at) => (isDistinct ? variantOf(element, at) : element))
  return `${count} ${isDistinct ? 'different' : 'equal'} elements`
}

/** Changes the first field, which is the key of an element in nearly all messages. */
function variantOf(element: unknown, at: number): unknown {
  if (typeof element === 'number') return at % 128
  if (typeof element === 'string') return element.length === 22 ? element : `v${at}`
  if (!isStruct(element)) return element
  const [field, value] = Object.entries(element)[0]!
  if (!value) return element
  return {
    ...element,
    [field]: typeof value === 'number' && /index|partition/i.test(field) ? at : variantOf(value, at),
  }
}
