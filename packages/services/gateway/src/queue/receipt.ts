/** A receipt needs no signature: its member id is unguessable, and the broker authorizes the user. */
import { parseUuid, type Uuid } from '@ottla/base'
import type { AcknowledgeType } from '@ottla/client'
import { Acknowledge, broker, brokerError, type Engine } from '@ottla/client/internal'
import { ErrorCode, ShareAcknowledgeRequestType } from '@ottla/protocol'
import * as v from 'valibot'
import { GatewayError } from '../errors.ts'

const FINAL_EPOCH = -1
const MAX_OFFSETS = 100_000

export interface Receipt {
  readonly brokerId: number
  readonly memberId: Uuid
  readonly topicId: Uuid
  /** The offsets that the member has acquired. Those with a record begin as `accept`. */
  readonly ranges: [partition: number, first: number, last: number, acknowledgeType: Acknowledge][]
}

const offsetSchema = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
const int32Schema = v.pipe(offsetSchema, v.maxValue(2 ** 31 - 1))
const uuidSchema = v.custom<Uuid>((text) => typeof text === 'string' && parseUuid(text) !== null)
const ReceiptSchema = v.object({
  brokerId: int32Schema,
  memberId: uuidSchema,
  topicId: uuidSchema,
  ranges: v.array(v.tuple([int32Schema, offsetSchema, offsetSchema, v.picklist([0, 1, 2, 3])])),
})

export function receiptText(receipt: Receipt): string {
  return Buffer.from(JSON.stringify(receipt)).toString('base64url')
}

/** Throws GatewayError 400. */
export function parseReceipt(text: string): Receipt {
  try {
    const receipt = v.parse(ReceiptSchema, JSON.parse(Buffer.from(text, 'base64url').toString()))
    const offsets = receipt.ranges.reduce((sum, [, first, last]) => sum + Math.abs(last - first) + 1, 0)
    if (offsets <= MAX_OFFSETS && receipt.ranges.every(([, first, last]) => first <= last)) return receipt
  } catch {}
  throw new GatewayError(400, 'Invalid `receipt`: pass the value that was returned with the records')
}

export interface RecordAcknowledgement {
  readonly partition: number
  readonly offset: number
  readonly action: AcknowledgeType
}

/** Applies acknowledgement types to the receipt. Throws GatewayError 400 for a record that it does not cover. */
export function applyAcknowledgements(
  receipt: Receipt,
  action: AcknowledgeType,
  exceptions: readonly RecordAcknowledgement[],
): Receipt {
  const overrides = new Map(
    exceptions.map((exception) => [`${exception.partition}-${exception.offset}`, exception.action]),
  )
  const ranges: Receipt['ranges'] = []
  for (const [partition, first, last, acknowledgeType] of receipt.ranges) {
    if (acknowledgeType !== Acknowledge.accept) ranges.push([partition, first, last, acknowledgeType])
    for (let at = first; at <= last && acknowledgeType === Acknowledge.accept; at++) {
      addOffset(ranges, partition, at, Acknowledge[overrides.get(`${partition}-${at}`) ?? action])
      overrides.delete(`${partition}-${at}`)
    }
  }
  const [unknown] = overrides.keys()
  if (unknown !== undefined) {
    throw new GatewayError(400, `The receipt does not cover a record at partition and offset ${unknown}`)
  }
  return { ...receipt, ranges }
}

export function addOffset(
  ranges: Receipt['ranges'],
  partition: number,
  index: number,
  acknowledgeType: Acknowledge,
): void {
  const last = ranges.at(-1)
  if (last?.[0] === partition && last[2] === index - 1 && last[3] === acknowledgeType) last[2] = index
  else ranges.push([partition, index, index, acknowledgeType])
}

/** Sends the acknowledgements of a receipt, and ends its session. Rejects with a KafkaError. */
export async function endSession(engine: Engine, groupId: string, receipt: Receipt, lane?: string): Promise<void> {
  const { memberId, topicId, brokerId } = receipt
  const byPartition = Map.groupBy(receipt.ranges, ([partition]) => partition)
  const partitions = Array.from(byPartition, ([partitionIndex, ranges]) => ({
    partitionIndex,
    acknowledgementBatches: ranges.map(([, firstOffset, lastOffset, acknowledgeType]) => {
      return { firstOffset, lastOffset, acknowledgeTypes: [acknowledgeType], unknownTags: null }
    }),
    unknownTags: null,
  }))
  const topics = partitions.length === 0 ? [] : [{ topicId, partitions, unknownTags: null }]
  const body = ShareAcknowledgeRequestType.create({ groupId, memberId, shareSessionEpoch: FINAL_EPOCH, topics })
  const { responses } = await engine.attempt(ShareAcknowledgeRequestType, body, broker(brokerId), lane ? { lane } : {})
  const failed = responses
    .flatMap((response) => response.partitions)
    .find(({ errorCode }) => errorCode !== ErrorCode.NONE)
  if (failed !== undefined) throw brokerError(failed.errorCode, failed.errorMessage, { request: 'ShareAcknowledge' })
}
