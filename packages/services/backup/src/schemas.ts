/** Checks the JSON of a backup. A field that this version does not know is an error. */
import * as v from 'valibot'
import type { KeyringHeader, Run, SavedKey } from './format.ts'

const countSchema = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
const topicNameSchema = v.pipe(v.string(), v.regex(/^[\w.-]{1,249}$/))
/** An int64 in decimal. */
const producerIdSchema = v.pipe(v.string(), v.regex(/^-?\d{1,19}$/))

const openTransactionSchema = v.strictObject({ producerId: producerIdSchema, epoch: v.number(), first: countSchema })
const markerSchema = v.strictObject({
  producerId: producerIdSchema,
  epoch: v.number(),
  isCommit: v.boolean(),
  atMs: v.number(),
})

const chunkSchema = v.strictObject({
  key: v.pipe(v.string(), v.regex(/^records(\/(?!\.\.?(\/|$))[\w.-]+)+$/)),
  size: countSchema,
  crc32c: countSchema,
  from: countSchema,
  to: countSchema,
  firstMs: v.number(),
  maxMs: v.number(),
  hasHoles: v.boolean(),
  hasTransactions: v.boolean(),
  open: v.array(openTransactionSchema),
  markers: v.array(markerSchema),
})

const partitionSchema = v.strictObject({
  base: v.picklist(['continued', 'recopied', 'new']),
  start: countSchema,
  cut: countSchema,
  end: countSchema,
  lastBatch: v.nullable(v.string()),
  open: v.array(openTransactionSchema),
  chunks: v.array(chunkSchema),
  unavailable: v.optional(v.string()),
  mayLackTombstones: v.optional(v.boolean()),
})

const topicFields = {
  name: topicNameSchema,
  id: v.string(),
  replicas: countSchema,
  configs: v.record(v.string(), v.string()),
}
const topicSchema = v.strictObject({ ...topicFields, partitions: v.array(partitionSchema) })

const groupSchema = v.strictObject({
  groupId: v.string(),
  isShared: v.boolean(),
  offsets: v.array(
    v.strictObject({ topic: v.string(), partition: countSchema, offset: countSchema, metadata: v.string() }),
  ),
})

const aclSchema = v.strictObject({
  resource: v.string(),
  name: v.string(),
  pattern: v.string(),
  principal: v.string(),
  host: v.string(),
  operation: v.string(),
  permission: v.string(),
})

const settingsSchema = v.strictObject({
  quotas: v.array(
    v.strictObject({ entity: v.record(v.string(), v.nullable(v.string())), values: v.record(v.string(), v.number()) }),
  ),
  groupConfigs: v.array(v.strictObject({ groupId: v.string(), configs: v.record(v.string(), v.string()) })),
  users: v.array(v.string()),
  uncopied: v.array(v.string()),
})

export const runSchema: v.GenericSchema<unknown, Run> = v.strictObject({
  number: countSchema,
  attempt: v.string(),
  previous: v.nullable(v.string()),
  clusterId: v.string(),
  atMs: countSchema,
  keys: countSchema,
  topics: v.array(topicSchema),
  groups: v.array(groupSchema),
  acls: v.array(aclSchema),
  settings: v.optional(settingsSchema),
  warnings: v.array(v.string()),
  problems: v.array(v.string()),
})

export const headSchema: v.GenericSchema<unknown, { run: number }> = v.strictObject({ run: countSchema })

export const keysSchema: v.GenericSchema<unknown, KeyringHeader> = v.strictObject({
  clusterId: v.string(),
  topics: v.array(v.strictObject(topicFields)),
  hiddenTopics: v.array(topicNameSchema),
  erased: v.array(v.string()),
})

/** A restore allocates every partition up to the highest one. */
const MAX_KEY_PARTITION = 1_000_000

export const savedKeySchema: v.GenericSchema<unknown, SavedKey> = v.strictObject({
  topic: topicNameSchema,
  topicId: v.string(),
  partition: v.pipe(countSchema, v.maxValue(MAX_KEY_PARTITION)),
  offset: countSchema,
  key: v.string(),
  value: v.string(),
  state: v.picklist(['current', 'deleted', 'lost']),
  spans: v.pipe(v.array(v.strictObject({ first: countSchema, last: countSchema })), v.nonEmpty()),
})
