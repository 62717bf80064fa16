// A node with more partitions than file descriptors. The program creates them with one request, writes to all of them,
// kills the node, starts it again, writes again, and stops it. The full size is the largest number of partitions that
// Apache Kafka can serve with that limit.

import { mkdtempSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { PeerConnection } from '@ottla/net'
import {
  BatchBuilder,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  ProduceRequestType,
  ProduceResponseType,
} from '@ottla/protocol'
import { test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { sized } from '../harness/options.ts'
import { type Child, killChild, sleep } from '../harness/process.ts'
import { createTopic, LiveNode } from './faults/live-node.ts'

const TOPIC = 'many'
/** Limits for a program that hangs. Normal runs are many times faster. */
const CREATE_LIMIT_MS = 240_000
const STOP_LIMIT_MS = 120_000

const partitions = sized(700, 2600)
const limit = sized(1024, 4096)

/** Writes one record to every partition. Resolves to the number of partitions by result: "error code, offset". */
async function produce(peer: PeerConnection): Promise<Map<string, number>> {
  const partitionData = Array.from({ length: partitions }, (_, index) => {
    const builder = new BatchBuilder()
    builder.append(Date.now(), null, Buffer.from(`to ${index}`))
    return createProduceRequestPartitionProduceData({ index, records: builder.build() })
  })
  const topicData = [createProduceRequestTopicProduceData({ name: TOPIC, partitionData })]
  const request = createProduceRequest({ acks: -1, timeoutMs: 60_000, topicData })
  const response = await peer.request(ProduceRequestType, ProduceResponseType, 9, request)
  const counts = new Map<string, number>()
  for (const { errorCode, baseOffset } of response.responses[0]?.partitionResponses ?? []) {
    const key = `${errorCode}, ${baseOffset}`
    counts.set(key, (counts.get(key) ?? 0) + 1)
  }
  return counts
}

/**
 * Writes one record to every partition until each returns `offset`. Directly after the creation there may be other
 * results.
 */
async function produceAll(node: LiveNode, child: Child, offset: number): Promise<void> {
  const end = performance.now() + CREATE_LIMIT_MS
  for (;;) {
    const counts = await node.withPeer(produce).catch((error: unknown) => new Map([[String(error), partitions]]))
    if (counts.get(`0, ${offset}`) === partitions) return
    const isWrong = [...counts.keys()].some((key) => key.startsWith('0,'))
    if (isWrong || child.ended() || performance.now() > end) {
      throw new Error(`answers: ${[...counts].map(([key, count]) => `${count} times (${key})`).join(', ')}`)
    }
    await sleep(500)
  }
}

test(`${partitions} partitions work with ${limit} file descriptors`, async () => {
  const dir = mkdtempSync(join(tmpdir(), 'interop-descriptors-'))
  const node = new LiveNode(dir, await freePort())
  let begin = performance.now()
  const done = (what: string, child: Child): void => {
    const descriptors = readdirSync(`/proc/${child.process.pid}/fd`).length
    console.log(`      ${what}: ${Math.round(performance.now() - begin)} ms, ${descriptors} descriptors open`)
    begin = performance.now()
  }
  let child = node.spawn('fsync', limit)
  try {
    await node.ready(child)
    done('start', child)
    const errorCode = await node.withPeer(async (peer) => await createTopic(peer, TOPIC, partitions))
    // 7 is REQUEST_TIMED_OUT: the server still creates the partitions.
    if (errorCode !== 0 && errorCode !== 7) throw new Error(`CreateTopics: error ${errorCode}`)
    done('created', child)
    await produceAll(node, child, 0)
    done('a record to every partition', child)
    await killChild(child)
    child = node.spawn('fsync', limit)
    await node.ready(child)
    done('start after a kill', child)
    await produceAll(node, child, 1)
    done('another record to every partition', child)
    child.process.kill('SIGTERM')
    const code = await Promise.race([child.exited, sleep(STOP_LIMIT_MS).then(() => 'still running')])
    if (code !== 0) throw new Error(`SIGTERM: ${code}`)
    child = node.spawn('fsync', limit)
    await node.ready(child)
    await produceAll(node, child, 2)
    done('stop, start, and a third record', child)
  } catch (error) {
    throw new Error(`${String(error)}; the node said: ${child.output().slice(-1500)}`, { cause: error })
  } finally {
    await killChild(child)
  }
})
