/**
 * A producer that sends the same prepared batches again and again, so that it uses almost no CPU time itself. It
 * shows how much the server works for compressed batches. All numbers are for the uncompressed size.
 */
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { Kafka } from '@ottla/client'
import {
  BatchBuilder,
  CompressionCodec,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  ProduceRequestType,
  Writer,
  writeRequestFrame,
} from '@ottla/protocol'
import { inTurn } from './in-turn.ts'
import { digits, median, type Row, writeRows } from './report.ts'
import { type RunningServer, startServer } from './servers.ts'

const RECORD_BYTES = 1000
const BATCH_RECORDS = 900
const IN_FLIGHT = 5
const WARM_UP_BATCHES = 1_000
const BATCHES = 1_200
const CODECS = ['none', 'lz4', 'zstd'] as const
type CodecName = (typeof CODECS)[number]

interface Figures {
  readonly rate: number
  readonly cpu: number
  /** The part of `cpu` that the first thread has used. */
  readonly loop: number
}

/** Writes a section of `file`. */
export async function compressed(work: string, pairs: number, file: string): Promise<void> {
  const both = await inTurn('compressed', pairs, async (kind, run) => {
    const server = await startServer(kind, `${work}/${run}`, false)
    try {
      const all = {
        none: await measure(server, 'none'),
        lz4: await measure(server, 'lz4'),
        zstd: await measure(server, 'zstd'),
      }
      server.pin('0')
      return { ...all, pinned: await measure(server, 'zstd', 'pinned') }
    } finally {
      await server.stop()
      rmSync(`${work}/${run}`, { recursive: true, force: true })
    }
  })
  const policy = 'os on both sides'
  const rows = CODECS.flatMap((codec): Row[] => [
    {
      what: `replayed batches of 900 KB, ${codec}: MB/s`,
      policy,
      better: 'more',
      goal: 1,
      ...both((figures) => figures[codec].rate),
    },
    {
      what: `replayed batches of 900 KB, ${codec}: processor seconds of the server for each GB`,
      policy,
      better: 'less',
      goal: { none: 0.5, lz4: 0.8, zstd: 1 }[codec],
      ...both((figures) => figures[codec].cpu),
    },
  ])
  const what = 'replayed batches of 900 KB, zstd, the server on one processor: MB/s'
  rows.push({ what, policy, better: 'more', goal: null, ...both(({ pinned }) => pinned.rate) })
  const loop = CODECS.map((codec) => `${digits(median(both((figures) => figures[codec].loop).ottla))} s with ${codec}`)
  const text = [
    'The client repeats prepared batches, so it uses almost no CPU time. All numbers are for the uncompressed size.',
    `Other threads check compressed batches. For each GB, the event loop of Ottla works ${loop.join(', ')}.`,
  ]
  writeRows(file, '## Compressed batches', text, rows)
}

async function measure(server: RunningServer, codec: CodecName, topic: string = codec): Promise<Figures> {
  const kafka = new Kafka({ brokers: [server.bootstrap] })
  await kafka.admin().topics.create(topic)
  await kafka.close()
  const [host, port] = server.bootstrap.split(':')
  const socket = connect({ host: host!, port: Number(port), noDelay: true })
  await once(socket, 'connect')
  const frame = requestFrame(topic, codec)
  await replay(socket, frame, WARM_UP_BATCHES)
  const [began, cpuBefore, loopBefore] = [performance.now(), server.cpuSeconds(), server.mainThreadSeconds()]
  await replay(socket, frame, BATCHES)
  const seconds = (performance.now() - began) / 1000
  socket.destroy()
  const megabytes = (BATCHES * BATCH_RECORDS * RECORD_BYTES) / 1e6
  return {
    rate: megabytes / seconds,
    cpu: (server.cpuSeconds() - cpuBefore) / (megabytes / 1000),
    loop: (server.mainThreadSeconds() - loopBefore) / (megabytes / 1000),
  }
}

/** Text that compresses to about a quarter, as JSON does. */
function requestFrame(topic: string, codec: CodecName): Buffer {
  const words = Array.from({ length: 500 }, (_, index) => (index * 2_654_435_761 + 12_345).toString(36).slice(0, 7))
  const builder = new BatchBuilder({ codec: CompressionCodec[codec.toUpperCase() as Uppercase<CodecName>] })
  let state = 1
  const word = (): string => {
    state = (state * 48_271) % 2_147_483_647
    return words[state % words.length]!
  }
  for (let record = 0; record < BATCH_RECORDS; record++) {
    let text = ''
    while (text.length < RECORD_BYTES) text += `"${word()}":${word()},`
    builder.append(Date.now(), null, Buffer.from(text.slice(0, RECORD_BYTES)))
  }
  const partition = createProduceRequestPartitionProduceData({ index: 0, records: builder.build() })
  const topicData = [createProduceRequestTopicProduceData({ name: topic, partitionData: [partition] })]
  const request = createProduceRequest({ acks: -1, timeoutMs: 30_000, topicData })
  const writer = new Writer()
  writeRequestFrame(writer, ProduceRequestType, request, { apiVersion: 9, correlationId: 1, clientId: 'replay' })
  return Buffer.concat(writer.chunks())
}

/** Sends the frame `count` times and resolves after the last response. Rejects if a response has an error. */
function replay(socket: Socket, frame: Buffer, count: number): Promise<void> {
  return new Promise((resolve, reject) => {
    let sent = 0
    let answered = 0
    let pending = Buffer.alloc(0)
    const send = (): void => {
      for (; sent < count && sent - answered < IN_FLIGHT; sent++) socket.write(frame)
    }
    const onData = (chunk: Buffer): void => {
      pending = Buffer.concat([pending, chunk])
      while (pending.length >= 4 && pending.length >= 4 + pending.readInt32BE(0)) {
        const error = errorOf(pending)
        pending = pending.subarray(4 + pending.readInt32BE(0))
        answered++
        if (error !== 0) reject(new Error(`the server responds with error ${error}`))
      }
      send()
      if (answered === count) {
        socket.off('data', onData)
        resolve()
      }
    }
    socket.on('data', onData).once('error', reject)
    socket.once('close', () => reject(new Error('the server has closed the connection')))
    send()
  })
}

/**
 * The error of the only partition: after length, correlation id, tags, the topic with its name, and the index of the
 * partition.
 */
function errorOf(response: Buffer): number {
  const topicsAt = 4 + 4 + 1
  const nameLength = response[topicsAt + 1]! - 1
  return response.readInt16BE(topicsAt + 2 + nameLength + 1 + 4)
}
