// Random valid requests from a seed. Their values come from small lists, so that many requests refer to existing
// things.
import { apiInfo, messageSchema } from '@ottla/protocol'
import { batch } from '../../../harness/bytes.ts'
import type { Plain } from '../message.ts'
import type { Names } from '../normalise.ts'
import { apiKey, type Body, type Conversation, type Talk, TIME } from '../talk.ts'
import { transactionsReady } from './transactions.ts'

type Schema = NonNullable<ReturnType<typeof messageSchema>>
type Field = Schema['root']['fields'][number]

/** APIs whose response does not depend on the time of the request. */
const APIS: readonly string[] = [
  'Metadata',
  'Fetch',
  'ListOffsets',
  'OffsetForLeaderEpoch',
  'Produce',
  'FindCoordinator',
  'OffsetCommit',
  'OffsetFetch',
  'OffsetDelete',
  'Heartbeat',
  'SyncGroup',
  'LeaveGroup',
  'DescribeGroups',
  'ListGroups',
  'DescribeConfigs',
  'CreateTopics',
  'CreatePartitions',
  'IncrementalAlterConfigs',
  'DeleteTopics',
  'DescribeTopicPartitions',
  'DescribeCluster',
]

/** Since this version of Metadata the client decides whether unknown topics are created. */
const AUTO_CREATION_ASKED = 4

const NOBODY = 'abcdefghijklmnopqrstuQ'
const TOPICS = ['rn-a', 'rn-a', 'rn-b', 'rn-b', 'rn-nowhere', '', 'a b', '.']
const GROUPS = ['rn-g', 'rn-g', 'rn-h', '']
const NUMBERS = [-1, -1, 0, 0, 0, 1, 1, 2, 3, 5, 9, 100, -2, 2_147_483_647]
const TEXTS = ['', 'x', 'consumer', 'range', 'nobody', 'Stable', 'classic', 'retention.ms', 'cleanup.policy', 'no.such']
const CONFIGS = ['retention.ms', 'cleanup.policy', 'segment.bytes', 'min.insync.replicas', 'no.such']
const CONFIG_VALUES = ['1000', 'compact', 'delete', '', 'x', '-1', '0', '100000000']

const RECORDS = batch(['r'], { timestamp: TIME }).toString('base64')

/** The request as a label. Ids are replaced by names, because they differ between servers. */
function shown(body: Body, names: Names): string {
  let text = JSON.stringify(body).replaceAll(RECORDS, '<one record>')
  for (const [id, name] of names.known) text = text.replaceAll(id, name)
  return text
}

/** Random numbers. The same seed gives the same numbers on every machine. */
class Prng {
  #state: number

  constructor(seed: number) {
    this.#state = seed >>> 0
  }

  /** A number from 0 to `limit` - 1. */
  below(limit: number): number {
    this.#state = (this.#state + 0x6d2b79f5) >>> 0
    let mixed = this.#state
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) % limit
  }

  of<T>(items: readonly T[]): T {
    return items[this.below(items.length)] as T
  }
}

/** Fields with a fixed value, because they would make a response slow or change something permanently. */
const FIXED: Readonly<Record<string, Plain>> = {
  maxWaitMs: 0,
  timeoutMs: 5_000,
  acks: -1,
  allowAutoTopicCreation: false,
  validateOnly: true,
  sessionId: 0,
  sessionEpoch: -1,
  transactionalId: null,
  replicaId: -1,
  clusterId: null,
  groupInstanceId: null,
  forgottenTopicsData: [],
  endpointType: 1,
}

class Maker {
  readonly #prng: Prng
  readonly #version: number
  readonly #ids: readonly string[]

  constructor(prng: Prng, version: number, ids: readonly string[]) {
    this.#prng = prng
    this.#version = version
    this.#ids = ids
  }

  struct(fields: readonly Field[]): Body {
    const made: Body = {}
    for (const field of fields) {
      const { first, last } = field.versions
      if (this.#version < first || this.#version > last || field.tag !== null) continue
      made[field.jsonName] = this.#field(field)
    }
    return made
  }

