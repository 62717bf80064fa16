import { isBase64 } from '@ottla/base'
import { type ProducerRecord, partial } from '@ottla/client'
import { jsonObject, validateInput } from '@ottla/http'
import { checkedWrite, inspectStoredRecords } from '@ottla/platform'
import * as v from 'valibot'
import { flagField, integerField, optionalInteger, optionalString, stringsField } from '../http/fields.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { KeyFormat, SampleValue, TopicSchema, WrittenRecords } from '../record-types.ts'
import { describeKeyFormat, fetchKeySchema, refuseConflicts } from '../records/keys.ts'
import { MASKED } from '../records/masked.ts'
import { countPlaceholders, expandPlaceholders } from '../records/placeholders.ts'
import {
  encodedValues,
  fetchSchemaType,
  generateSample,
  newestSchema,
  refuseTransformedCopy,
  type ValueRequest,
} from '../records/schema-writer.ts'
import { checkSchemaRight } from './schemas.ts'

const MAX_RECORDS = 10_000
/** Bounds memory: all copies are built before the cluster checks any permission. */
const MAX_BYTES = 32 * 1024 * 1024
/** The total number of headers and placeholders. Each blocks the event loop for about a microsecond. */
const MAX_HEADERS_AND_PLACEHOLDERS = 200_000

const WriteBody = jsonObject({
  key: optionalString,
  plainKey: flagField,
  value: optionalString,
  headers: v.nullish(v.array(jsonObject({ name: v.string(), value: optionalString })), []),
  partition: optionalInteger,
  copies: optionalInteger,
  base64: stringsField,
  fillIn: flagField,
  schemaId: optionalInteger,
  decodedWith: v.nullish(v.pipe(v.array(integerField), v.maxLength(2)), []),
  message: optionalString,
  example: optionalString,
  madeUp: flagField,
  eachLine: flagField,
  failed: v.nullish(jsonObject({ topic: v.string(), partition: integerField, offset: integerField }), null),
  allowDuplicate: flagField,
})
type Body = v.InferOutput<typeof WriteBody>

export const writeRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/api/topics/{topic}/records',
    permission: 'write',
    operationId: 'writeRecords',
    summary:
      'Writes a record with `key`, `value`, `headers` (a list of `name` and `value`) and `partition`, or several with `copies`. ' +
      '`base64` lists the fields that are in base64. With `fillIn`, {{seq}}, {{now}}, {{uuid}} and {{random}} are replaced. ' +
      "A key is encoded with the newest schema of the subject TOPIC-key, and placed by Java's partitioner. With `plainKey`, it is written as text. " +
      'With `schemaId`, the value is JSON, and is serialized with that registry schema. ' +
      'Its Protobuf message is `message`, or that of `example`, the start of a stored value in base64, or else the first of the schema. ' +
      '`decodedWith` lists the schema ids of a stored key or value whose JSON was edited. The write is rejected if one has a transform, such as encryption. ' +
      'With `madeUp` and `schemaId`, each copy gets a newly generated value. With `eachLine`, each line of `value` is a record. The topic must exist. ' +
      '`failed` contains the `topic`, `partition` and `offset` of a dead letter. It counts as redriven after the write. ' +
      'If it has already been redriven, or if that cannot be checked, the write fails with ALREADY_REDRIVEN, unless `allowDuplicate` is set',
    responseType: 'WrittenRecords',
    body: WriteBody,
    run: writeRecords,
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/schema',
    permission: 'read',
    operationId: 'getTopicSchema',
    summary: 'The newest schema of the subject TOPIC-value',
    responseType: 'TopicSchema',
    run: findValueSchema,
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/key-format',
    permission: 'read',
    summary: 'How a key that is entered as text would be written',
    responseType: 'KeyFormat',
    run: async (call): Promise<KeyFormat> => await describeKeyFormat(call, await requireExistingTopic(call)),
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/made-up-value',
    permission: 'read',
    summary:
      'Generates a sample value for the newest schema of the subject TOPIC-value. The parameter `message` selects a Protobuf message. Nothing is written',
    responseType: 'SampleValue',
    run: async (call): Promise<SampleValue> =>
      await generateSample(call, await topicForSchema(call), call.query.get('message') ?? undefined),
  },
]

/** Queries a broker, so it also rejects if the user may not describe the topic. */
async function requireExistingTopic({ kafka, path, signal }: Call): Promise<string> {
  const topic = path['topic']!
  const { failed } = await partial(kafka.admin().topics.describe(topic, { signal }))
  for (const error of failed.values()) {
    if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
    throw new ApiError(404, error.code, `Topic "${topic}" does not exist. Check the name, or create the topic first`)
  }
  return topic
}

