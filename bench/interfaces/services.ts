/** The library and the services. No peer does the same, so kcat moves the same records as a baseline. */
import { randomUUID } from 'node:crypto'
import { createWriteStream, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { chunksOf } from '@ottla/base/arrays'
import { Kafka } from '@ottla/client'
import { sleep } from '../../interop/harness/process.ts'
import type { Case, Stage, Timing } from './case.ts'
import { field, kcatConsume, kcatProduce } from './command-line.ts'
import { linesOf } from './orders.ts'

const RECORDS_PER_CALL = 1000
const CONCURRENT_CALLS = 4
const POLL_INTERVAL_MS = 20
const TIMEOUT_MS = 600_000
const STRINGS = { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' }

async function timed(work: () => Promise<unknown>): Promise<Timing> {
  const startedAt = performance.now()
  await work()
  return { seconds: (performance.now() - startedAt) / 1000 }
}

async function untilTrue(isDone: () => Promise<boolean> | boolean): Promise<void> {
  const timeout = AbortSignal.timeout(TIMEOUT_MS)
  while (!(await isDone())) {
    timeout.throwIfAborted()
    await sleep(POLL_INTERVAL_MS)
  }
}

async function untilFilled({ input }: Stage, kafka: Kafka, topic: string): Promise<void> {
  await untilTrue(async () => {
    // The topic may not exist yet.
    const ends = await kafka
      .admin()
      .offsets.list([topic], 'end')
      .catch(() => [])
    return ends.reduce((sum, { offset }) => sum + offset, 0) >= input.orders.length
  })
}

async function request(url: string, method = 'GET', body?: string): Promise<Response> {
  const response = await fetch(url, { method, body: body ?? null, headers: { 'content-type': 'application/json' } })
  if (!response.ok) throw new Error(`${method} ${url}: ${response.status} ${await response.text()}`)
  return response
}

/** Times the calls that send the input's lines, a few at a time. */
async function sendLines({ input }: Stage, send: (lines: readonly string[]) => Promise<unknown>): Promise<Timing> {
  const calls = Iterator.from(chunksOf(linesOf(input.files.jsonl), RECORDS_PER_CALL))
  const sender = async (): Promise<void> => {
    for (const lines of calls) await send(lines)
  }
  return await timed(() => Promise.all(Array.from({ length: CONCURRENT_CALLS }, sender)))
}

async function withConnector(stage: Stage, config: object, untilDone: () => Promise<void>): Promise<Timing> {
  const url = `${stage.platform.banner.connect}/connectors/${randomUUID()}`
  const timing = await timed(async () => {
    await request(`${url}/config`, 'PUT', JSON.stringify({ ...STRINGS, ...config }))
    await untilDone()
  })
  await request(url, 'DELETE')
  return timing
}

async function withBackup(stage: Stage, use: (url: string, created: Timing) => Promise<Timing>): Promise<Timing> {
  const url = join(stage.platform.dir, 'backup')
  const others = (await stage.platform.kafka.admin().topics.list()).filter(({ name }) => name !== stage.topic)
  const exclude = others.map(({ name }) => RegExp.escape(name)).join('|')
  const timing = await use(url, await stage.ottla(['backup', 'create', url, '--no-note', '--exclude', exclude || '-']))
  rmSync(url, { recursive: true })
  return timing
}

function restore(stage: Stage, url: string): Promise<Timing> {
  const restoreAs = (topic: string) => stage.ottla(['backup', 'restore', url, '--topic', stage.topic, '--as', topic])
  return stage.checkWrite(restoreAs, { createsTopic: true })
}

async function exportTopic(stage: Stage): Promise<Timing> {
  const url = `${stage.platform.banner.http}/api/topics/${stage.topic}/export`
  const timing = await timed(async () => pipeline((await request(url)).body!, createWriteStream(stage.output)))
  return stage.checkOutput(timing, field('value'))
}

function kcatCopy(stage: Stage): Promise<Timing> {
  const kcat = `kcat -q -b ${stage.platform.banner.kafka}`
  const read = `${kcat} -C -e -X fetch.wait.max.ms=10 -t ${stage.topic}`
  return stage.checkWrite((topic) => stage.time(['sh', '-c', `${read} | ${kcat} -P -t ${topic}`]))
}

const writing = (name: string, write: (stage: Stage, topic: string) => Promise<Timing>): Case => ({
  name,
  peer: 'kcat, producing',
  ottla: (stage) => stage.checkWrite((topic) => write(stage, topic)),
  theirs: kcatProduce,
})

const reading = (name: string, ottla: Case['ottla']): Case => ({
  name,
  peer: 'kcat, consuming',
  ottla,
  theirs: kcatConsume,
})

export const SERVICE_CASES: readonly Case[] = [
  writing('library: `sendBatch`', async (stage, topic) => {
    await using producer = stage.platform.kafka.producer()
    return await sendLines(stage, (lines) =>
      producer.sendBatch(
        topic,
        lines.map((value) => ({ value })),
      ),
    )
  }),
  reading('library: `eachBatch`', async (stage) => {
    const lines: string[] = []
    await using consumer = stage.platform.kafka.consumer({ topics: [stage.topic], autoOffsetReset: 'earliest' })
    const timing = await timed(() =>
      consumer.run({
        eachBatch({ records }) {
          for (const { value } of records) lines.push(String(value))
          if (lines.length >= stage.input.orders.length) consumer.stop()
        },
      }),
    )
    writeFileSync(stage.output, `${lines.join('\n')}\n`)
    return stage.checkOutput(timing)
  }),
  writing('gateway: produce 1,000 records per request', (stage, topic) =>
    sendLines(stage, async (lines) => {
      const body = `{"records":[${lines.map((line) => `{"value":${line}}`).join()}]}`
      await (await request(`${stage.platform.banner.gateway}/topics/${topic}/records`, 'POST', body)).arrayBuffer()
    }),
  ),
  { ...reading('console: export', exportTopic), maxRecords: 100_000 },
  writing('connector: `FileStreamSource`', (stage, topic) =>
    withConnector(stage, { 'connector.class': 'FileStreamSource', file: stage.input.files.jsonl, topic }, () =>
      untilFilled(stage, stage.platform.kafka, topic),
    ),
  ),
  reading('connector: `FileStreamSink`', async (stage) => {
    const { output: file, topic: topics, input } = stage
    writeFileSync(file, '')
    const untilWritten = () => untilTrue(() => statSync(file).size >= statSync(input.files.jsonl).size)
    const config = { 'connector.class': 'FileStreamSink', file, topics }
    return stage.checkOutput(await withConnector(stage, config, untilWritten))
  }),
  reading('backup: create', (stage) =>
    withBackup(stage, async (url, created) => {
      await restore(stage, url)
      return created
    }),
  ),
  {
    name: 'backup: restore a topic',
    peer: 'kcat, producing',
    ottla: (stage) => withBackup(stage, (url) => restore(stage, url)),
    theirs: kcatProduce,
  },
  {
    name: 'copy a topic',
    peer: 'kcat piped to kcat',
    ottla: (stage) => stage.checkWrite((topic) => stage.ottla(['copy', stage.topic, topic])),
    theirs: kcatCopy,
  },
  {
    name: 'mirror a topic to a new cluster',
    peer: 'kcat piped to kcat',
    async ottla(stage) {
      const { topic, platform } = stage
      await using target = await platform.startCluster()
      await using kafka = new Kafka({ brokers: [target.banner.kafka], logger: 'error' })
      const broker = ['-b', target.banner.kafka]
      const timing = await timed(async () => {
        await stage.ottla(['mirror', 'create', 'bench', '--from', platform.banner.kafka, '--topics', topic, ...broker])
        await untilFilled(stage, kafka, topic)
      })
      await stage.kcatConsume(topic, ...broker)
      return stage.checkOutput(timing)
    },
    theirs: kcatCopy,
  },
]
