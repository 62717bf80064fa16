// Requests that no client sends, written byte by byte, for the scenarios in `scenarios/raw.ts`.
import { batch, In, Out } from '../bytes.ts'
import { Wire } from '../wire.ts'

const PRODUCE = 0
const FETCH = 1
const LIST_OFFSETS = 2
const METADATA = 3
const OFFSET_FOR_LEADER_EPOCH = 23

/** The error code and offset of a partition in a response. */
export interface Answer {
  readonly error: number
  readonly offset: number
}

/** Sends one batch to one partition with Produce v3. */
export async function produce(
  wire: Wire,
  topic: string,
  records: Buffer,
  acks: number = -1,
  transactionalId: string | null = null,
): Promise<Answer> {
  const body = new Out().text(transactionalId).i16(acks).i32(10_000).i32(1).text(topic).i32(1).i32(0)
  const response = new In(await wire.request(PRODUCE, 3, false, body.i32(records.length).bytes(records).done()))
  const [found] = response.array(() => {
    response.text()
    return response.array(() => {
      response.i32()
      const error = response.i16()
      const offset = response.i64()
      response.i64()
      return { error, offset }
    })[0]
  })
  return found ?? { error: -1, offset: -1 }
}

/** Reads one partition with Fetch v11, without a session. `epoch` is the current leader epoch in the request. */
export async function fetch(wire: Wire, topic: string, offset: number, epoch: number): Promise<Answer> {
  const body = new Out()
    .i32(-1)
    .i32(0)
    .i32(1)
    .i32(1 << 20)
    .i8(0)
    .i32(0)
    .i32(-1)
  body
    .i32(1)
    .text(topic)
    .i32(1)
    .i32(0)
    .i32(epoch)
    .i64(offset)
    .i64(-1)
    .i32(1 << 20)
  const response = new In(await wire.request(FETCH, 11, false, body.i32(0).text('').done()))
  response.i32()
  const whole = response.i16()
  response.i32()
  if (whole !== 0) return { error: whole, offset: -1 }
  const [found] = response.array(() => {
    response.text()
    return response.array(() => {
      response.i32()
      const error = response.i16()
      const high = response.i64()
      response.i64()
      response.i64()
      response.array(() => [response.i64(), response.i64()])
      response.i32()
      response.bytes()
      return { error, offset: high }
    })[0]
  })
  return found ?? { error: -1, offset: -1 }
}

/** Sends ListOffsets v4 for one partition. */
export async function listOffsets(wire: Wire, topic: string, timestamp: number, epoch: number): Promise<Answer> {
  const body = new Out().i32(-1).i8(0).i32(1).text(topic).i32(1).i32(0).i32(epoch).i64(timestamp)
  const response = new In(await wire.request(LIST_OFFSETS, 4, false, body.done()))
  response.i32()
  const [found] = response.array(() => {
    response.text()
    return response.array(() => {
      response.i32()
      const error = response.i16()
      response.i64()
      const offset = response.i64()
      response.i32()
      return { error, offset }
    })[0]
  })
  return found ?? { error: -1, offset: -1 }
}

/**
 * Sends OffsetForLeaderEpoch v3 for the end of epoch `wanted`. `current` is the current leader epoch in the request.
 */
export async function offsetForEpoch(wire: Wire, topic: string, current: number, wanted: number): Promise<Answer> {
  const body = new Out().i32(-1).i32(1).text(topic).i32(1).i32(0).i32(current).i32(wanted)
  const response = new In(await wire.request(OFFSET_FOR_LEADER_EPOCH, 3, false, body.done()))
  response.i32()
  const [found] = response.array(() => {
    response.text()
    return response.array(() => {
      const error = response.i16()
      response.i32()
      response.i32()
      return { error, offset: response.i64() }
    })[0]
  })
  return found ?? { error: -1, offset: -1 }
}

/** The leader epoch of partition 0 from Metadata v7. -1 if there is no leader. */
export async function leaderEpoch(wire: Wire, topic: string): Promise<number> {
  const response = new In(await wire.request(METADATA, 7, false, new Out().i32(1).text(topic).i8(1).done()))
  response.i32()
  response.array(() => [response.i32(), response.text(), response.i32(), response.text()])
  response.text()
  response.i32()
  const [found] = response.array(() => {
    response.i16()
    response.text()
    response.i8()
    return response.array(() => {
      const error = response.i16()
      response.i32()
      const leader = response.i32()
      const epoch = response.i32()
      response.array(() => response.i32())
      response.array(() => response.i32())
      response.array(() => response.i32())
      return error === 0 && leader >= 0 ? epoch : -1
    })[0]
  })
  return found ?? -1
}

/** Creates a topic with a Metadata request, and waits until it can be written. */
export async function autoTopic(address: string, topic: string): Promise<void> {
  const end = Date.now() + 15_000
  for (;;) {
    using wire = await Wire.open(address)
    const made = (await leaderEpoch(wire, topic)) >= 0
    if (made && (await produce(wire, topic, batch(['first']))).error === 0) return
    if (Date.now() > end) throw new Error(`no topic ${topic}`)
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
}
