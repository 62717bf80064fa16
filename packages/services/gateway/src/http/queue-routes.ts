/** A topic as a queue. */

import * as v from 'valibot'
import { requireUserTopic } from '../control-resources.ts'
import type { Queues } from '../queue/queues.ts'
import { applyAcknowledgements, parseReceipt, receiptText } from '../queue/receipt.ts'
import { mayDecrypt, recordJson } from '../records/to-json.ts'
import type { Exchange } from './exchange.ts'
import { parseFormats, READ_FORMAT_QUERY, RECORD_EXAMPLE } from './formats.ts'
import {
  int32,
  integerRange,
  listField,
  MAX_RECORDS,
  type Reply,
  type Route,
  strictObject,
  topicField,
} from './route.ts'

/** Once a response has this many characters, the remaining records are not decoded. */
const MAX_RESPONSE_CHARS = 32 * 1024 * 1024
const SMALL_RESPONSE_CHARS = 1024 * 1024
const BINARY_VIEW = { key: 'binary', value: 'binary', decrypts: false } as const

const actionField = v.picklist(['accept', 'release', 'reject'])
const ReceiveBody = strictObject({
  topic: topicField,
  maxRecords: v.optional(integerRange(1, 500), 10),
  waitMs: v.optional(integerRange(0, 30_000), 10_000),
})
const AcknowledgementBody = strictObject({
  receipt: v.string(),
  action: v.optional(actionField, 'accept'),
  except: v.optional(
    listField(strictObject({ partition: int32, offset: integerRange(0), action: actionField }), 0, MAX_RECORDS),
    [],
  ),
})

export function queueRoutes(queues: Queues): Route[] {
  return [
    {
      method: 'POST',
      path: '/share-groups/:group/receive',
      summary: 'Acquires records for a share group. They are redelivered unless acknowledged within `lockMs`',
      query: READ_FORMAT_QUERY,
      body: ReceiveBody,
      example: { records: [{ ...RECORD_EXAMPLE, deliveryCount: 1 }], receipt: 'eyJicm9r…', lockMs: 30_000 },
      handle: (exchange) => receive(exchange, queues),
    },
    {
      method: 'POST',
      path: '/share-groups/:group/acknowledge',
      summary: 'Accepts, releases or rejects all records from one receive call, on any gateway',
      body: AcknowledgementBody,
      handle: async (exchange) => {
        const body = await exchange.json(AcknowledgementBody)
        const receipt = applyAcknowledgements(parseReceipt(body.receipt), body.action, body.except)
        await queues.acknowledge(exchange.caller, exchange.params['group']!, receipt)
        return null
      },
    },
  ]
}

async function receive(exchange: Exchange, queues: Queues): Promise<Reply | null> {
  const { caller } = exchange
  const group = exchange.params['group']!
  const body = await exchange.json(ReceiveBody)
  requireUserTopic(body.topic, exchange.control)
  const reserve = exchange.memory.reserveRead
  const view = { ...parseFormats(exchange), decrypts: await mayDecrypt(caller, body.topic) }
  const received = await queues.receive(caller, {
    ...body,
    group,
    reserve,
    checkHeadroom: exchange.memory.checkHeadroom,
    isDisconnected: () => exchange.isDisconnected,
  })
  if (received === null) return { json: '{"records":[],"receipt":null}' }
  // If the records never reach this caller, release them instead of letting their locks expire.
  const release = (): void =>
    void queues.acknowledge(caller, group, applyAcknowledgements(received.receipt, 'release', [])).catch(() => {})
  const records: string[] = []
  const receipt = receiptText(received.receipt)
  try {
    let length = 0
    for (const { record, deliveryCount } of received.records) {
      // As bytes, the rest cannot be much larger than it is in Kafka.
      const shown = length > MAX_RESPONSE_CHARS ? BINARY_VIEW : view
      const error =
        length > MAX_RESPONSE_CHARS ? ',"error":"the response is too large to decode. Lower maxRecords"' : ''
      const { json } = await recordJson(caller, record, shown, `,"deliveryCount":${deliveryCount}${error}`)
      reserve(json.length)
      records.push(json)
      length += json.length
    }
    const json = `{"records":[${records.join()}],"receipt":"${receipt}","lockMs":${received.lockMs}}`
    if (exchange.isDisconnected) release()
    exchange.respond(200, 'application/json', json)
    if (json.length < SMALL_RESPONSE_CHARS) queues.recover(caller, { group, topic: body.topic })
    return null
  } catch (error) {
    queues.backOff(caller, { group, topic: body.topic })
    release()
    throw error
  }
}
