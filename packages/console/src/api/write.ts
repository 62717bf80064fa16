import type { ProducerRecord } from '@ottla/client'
import { Body } from '../http/body.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { TopicSchema, WrittenRecords } from '../record-types.ts'
import { fillIn } from '../records/placeholders.ts'
import { newestSchema, schemaWriter } from '../records/schema-writer.ts'

const MAX_COPIES = 10_000
/** The console may run inside a broker. It makes all copies before the cluster checks any permission. */
const MAX_BYTES = 32 * 1024 * 1024

export const writeRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/api/topics/{topic}/records',
    summary:
      'Writes a record with `key`, `value`, `headers` (a list of `name` and `value`) and `partition`, or several with `copies`. ' +
      '`base64` lists the fields that are in base64. With `fillIn`, {{seq}}, {{now}}, {{uuid}} and {{random}} are replaced. ' +
      'With `schemaId`, the value is JSON, and is written with this schema of the registry',
    answer: 'WrittenRecords',
    run: write,
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/schema',
    summary: 'The newest schema of the subject TOPIC-value',
    answer: 'TopicSchema',
    run: async ({ kafka, registry, path, signal }): Promise<TopicSchema> => {
      // Only somebody who may see the topic gets its schema.
      await kafka.admin().topics.describe(path['topic']!, { signal })
      return await newestSchema(registry, path['topic']!)
    },
  },
]

async function write({ producer, clock, logger, registry, path, body: json, signal }: Call): Promise<WrittenRecords> {
  const topic = path['topic']!
  const body = new Body(json)
  const copies = body.has('copies') ? body.integer('copies') : 1
  if (copies < 1 || copies > MAX_COPIES) {
    throw new ApiError(400, 'INVALID_REQUEST', `\`copies\` must be from 1 to ${MAX_COPIES}`)
  }
  const fitting = Math.floor(MAX_BYTES / JSON.stringify(json).length)
  if (copies > fitting) {
    throw new ApiError(400, 'INVALID_REQUEST', `a record of this size can have at most ${fitting} copies`)
  }
  const encode = body.has('schemaId') ? await schemaWriter(registry, body.integer('schemaId')) : null
  const begin = clock.monotonic()
  const records = Array.from({ length: copies }, (_, at) => {
    const record = recordOf(body, at + 1, clock.now())
    return encode === null || typeof record.value !== 'string' ? record : { ...record, value: encode(record.value) }
  })
  const written = await producer.sendBatch(topic, records, { signal })
  const { partition, offset } = written[0]!
  logger.log('info', 'console: records written', { topic, records: copies })
  return { partition, offset: offset === null ? null : String(offset), records: copies, ms: clock.monotonic() - begin }
}

function recordOf(body: Body, number: number, now: number): ProducerRecord {
  const encoded = new Set(body.texts('base64'))
  const isFilled = body.flag('fillIn')
  const bytes = (field: string, from: Body, name: string): Buffer | string | null => {
    if (!from.has(name)) return null
    const text = from.text(name)
    if (encoded.has(field)) return fromBase64(field, text)
    return isFilled ? fillIn(text, number, now) : text
  }
  // An object without a prototype allows all names, also `__proto__`.
  const headers = Object.create(null) as Record<string, (Buffer | string | null)[]>
  for (const header of body.has('headers') ? body.objects('headers') : []) {
    const name = header.text('name')
    ;(headers[name] ??= []).push(bytes('headers', header, 'value'))
  }
  return {
    key: bytes('key', body, 'key'),
    value: bytes('value', body, 'value'),
    headers,
    ...(body.has('partition') ? { partition: body.integer('partition') } : {}),
  }
}

/** Node leaves out the characters that it does not know, so the record would get other bytes. */
function fromBase64(field: string, text: string): Buffer {
  if (/^[\w+/-]*={0,2}$/.test(text.replace(/\s/g, ''))) return Buffer.from(text, 'base64')
  throw new ApiError(400, 'INVALID_REQUEST', `\`${field}\` is not base64`)
}
