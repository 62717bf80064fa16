/**
 * The keyring holds every encryption key that a run has seen and nobody has erased.
 *
 * Invariant: only `withoutKeys` removes a key. Nothing read from a cluster can, because a tombstone may be forged and a
 * topic may be deleted, truncated or recreated by mistake.
 */
import type { Cryptography } from '@ottla/base'
import type { BatchRecord } from '@ottla/protocol'
import type { Keyring, KeyTopicRecord, SavedKey, TopicSettings } from '../format.ts'
import { partitionName } from '../work.ts'

export interface KeyPartition {
  readonly start: number
  readonly end: number
  /** The latest record of each record key. A null value is a tombstone. */
  readonly records: readonly { readonly offset: number; readonly key: string; readonly value: string | null }[]
}

export interface KeyTopic extends TopicSettings {
  readonly partitions: readonly KeyPartition[]
}

export function toKeyRecords(
  records: readonly Pick<BatchRecord, 'offset' | 'key' | 'value'>[],
): KeyPartition['records'] {
  return records.flatMap(({ offset, key, value }) =>
    key === null ? [] : { offset, key: key.toString('latin1'), value: value?.toString('latin1') ?? null },
  )
}

/** The properties of a record value that can change while the key stays the same. */
const MUTABLE_PROPERTIES: ReadonlySet<string> = new Set(['deleted', 'ts', 'offset', 'doc'])
/** Bounds the nesting of a forged record, which could otherwise overflow the stack of `JSON.stringify` in every run. */
const MAX_BRACKETS = 500