async function topicForSchema(call: Call): Promise<string> {
  await checkSchemaRight(call, 'READ')
  return await requireExistingTopic(call)
}

/**
 * The topic's records can have a schema although the subject is missing, as with another naming strategy or a mirrored
 * topic. If they have none, a failed lookup does not matter, because a cluster
 * may have no registry at all.
 */
async function findValueSchema(call: Call): Promise<TopicSchema> {
  const topic = await topicForSchema(call)
  const schema = await newestSchema(call.registry, topic)
  if (schema.id !== null) return schema
  const stored = await inspectStoredRecords(call.kafka, topic).catch(() => null)
  const encoded = (problem: string): TopicSchema => ({ ...schema, problem, isUnknown: true, hasEncodedValues: true })
  if (stored === null || stored.valueCount === 0) return schema
  if (stored.valuesWithSchema > 0) return encoded(`its records have a schema, but ${schema.problem!}`)
  if (stored.hasBinaryValues) return encoded(`its values are binary, and ${schema.problem!}`)
  return { ...schema, isUnknown: false }
}

async function writeRecords(call: Call): Promise<WrittenRecords> {
  const { producer, clock, logger, signal } = call
  const body = validateInput(WriteBody, call.body)
  if ([body.key, body.value].some((text) => text?.includes(`"${MASKED}"`) === true || text === MASKED)) {
    throw invalid(`The record contains ${MASKED} in place of a value. Unmask the original before you copy it`)
  }
  const values = valuesOf(body, JSON.stringify(call.body).length)
  const topic = await requireExistingTopic(call)
  if (body.failed !== null && !body.allowDuplicate) await refuseDuplicate(call, body.failed)
  if (body.decodedWith.length > 0) await checkSchemaRight(call, 'READ')
  for (const schemaId of body.decodedWith) await refuseTransformedCopy(call, schemaId)
  const begin = clock.monotonic()
  const plain = values.map(({ text }, index) => recordOf(body, text, index + 1, clock.now()))
  const records = await encodeRecords(call, body, plain, values)
  const written = await producer.sendBatch(topic, records, { signal })
  const notStored = await markRedriven(call, body.failed)
  call.watcher.invalidate()
  const { partition, offset } = written[0]!
  logger.log('info', 'console: records written', { topic, records: records.length })
  const ms = clock.monotonic() - begin
  return { partition, offset: offset === null ? null : String(offset), records: records.length, ms, ...notStored }
}

/** During an incident, a colleague may redrive the topic while one of its records is being corrected. */
async function refuseDuplicate({ kafka, signal }: Call, failed: NonNullable<Body['failed']>): Promise<void> {
  const { topic, partition, offset } = failed
  const problem = await kafka
    .admin()
    .deadLetters.isRedriven(topic, failed, { signal })
    .then(
      (isRedriven) => (isRedriven ? 'has already been redriven or resent' : null),
      (error: Error) => `may already have been redriven (${error.message})`,
    )
  if (problem === null) return
  const message = `Record ${partition}:${offset} of ${topic} ${problem}. Allow a duplicate to send it anyway`
  throw new ApiError(409, 'ALREADY_REDRIVEN', message)
}

/** Does not reject, because the records are written already. */
async function markRedriven({ kafka }: Call, failed: Body['failed']): Promise<Pick<WrittenRecords, 'notStored'>> {
  try {
    if (failed !== null) await kafka.admin().deadLetters.markRedriven(failed.topic, failed)
    return {}
  } catch (error) {
    return { notStored: (error as Error).message }
  }
}

/** The value of each record. `size` is the size of the request. */
function valuesOf(body: Body, size: number): ValueRequest[] {
  const copies = body.copies ?? 1
  if (copies < 1 || copies > MAX_RECORDS) throw invalid(`\`copies\` must be from 1 to ${MAX_RECORDS}`)
  if (body.madeUp && (body.schemaId === null || body.value !== null)) {
    throw invalid('`madeUp` requires a `schemaId` and no `value`')
  }
  const text = body.value
  const values = body.eachLine ? linesOf(text ?? '') : [{ text, name: 'The value' }]
  // Each line gets its own copy of the key and the headers.
  const sizeOfCopy = size + (values.length - 1) * (size - JSON.stringify(text).length)
  const parts = countHeadersAndPlaceholders(body, values.length)
  if (parts > MAX_HEADERS_AND_PLACEHOLDERS) {
    throw invalid(`A single write can contain at most ${MAX_HEADERS_AND_PLACEHOLDERS} headers and placeholders`)
  }
  const maxCopies = Math.floor(
    Math.min(MAX_BYTES / sizeOfCopy, MAX_RECORDS / values.length, MAX_HEADERS_AND_PLACEHOLDERS / parts),
  )
  if (maxCopies === 0) throw invalid('the records exceed the size limit, because each repeats the key and headers')
  if (copies > maxCopies) {
    throw invalid(`${values.length > 1 ? 'these lines' : 'a record of this size'} can have at most ${maxCopies} copies`)
  }
  return Array.from({ length: copies }, () => values).flat()
}

