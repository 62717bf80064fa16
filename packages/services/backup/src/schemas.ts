/** Checks the JSON of a backup. A field that this version does not know is an error. */
import * as v from 'valibot'
import type { KeyringHeader, Run, SavedKey } from './format.ts'

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
const topicName = v.pipe(v.string(), v.regex(/^[\w.-]{1,249}$/))
/** An int64 in decimal. */
const producerId = v.pipe(v.string(), v.regex(/^-?\d{1,19}$/))

const open = v.strictObject({ producerId, epoch: v.number(), first: count })
const marker = v.strictObject({ producerId, epoch: v.number(), isCommit: v.boolean(), atMs: v.number() })

const chunk = v.strictObject({
  key: v.pipe(v.string(), v.regex(/^records(\/(?!\.\.?(\/|$))[\w.-]+)+$/)),
  size: count,
  crc32c: count,
  from: count,
  to: count,
  firstMs: v.number(),
  maxMs: v.number(),
  hasHoles: v.boolean(),
  hasTransactions: v.boolean(),
  open: v.array(open),
  markers: v.array(marker),
})

const partition = v.strictObject({
  base: v.picklist(['continued', 'recopied', 'new']),
  start: count,
  cut: count,
  end: count,
  lastBatch: v.nullable(v.string()),
  open: v.array(open),
  chunks: v.array(chunk),
  unavailable: v.optional(v.string()),
})

const topicFields = { name: topicName, id: v.string(), replicas: count, configs: v.record(v.string(), v.string()) }
const topic = v.strictObject({ ...topicFields, partitions: v.array(partition) })

const group = v.strictObject({
  groupId: v.string(),
  isShared: v.boolean(),
  offsets: v.array(v.strictObject({ topic: v.string(), partition: count, offset: count, metadata: v.string() })),
})

const acl = v.strictObject({
  resource: v.string(),
  name: v.string(),
  pattern: v.string(),
  principal: v.string(),
  host: v.string(),
  operation: v.string(),
  permission: v.string(),
})

const settings = v.strictObject({
  quotas: v.array(
    v.strictObject({ entity: v.record(v.string(), v.nullable(v.string())), values: v.record(v.string(), v.number()) }),
  ),
  groupConfigs: v.array(v.strictObject({ groupId: v.string(), configs: v.record(v.string(), v.string()) })),
  users: v.array(v.string()),
  uncopied: v.array(v.string()),
})

export const runSchema: v.GenericSchema<unknown, Run> = v.strictObject({
  number: count,
  attempt: v.string(),
  previous: v.nullable(v.string()),
  clusterId: v.string(),
  atMs: count,
  keys: count,
  topics: v.array(topic),
  groups: v.array(group),
  acls: v.array(acl),
  settings: v.optional(settings),
  warnings: v.array(v.string()),
  problems: v.array(v.string()),
})

export const headSchema: v.GenericSchema<unknown, { run: number }> = v.strictObject({ run: count })

export const keysSchema: v.GenericSchema<unknown, KeyringHeader> = v.strictObject({
  clusterId: v.string(),
  topics: v.array(v.strictObject(topicFields)),
  hiddenTopics: v.array(topicName),
  erased: v.array(v.string()),
})

/** A restore allocates every partition up to the highest one. */
const MAX_KEY_PARTITION = 1_000_000

export const savedKeySchema: v.GenericSchema<unknown, SavedKey> = v.strictObject({
  topic: topicName,
  topicId: v.string(),
  partition: v.pipe(count, v.maxValue(MAX_KEY_PARTITION)),
  offset: count,
  key: v.string(),
  value: v.string(),
  state: v.picklist(['current', 'deleted', 'lost']),
  spans: v.pipe(v.array(v.strictObject({ first: count, last: count })), v.nonEmpty()),
})