  #field(field: Field): Plain {
    const fixed = FIXED[field.jsonName]
    if (fixed !== undefined) return fixed
    // Apache Kafka never answers a Produce with null records.
    if (field.type.kind === 'primitive' && field.type.name === 'records') return RECORDS
    const nullable = this.#version >= field.nullable.first && this.#version <= field.nullable.last
    if (nullable && this.#prng.below(6) === 0) return null
    const type = field.type
    if (type.kind === 'struct') return this.struct(type.struct.fields)
    if (type.kind === 'array') {
      const element = type.element
      const one = (): Plain =>
        element.kind === 'struct' ? this.struct(element.struct.fields) : this.#primitive(field, element.name)
      return Array.from({ length: this.#prng.of([0, 1, 1, 1, 2, 3]) }, one)
    }
    return this.#primitive(field, type.name)
  }

  #primitive(field: Field, kind: string): Plain {
    const prng = this.#prng
    if (kind === 'bool') return prng.below(2) === 0
    if (kind === 'uuid') return prng.of([...this.#ids, NOBODY, 'AAAAAAAAAAAAAAAAAAAAAA'])
    if (kind === 'bytes') return 'AAE='
    if (kind === 'float64') return prng.of([0, 0.5, 1])
    if (kind === 'string') return this.#text(field)
    const number = prng.of(NUMBERS)
    if (kind === 'int8') return number > 127 ? 3 : number
    if (kind === 'int16') return number > 32_767 ? 4 : number
    return kind.startsWith('uint') && number < 0 ? 0 : number
  }

  #text(field: Field): string {
    const prng = this.#prng
    if (field.entity === 'topicName' || field.jsonName === 'resourceName') return prng.of(TOPICS)
    if (field.entity === 'groupId' || field.jsonName === 'groupId' || field.jsonName === 'key') return prng.of(GROUPS)
    if (field.jsonName === 'value') return prng.of(CONFIG_VALUES)
    if (field.jsonName === 'name') return prng.of([...TOPICS, ...CONFIGS])
    return prng.of(TEXTS)
  }
}

async function prepare(talk: Talk): Promise<string[]> {
  const ids = [await talk.topic('rn-a', 2), await talk.topic('rn-b', 1, { 'cleanup.policy': 'compact' })]
  for (let i = 0; i < 4; i++) await talk.append('rn-a', [`a${i}`, `b${i}`])
  const commit = { partitionIndex: 0, committedOffset: 3, committedMetadata: '' }
  for (let turn = 0; turn < 400; turn++) {
    const done = await talk.quietly('OffsetCommit', 7, {
      groupId: 'rn-g',
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [{ name: 'rn-a', partitions: [commit] }],
    })
    if (JSON.stringify(done).includes('"errorCode":0')) return ids
    await talk.quietly('FindCoordinator', 2, { key: 'rn-g', keyType: 0 })
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
  throw new Error('no commit')
}

/** `count` random requests. DeleteTopics only gets topics that do not exist. */
export function random(seed: number, count: number): Conversation {
  return {
    name: 'random',
    talk: async (talk) => {
      const ids = await prepare(talk)
      await transactionsReady(talk)
      const prng = new Prng(seed)
      for (let i = 0; i < count; i++) {
        const api = prng.of(APIS)
        const versions = talk.versions(api, api === 'Produce' ? 3 : 0)
        const version = prng.of(versions)
        const schema = messageSchema(apiInfo(apiKey(api))?.request?.name ?? '')
        if (schema === null) throw new Error(`no schema of ${api}`)
        const body = new Maker(prng, version, ids).struct(schema.root.fields)
        const asked = tamed(api, version, body)
        await talk.ask(api, version, `random ${seed}/${i} ${shown(asked, talk.names)}`, asked)
      }
    },
  }
}

/** Prevents requests that would delete things which later requests need, and requests that only brokers may send. */
function tamed(api: string, version: number, body: Body): Body {
  if (api === 'DeleteTopics') {
    return version >= 6
      ? { ...body, topics: [{ name: 'rn-nowhere', topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }] }
      : { ...body, topicNames: ['rn-nowhere', ''] }
  }
  // Older versions create every topic that they contain.
  if (api === 'Metadata' && version < AUTO_CREATION_ASKED && body['topics'] !== null) {
    const topics = body['topics'] as Body[]
    return { ...body, topics: topics.filter(({ name }) => name !== 'rn-nowhere') }
  }
  if (api === 'DescribeConfigs' || api === 'IncrementalAlterConfigs') {
    const resources = body['resources'] as Body[]
    return { ...body, resources: resources.map((one) => ({ ...one, resourceType: 2 })) }
  }
  return body
}