function countHeadersAndPlaceholders(body: Body, lines: number): number {
  const count = body.fillIn ? countPlaceholders : () => 0
  let ofLine = count(body.key)
  for (const header of body.headers) ofLine += 1 + count(header.value)
  return lines * ofLine + count(body.value)
}

function linesOf(text: string): ValueRequest[] {
  const lines = text.replace(/\r?\n$/, '').split(/\r?\n/, MAX_RECORDS + 1)
  if (lines.length > MAX_RECORDS) {
    throw invalid(`The input has more than ${MAX_RECORDS} lines. Split it, or write it with "ottla produce"`)
  }
  const values = lines.flatMap((line, index) => (line.trim() === '' ? [] : [{ text: line, name: `Line ${index + 1}` }]))
  if (values.length === 0) throw invalid('The input is empty. Enter one value per line')
  return values
}

/** Encodes and checks all records before any is produced, so that one invalid line fails the whole request. */
async function encodeRecords(
  call: Call,
  body: Body,
  plain: readonly ProducerRecord[],
  values: readonly ValueRequest[],
): Promise<readonly ProducerRecord[]> {
  const topic = call.path['topic']!
  let records = plain
  // The request states the format of the value, except for a default Protobuf message.
  let [keyEncoding, valueEncoding] = ['exact', 'exact']
  // Bytes and missing values need no schema.
  if (body.schemaId !== null && (body.madeUp || typeof plain[0]!.value === 'string')) {
    const { schemaId } = body
    const message = body.message ?? undefined
    const example = body.example === null ? undefined : new Uint8Array(fromBase64('example', body.example))
    const requested = values.map(({ name }, index) => ({ name, text: plain[index]!.value as string | null }))
    records = await encodePart(call, records, { topic, part: 'value', schemaId, message, example }, requested)
    if (message === undefined && example === undefined) valueEncoding = await fetchSchemaType(call, schemaId)
  }
  if (body.key !== null && !body.plainKey && !body.base64.includes('key')) {
    const { id: schemaId } = await fetchKeySchema(call, topic)
    keyEncoding = 'text'
    if (schemaId !== null) {
      const requested = plain.map(({ key }) => ({ name: 'The key', text: key as string }))
      records = await encodePart(call, records, { topic, part: 'key', schemaId }, requested)
      keyEncoding = await fetchSchemaType(call, schemaId)
    }
  }
  await refuseConflicts(
    call,
    topic,
    records.map((record) => checkedWrite(record, keyEncoding, valueEncoding)),
  )
  return records
}

async function encodePart(
  call: Call,
  records: readonly ProducerRecord[],
  target: Parameters<typeof encodedValues>[1],
  requested: readonly ValueRequest[],
): Promise<ProducerRecord[]> {
  // Sample values and errors reveal the schema's fields.
  await checkSchemaRight(call, 'READ')
  const encoded: ProducerRecord[] = []
  let size = 0
  for await (const bytes of encodedValues(call, target, requested)) {
    size += bytes.length
    if (size > MAX_BYTES) {
      throw invalid(
        `The ${target.part}s exceed the size limit for one write. Write at most ${encoded.length} at a time`,
      )
    }
    encoded.push({ ...records[encoded.length]!, [target.part]: bytes })
  }
  return encoded
}

function invalid(message: string): ApiError {
  return new ApiError(400, 'INVALID_REQUEST', message)
}

function recordOf(body: Body, value: string | null, number: number, now: number): ProducerRecord {
  const encoded = new Set(body.base64)
  const isFilled = body.fillIn
  const bytes = (field: string, text: string | null): Buffer | string | null => {
    if (text === null) return null
    if (encoded.has(field)) return fromBase64(field, text)
    return isFilled ? expandPlaceholders(text, number, now) : text
  }
  // An object without a prototype allows all names, also `__proto__`.
  const headers = Object.create(null) as Record<string, (Buffer | string | null)[]>
  for (const header of body.headers) {
    const name = header.name
    ;(headers[name] ??= []).push(bytes('headers', header.value))
  }
  return {
    key: bytes('key', body.key),
    value: bytes('value', value),
    headers,
    ...(body.partition !== null ? { partition: body.partition } : {}),
  }
}

function fromBase64(field: string, text: string): Buffer {
  if (isBase64(text)) return Buffer.from(text, 'base64')
  throw invalid(`\`${field}\` is not valid base64`)
}
