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

export const REQUEST_TYPES: readonly string[] = [...new Set(VECTORS.map(({ type }) => type))]

/** Just below the broker's limits. A name that accompanies each element multiplies the work. */
const EXTREMES = [
  { count: 19_900, isDistinct: true, nameLength: 0 },
  { count: 49_900, isDistinct: true, nameLength: 0 },
  { count: 49_900, isDistinct: false, nameLength: 0 },
  { count: 199_900, isDistinct: true, nameLength: 0 },
  { count: 49_900, isDistinct: true, nameLength: 32_000 },
  { count: 1900, isDistinct: true, nameLength: 32_000 },
]

/** The extremes of each array in a request. Old versions use topic names where new ones use ids. */
export function* widestRequests(
  name: string,
  isOldestVersion: boolean,
): Generator<{ description: string; frame: Buffer }> {
  const type: AnyMessageType = messageTypeByName(name)!
  const vectors = VECTORS.filter((vector) => vector.type === name && vector.version <= apiInfo(type.key)!.broker!.max)
  const version = (isOldestVersion ? Math.min : Math.max)(...vectors.map((vector) => vector.version))
  // No single sample has an element in every array, and some arrays are filled only in other versions.
  vectors.sort(
    (a, b) => Math.abs(a.version - version) - Math.abs(b.version - version) || b.bytes.length - a.bytes.length,
  )
  const covered = new Set<string>()
  for (const vector of vectors) yield* extremesOf(type, vector, covered)
}

function arraysIn(request: Struct): [Struct, string][] {
  return growableFields(request).filter(([struct, field]) => Array.isArray(struct[field]))
}

/** Skips the arrays in `covered`, and adds the others to it. */
function* extremesOf(
  type: AnyMessageType,
  { type: name, version, bytes }: (typeof VECTORS)[number],
  covered: Set<string>,
): Generator<{ description: string; frame: Buffer }> {
  const smallest = (): Struct => {
    const request = decodeMessage(type, bytes, version) as Struct
    for (const [struct, field] of arraysIn(request)) {
      struct[field] = (struct[field] as unknown[])
        .toSorted((a, b) => structsIn(b).length - structsIn(a).length)
        .slice(0, 1)
    }
    for (const struct of structsIn(request)) shorten(struct)
    nameRealTopics(request, 'plain')
    return request
  }
  for (const [index, [parent, array]] of arraysIn(smallest()).entries()) {
    const key = `${Object.keys(parent).join()}:${array}`
    if (covered.has(key)) continue
    covered.add(key)
    for (const { count: elements, isDistinct, nameLength } of EXTREMES) {
      const request = smallest()
      const [struct, field] = arraysIn(request)[index]!
      const [element] = struct[field] as unknown[]
      struct[field] = []
      if (nameLength > 0 && !lengthenNames(request, nameLength)) continue
      const count = Math.floor(elements / (1 + (isStruct(element) ? arraysIn(element).length : 0)))
      const variant = (at: number): unknown =>
        typeof element === 'number' && /(?<!re)partition|replica|broker|id/i.test(field) ? at : variantOf(element, at)
      struct[field] = Array.from({ length: count }, (_, at) => (isDistinct ? variant(at) : element))
      const shape = `${count} ${isDistinct ? 'different' : 'equal'} ${field}${nameLength > 0 ? ' and long names' : ''}`
      yield { description: `${name} v${version} with ${shape}`, frame: frameOf(type, request, version) }
    }
  }
}

/** Short values let more elements fit, and plausible ones pass the first checks. UUIDs have 22 characters. */
function shorten(struct: Struct): void {
  for (const [field, value] of Object.entries(struct)) {
    if (field === 'unknownTags') {
      struct[field] = null
    } else if (typeof value === 'string' && value !== '' && value.length !== 22) {
      struct[field] = 'a'
    } else if (Buffer.isBuffer(value)) {
      struct[field] = value.subarray(0, 1)
    } else if (
      /^(keyType|memberEpoch|shareSessionEpoch|isolationLevel|maxWaitMs|sessionId|sessionEpoch)$/.test(field)
    ) {
      struct[field] = 0
    } else if (/^(acks|replicaId|generationIdOrMemberEpoch)$/.test(field)) {
      struct[field] = -1
    } else if (field === 'resourceType') {
      struct[field] = 2
    }
  }
}

function lengthenNames(request: Struct, length: number): boolean {
  const names = structsIn(request).flatMap((struct) =>
    ['groupId', 'transactionalId', 'name', 'topic', 'topicName', 'resourceName'].flatMap((field) =>
      struct[field] ? { struct, field } : [],
    ),
  )
  for (const { struct, field } of names) struct[field] = 'a'.repeat(length)
  return names.length > 0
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
    for (const field of ['name', 'topic', 'topicName']) {
      if (struct[field]) struct[field] = topic
    }
    for (const field of ['index', 'partition', 'partitionIndex']) {
      if (struct[field]) struct[field] = 0
    }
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
  // The topics of Metadata begin with an id, but clients request them by name.
  if (element['name']) return { ...element, name: variantOf(element['name'], at) }
  const [field, value] = Object.entries(element)[0]!
  if (!value) return element
  return {
    ...element,
    [field]: typeof value === 'number' && /index|partition/i.test(field) ? at : variantOf(value, at),
  }
}
