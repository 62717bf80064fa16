/**
 * How the metadata log describes mirrors: as default configs of all brokers, with JSON values. Apache Kafka accepts and
 * keeps broker configs that it does not know. For it, a mirror topic is an ordinary topic.
 */

export const MIRROR_CONFIG_PREFIX = 'ottla.mirror.'
/** Followed by the name of a mirror. The value is a `MirrorLink`. */
export const MIRROR_LINK_PREFIX = 'ottla.mirror.link.'
/** Followed by the name of a topic. The value is a `MirrorTopicState`. */
export const MIRROR_TOPIC_PREFIX = 'ottla.mirror.topic.'
/** New producer ids are at least this number, so that they differ from those in mirrored batches. */
export const PRODUCER_ID_FLOOR_CONFIG = 'ottla.mirror.producer.id.floor'
/** The largest floor. It leaves room for 2^52 ids. */
export const MAX_PRODUCER_ID_FLOOR: number = 2 ** 52

/**
 * - `promoting`: keeps mirroring, and becomes `stopping` once caught up.
 * - `stopping`: makes the topics writable. This state is final.
 */
export type DesiredMirrorState = 'mirroring' | 'paused' | 'promoting' | 'stopping'

/** A mirror's settings and desired state. */
export interface MirrorLink {
  /** A random id that distinguishes this mirror from an earlier one with the same name. */
  readonly id: string
  /** The id of the stopped mirror that this one replaced in a failback. This mirror manages its copied ACLs. */
  readonly previousId?: string
  /** This cluster was the source before, so it follows the revocations of grants that it did not copy. */
  readonly isFailback?: boolean
  readonly order: DesiredMirrorState
  /** The bootstrap servers of the source, separated by commas. */
  readonly from: string
  /** A file on each broker, with the properties of a client for the source. */
  readonly configFile?: string
  /** Patterns (RE2) for whole names. */
  readonly topics: string
  readonly exclude?: string
  readonly groups?: string
  readonly schemas: boolean
  readonly acls: boolean
  /** The cluster-wide rate limit. */
  readonly bytesPerSecond?: number
  /** Set with `promoting` if partitions may have gaps. */
  readonly acceptsGaps?: boolean
  /** Set with `stopping` if a promotion has copied everything. */
  readonly isPromoted?: boolean
}

/** Makes a topic a mirror topic. It is written before the topic is created. Lists have an entry for each partition. */
export interface MirrorTopicState {
  /** The name and id of the mirror, and the address of its source. */
  readonly mirror: string
  readonly linkId: string
  readonly from: string
  readonly sourceClusterId: string
  /** The zero uuid if the source is older than Kafka 2.8. */
  readonly sourceTopicId: string
  /** After a failback, the former source is truncated to these offsets before mirroring starts. */
  readonly truncateTo?: readonly number[]
  /** Set once the mirror has stopped. Records below these offsets came from the source. */
  readonly stoppedAt?: readonly number[]
  /** The transactions that were open at the stop, counted in each partition. */
  readonly abortedTransactions?: number
  /** The stop is complete: the topic with this id accepts writes. */
  readonly writableTopicId?: string
  /** The source is a backup, and a client sends its batches (`RESTORE_TAG`). `linkId` names what is restored. */
  readonly isRestore?: boolean
}

/**
 * A Produce tagged field for appending backup batches at their original offsets. Its data is the offset that the log
 * must have reached (int64), followed by the `linkId` of the topic's `MirrorTopicState`.
 */
export const RESTORE_TAG = 20_308

type Check = (value: unknown) => boolean

const isString: Check = (value) => typeof value === 'string'
const isBoolean: Check = (value) => typeof value === 'boolean'
const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0
const isOffsets: Check = (value) => Array.isArray(value) && value.every(isCount)
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value)

const LINK_FIELDS: Readonly<Record<keyof MirrorLink, Check>> = {
  id: isString,
  previousId: optional(isString),
  order: (value) => ['mirroring', 'paused', 'promoting', 'stopping'].includes(value as string),
  from: isString,
  configFile: optional(isString),
  topics: isString,
  exclude: optional(isString),
  groups: optional(isString),
  schemas: isBoolean,
  acls: isBoolean,
  bytesPerSecond: optional((value) => isCount(value) && value !== 0),
  isFailback: optional(isBoolean),
  acceptsGaps: optional(isBoolean),
  isPromoted: optional(isBoolean),
}

const TOPIC_STATE_FIELDS: Readonly<Record<keyof MirrorTopicState, Check>> = {
  mirror: isString,
  linkId: isString,
  from: isString,
  sourceClusterId: isString,
  sourceTopicId: isString,
  truncateTo: optional(isOffsets),
  stoppedAt: optional(isOffsets),
  abortedTransactions: optional(isCount),
  writableTopicId: optional(isString),
  isRestore: optional(isBoolean),
}

/** Returns null if the value is not valid, or has a field that this version does not know. */
export function parseMirrorLink(value: string): MirrorLink | null {
  return parse<MirrorLink>(value, LINK_FIELDS)
}

/** Returns null if the value is not valid, or has a field that this version does not know. */
export function parseMirrorTopicState(value: string): MirrorTopicState | null {
  return parse<MirrorTopicState>(value, TOPIC_STATE_FIELDS)
}

/** Returns 0 if there is no valid floor. */
export function parseProducerIdFloor(value: string | undefined): number {
  const floor = Number(value)
  return isCount(floor) && floor <= MAX_PRODUCER_ID_FLOOR ? floor : 0
}

/** True if this is a valid value for a config that begins with `MIRROR_CONFIG_PREFIX`. */
export function isMirrorConfig(key: string, value: string): boolean {
  if (key.startsWith(MIRROR_LINK_PREFIX)) return parseMirrorLink(value) !== null
  if (key.startsWith(MIRROR_TOPIC_PREFIX)) return parseMirrorTopicState(value) !== null
  return key === PRODUCER_ID_FLOOR_CONFIG && parseProducerIdFloor(value) > 0
}

/** A cluster's mirrors by name, and the state of each mirror topic. */
export interface MirrorConfigs {
  readonly links: ReadonlyMap<string, MirrorLink>
  readonly topicStates: ReadonlyMap<string, MirrorTopicState>
}

/** Extracts the valid links and topic states from the default broker configs. */
export function mirrorConfigsOf(configs: Iterable<readonly [string, string]>): MirrorConfigs {
  const links = new Map<string, MirrorLink>()
  const topicStates = new Map<string, MirrorTopicState>()
  for (const [key, value] of configs) {
    const link = key.startsWith(MIRROR_LINK_PREFIX) ? parseMirrorLink(value) : null
    const topicState = key.startsWith(MIRROR_TOPIC_PREFIX) ? parseMirrorTopicState(value) : null
    if (link !== null) links.set(key.slice(MIRROR_LINK_PREFIX.length), link)
    if (topicState !== null) topicStates.set(key.slice(MIRROR_TOPIC_PREFIX.length), topicState)
  }
  return { links, topicStates }
}

function parse<T>(text: string, checks: Readonly<Record<string, Check>>): T | null {
  let value: Record<string, unknown> | null
  try {
    value = JSON.parse(text) as typeof value
  } catch {
    return null
  }
  if (typeof value !== 'object' || value === null) return null
  const fields = value
  const isKnown = Object.keys(fields).every((name) => Object.hasOwn(checks, name))
  return isKnown && Object.entries(checks).every(([name, check]) => check(fields[name])) ? (fields as T) : null
}