/** Parses the key or value of a record. Anything but a JSON object has no properties. */
export function parseProperties(latin1: string): Readonly<Record<string, unknown>> {
  if (latin1.split(/[[{]/, MAX_BRACKETS).length === MAX_BRACKETS) return {}
  try {
    const parsed: unknown = JSON.parse(Buffer.from(latin1, 'latin1').toString())
    return typeof parsed === 'object' ? { ...parsed } : {}
  } catch {
    return {}
  }
}

/** A registry holds one key per slot, whereas a keyring can hold several. */
const slotOf = (record: KeyTopicRecord): string => `${partitionName(record)} ${record.key}`

/** Two records are the same key if they have the same slot and material. Offsets are reused, so play no part. */
export function identityOf(record: KeyTopicRecord): string {
  const material = Object.entries(parseProperties(record.value)).filter(([name]) => !MUTABLE_PROPERTIES.has(name))
  return JSON.stringify([slotOf(record), material.length === 0 ? record.value : material])
}

/** Identifies a key without revealing its material. Backups store fingerprints, so the formula must not change. */
export function fingerprintOf(record: KeyTopicRecord, cryptography: Cryptography): string {
  return cryptography.hash('sha256', Buffer.from(identityOf(record))).toString('hex', 0, 16)
}

/** The records that are not tombstones, with their positions. */
export function liveRecords(topics: readonly KeyTopic[]): Omit<SavedKey, 'state' | 'spans'>[] {
  return topics.flatMap(({ name: topic, id: topicId, partitions }) =>
    partitions.flatMap(({ records }, partition) =>
      records.flatMap(({ offset, key, value }) =>
        value === null ? [] : { topic, topicId, partition, offset, key, value },
      ),
    ),
  )
}

export const settingsOf = ({ name, id, replicas, configs }: KeyTopic): TopicSettings => ({
  name,
  id,
  replicas,
  configs,
})

export function emptyKeyring(clusterId: string): Keyring {
  return { generation: 0, clusterId, topics: [], hiddenTopics: [], keys: [], erased: [] }
}

/** Returns the next generation, which adds the cluster's keys and marks those that the cluster no longer has. */
export function withClusterKeys(keyring: Keyring, topics: readonly KeyTopic[], cryptography: Cryptography): Keyring {
  const generation = keyring.generation + 1
  const erased = new Set(keyring.erased)
  const absent = new Map(keyring.keys.map((key) => [identityOf(key), key]))
  const current: SavedKey[] = []
  for (const record of liveRecords(topics)) {
    const identity = identityOf(record)
    const saved = absent.get(identity)
    if (saved === undefined && erased.has(fingerprintOf(record, cryptography))) continue
    absent.delete(identity)
    const spans = [...(saved?.spans ?? [])]
    const first = saved?.state === 'current' ? spans.pop()!.first : generation
    current.push({ ...record, state: 'current', spans: [...spans, { first, last: generation }] })
  }
  const settings = [...keyring.topics, ...topics.map(settingsOf)]
  return {
    ...keyring,
    generation,
    topics: [...new Map(settings.map((topic) => [topic.name, topic])).values()],
    keys: [...markAbsent([...absent.values()], topics), ...current],
  }
}

/** Classifies each absent key as deleted or lost. This affects only which keys a restore includes by default. */
function markAbsent(keys: readonly SavedKey[], topics: readonly KeyTopic[]): SavedKey[] {
  const logs = new Map(
    topics.flatMap(({ name: topic, id: topicId, partitions }) =>
      partitions.map(({ start, end, records }, partition) => {
        const offsets = new Set(records.map(({ offset }) => offset))
        const tombstones = new Set(records.filter(({ value }) => value === null).map(({ key }) => key))
        return [partitionName({ topic, partition }), { topicId, start, end, offsets, tombstones }] as const
      }),
    ),
  )
  const stateOf = (saved: SavedKey): SavedKey['state'] => {
    const log = logs.get(partitionName(saved))
    if (log?.tombstones.has(saved.key) === true) return 'deleted'
    if (saved.state !== 'current') return saved.state
    if (log?.topicId !== saved.topicId) return 'lost'
    // Compaction also removes tombstones, which leaves only a gap where the key was.
    const isGap = saved.offset >= log.start && saved.offset < log.end && !log.offsets.has(saved.offset)
    return isGap ? 'deleted' : 'lost'
  }
  // A tombstone covers the lost keys of its slot too, even if compaction has removed it before this run.
  const emptiedSlots = new Set(
    keys.filter((saved) => saved.state === 'current' && stateOf(saved) === 'deleted').map(slotOf),
  )
  for (const record of liveRecords(topics)) emptiedSlots.delete(slotOf(record))
  return keys.map((saved) => ({ ...saved, state: emptiedSlots.has(slotOf(saved)) ? 'deleted' : stateOf(saved) }))
}

/** Returns the next generation without the matching keys. Their fingerprints stop later runs from copying them. */
export function withoutKeys(
  keyring: Keyring,
  matches: (key: SavedKey) => boolean,
  cryptography: Cryptography,
): Keyring {
  // A KEK record only points into a KMS. Registering it again gives an identical record, which new DEKs depend on.
  const banned = keyring.keys.filter((saved) => matches(saved) && parseProperties(saved.key)['type'] !== 'KEK')
  return {
    ...keyring,
    generation: keyring.generation + 1,
    keys: keyring.keys.filter((saved) => !matches(saved)),
    erased: [...keyring.erased, ...banned.map((saved) => fingerprintOf(saved, cryptography))],
  }
}

export function wasCurrentAt({ spans }: SavedKey, generation: number): boolean {
  return spans.some(({ first, last }) => first <= generation && generation <= last)
}

/**
 * Picks one key per slot: the one that the cluster had at `generation`, or else most recently before it, or else
 * soonest after it. A deleted key qualifies only with `undelete`, and only if the cluster had it at `generation`.
 */
export function selectKeys(keyring: Keyring, generation: number, undelete: boolean): SavedKey[] {
  const rankOf = ({ spans }: SavedKey): number =>
    spans.findLast(({ first }) => first <= generation)?.first ?? -spans[0]!.first
  const selected = new Map<string, SavedKey>()
  for (const key of keyring.keys) {
    if (key.state === 'deleted' && !(undelete && wasCurrentAt(key, generation))) continue
    const rival = selected.get(slotOf(key))
    if (rival === undefined || rankOf(key) > rankOf(rival)) selected.set(slotOf(key), key)
  }
  return [...selected.values()]
}

/** Describes how the keyring and the cluster differed at the last run. */
export function keyringWarnings({ keys, hiddenTopics }: Keyring): string[] {
  const warnings: string[] = []
  if (hiddenTopics.length > 0) {
    warnings.push(
      `the backup user is not authorized for ${hiddenTopics.join(', ')}. If the cluster has encrypted fields, their keys are missing from the backup. Grant READ and DESCRIBE_CONFIGS`,
    )
  }
  const lost = keys.filter(({ state }) => state === 'lost')
  if (lost.length > 0) {
    warnings.push(
      `the cluster has lost ${describeKeys(lost)}, and this backup may hold the only copy. See: ottla backup keys`,
    )
  }
  const deleted = keys.filter(({ state }) => state === 'deleted')
  if (deleted.length > 0) {
    warnings.push(
      `the backup still holds ${describeKeys(deleted)} that the cluster has deleted or overwritten. If that was intended, finish with ottla erase --backup or ottla backup erase-key. See: ottla backup keys`,
    )
  }
  return warnings
}

export function describeKeys(keys: readonly KeyTopicRecord[]): string {
  const topics = [...new Set(keys.map(({ topic }) => topic))]
  return `${keys.length} encryption ${keys.length === 1 ? 'key' : 'keys'} of ${topics.join(', ')}`
}
