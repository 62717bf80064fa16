import { BufferPool } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { Batch } from './batch.ts'
import { PartitionQueue } from './partition-queue.ts'
import { PendingSend, type RecordMetadata } from './pending-send.ts'

const pool = new BufferPool()

/** Creates a queue. Each number in `counts` is the number of records in a batch. */
function queueOf(...counts: number[]): { queue: PartitionQueue; results: Promise<RecordMetadata[]>[] } {
  const queue = new PartitionQueue('t', 0, 5)
  queue.adopt(7, 0)
  const results = counts.map((count) => {
    const batch = new Batch(pool, 0, 0)
    const pendingSend = new PendingSend(count, 0, 0)
    for (let i = 0; i < count; i++) {
      batch.append({ key: null, value: `${i}`, headers: [], timestamp: 0 }, 10_000, pendingSend, i)
    }
    queue.batches.push(batch)
    return pendingSend.promise
  })
  return { queue, results }
}

/** Sends all batches that can be sent now. Each label is `epoch:sequence` of a batch. */
function send(queue: PartitionQueue): { sent: Batch[]; labels: string[] } {
  const sent: Batch[] = []
  while (queue.next !== null) sent.push(queue.send(1, true))
  return { sent, labels: sent.map(({ identity }) => `${identity.producerEpoch}:${identity.baseSequence}`) }
}

const answer = (errorCode: number, baseOffset = -1) => {
  return { errorCode, errorMessage: null, baseOffset, appendTimeMs: -1, logStartOffset: -1 }
}

describe('the batches of a partition', () => {
  it('are sent one at a time until the broker has stored the first one, and then several at a time', async () => {
    const { queue, results } = queueOf(2, 3, 1, 1)
    const first = send(queue)
    expect(first.labels).toEqual(['0:0'])
    queue.handleResponse(first.sent[0]!, answer(ErrorCode.NONE, 40))
    expect(await results[0]).toMatchObject([{ offset: 40 }, { offset: 41 }])
    expect(send(queue).labels).toEqual(['0:2', '0:5', '0:6'])
  })

  it('wait for all responses after a failure, and are resent in the same order with the same numbers', () => {
    const { queue } = queueOf(1, 1, 1, 1)
    queue.handleResponse(send(queue).sent[0]!, answer(ErrorCode.NONE, 0))
    const { sent } = send(queue)
    expect(queue.handleResponse(sent[0]!, answer(ErrorCode.NOT_LEADER_OR_FOLLOWER))).not.toBeNull()
    expect(send(queue).labels).toEqual([])
    queue.handleResponse(sent[1]!, answer(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER))
    queue.handleNoResponse(sent[2]!, new Error('broken'))
    const again = send(queue)
    expect(again.labels).toEqual(['0:1'])
    queue.handleResponse(again.sent[0]!, answer(ErrorCode.NONE, 1))
    expect(send(queue).labels).toEqual(['0:2', '0:3'])
  })

  it('begin a new epoch if the broker has refused the batch before them', async () => {
    const { queue, results } = queueOf(1, 4, 1)
    queue.handleResponse(send(queue).sent[0]!, answer(ErrorCode.NONE, 0))
    const { sent } = send(queue)
    queue.handleResponse(sent[0]!, answer(ErrorCode.INVALID_RECORD))
    await expect(results[1]).rejects.toMatchObject({ code: 'INVALID_RECORD' })
    queue.handleResponse(sent[1]!, answer(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER))
    expect(send(queue).labels).toEqual(['1:0'])
  })

  it('count as stored if the broker reports a repeat, but without an offset', async () => {
    const { queue, results } = queueOf(1)
    queue.handleResponse(send(queue).sent[0]!, answer(ErrorCode.DUPLICATE_SEQUENCE_NUMBER))
    expect(await results[0]).toMatchObject([{ offset: null }])
  })

  it('are divided if the topic refuses their size, and keep their numbers', () => {
    const { queue } = queueOf(1, 5)
    queue.handleResponse(send(queue).sent[0]!, answer(ErrorCode.NONE, 0))
    queue.handleResponse(send(queue).sent[0]!, answer(ErrorCode.MESSAGE_TOO_LARGE))
    const half = send(queue)
    expect(half.labels).toEqual(['0:1'])
    queue.handleResponse(half.sent[0]!, answer(ErrorCode.NONE, 1))
    expect(send(queue).labels).toEqual(['0:3'])
  })

  it('keep their order when the leader changes', () => {
    const { queue } = queueOf(1, 1, 1)
    queue.handleResponse(send(queue).sent[0]!, answer(ErrorCode.NONE, 0))
    queue.send(1, true)
    expect([queue.maySendTo(1), queue.maySendTo(2)]).toEqual([true, false])
  })
})
