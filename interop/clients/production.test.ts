// Ottla's client with real logging libraries, and its health checks and subscriptions with Apache Kafka.

import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { Kafka, type LevelLogger } from '@ottla/client'
import { afterAll, expect, test } from 'vitest'
import { cacheDir } from '../harness/cache.ts'
import { version } from '../harness/options.ts'
import { freshKafka } from '../harness/targets/kafka.ts'

const load = createRequire(join(cacheDir, 'npm-loggers', 'package.json'))
const pino = load('pino') as (
  options: object,
  stream: PassThrough,
) => LevelLogger & { child(fields: object): LevelLogger }
const winston = load('winston') as {
  createLogger(options: object): LevelLogger
  transports: { Stream: new (options: object) => object }
}

const target = await freshKafka(version, { 'broker.session.timeout.ms': '60000' })
afterAll(() => target.kill())
const connect = (): Kafka => new Kafka({ brokers: [target.bootstrap], logger: 'error' })
const WAIT = { timeout: 60_000 }

async function logOfFailedConnection(createLogger: (stream: PassThrough) => LevelLogger): Promise<string> {
  const stream = new PassThrough()
  await using kafka = new Kafka({ brokers: ['127.0.0.1:1'], logger: createLogger(stream) })
  await expect.poll(async () => (await kafka.health({ timeoutMs: 100 })).reason, WAIT).toContain('ECONNREFUSED')
  return String(stream.read() ?? '')
}

const MESSAGE = 'cannot reach a node; retrying'
const FIELDS = { logger: 'kafka', address: '127.0.0.1:1' }

test('pino gets structured fields, and applies its level', async () => {
  const line = await logOfFailedConnection((stream) => pino({}, stream).child({ service: 'billing' }))
  expect(JSON.parse(line)).toMatchObject({ level: 40, msg: MESSAGE, service: 'billing', ...FIELDS })
  expect(await logOfFailedConnection((stream) => pino({ level: 'error' }, stream))).toBe('')
})

test('winston gets structured fields, and applies its level', async () => {
  const logAt = (level: string): Promise<string> =>
    logOfFailedConnection((stream) =>
      winston.createLogger({ level, transports: [new winston.transports.Stream({ stream })] }),
    )
  expect(JSON.parse(await logAt('info'))).toMatchObject({ level: 'warn', message: MESSAGE, ...FIELDS })
  expect(await logAt('error')).toBe('')
})

test('console gets the message and the fields', async () => {
  expect(await logOfFailedConnection((stream) => new console.Console(stream))).toMatch(
    /^cannot reach a node.*address: '127.0.0.1:1'/s,
  )
})

test('the kernel schedules a keepalive within the idle timeout of a NAT gateway', async () => {
  await using kafka = connect()
  await kafka.health({ timeoutMs: WAIT.timeout })
  const port = Number(target.bootstrap.split(':').at(-1)).toString(16).toUpperCase().padStart(4, '0')
  // After the remote port: the state (01, established), the queues, and the timer (02, keepalive) in 1/100 s.
  const timer = new RegExp(`:${port} 01 \\S+ 02:(\\w+)`)
  const secondsLeft = (): number =>
    Number.parseInt(timer.exec(readFileSync('/proc/net/tcp', 'utf8'))?.[1] ?? '', 16) / 100
  await expect.poll(secondsLeft, WAIT).toBeLessThanOrEqual(60)
})

test.each(['consumer', 'classic'] as const)('a member of a %s group changes its topics', async (groupProtocol) => {
  await using kafka = connect()
  const [a, b] = [`${groupProtocol}-a`, `${groupProtocol}-b`]
  await kafka.admin().topics.create([a, b].map((name) => ({ name, partitions: 6 })))
  const fill = (name: string) =>
    kafka.producer().sendBatch(
      name,
      Array.from({ length: 100 }, (_, i) => ({ key: `${i}`, value: 'x' })),
    )
  const consumer = kafka.consumer({ groupId: groupProtocol, groupProtocol, autoOffsetReset: 'earliest' })
  const seen: string[] = []
  const running = consumer.run(({ topic }) => seen.push(topic))
  for (const topics of [[a], [b], [], [a]]) {
    await consumer.subscribe(topics)
    await Promise.all([fill(a), fill(b)])
    await expect.poll(() => [...new Set(consumer.assignment.map(({ topic }) => topic))], WAIT).toEqual(topics)
    const lagOf = async (topic: string): Promise<unknown[]> => {
      await consumer.commit().catch(() => {})
      return (await kafka.admin().groups.lag(groupProtocol, { only: (one) => one.topic === topic })).map(
        ({ lag }) => lag,
      )
    }
    for (const topic of topics) await expect.poll(() => lagOf(topic), WAIT).toEqual([0, 0, 0, 0, 0, 0])
  }
  await consumer.close()
  await running
  expect([a, b].map((name) => seen.filter((topic) => topic === name).length)).toEqual([400, 200])
})

test('health and lag reveal a frozen broker, and recover with it', async () => {
  await using kafka = connect()
  await kafka.admin().topics.create({ name: 'quiet', partitions: 1 })
  const consumer = kafka.consumer({ groupId: 'quiet', topics: ['quiet'] })
  void consumer.run(() => {})
  const state = async () => [(await kafka.health()).status, consumer.health().state, consumer.lag()[0]?.isStale]
  await expect.poll(state, WAIT).toEqual(['up', 'running', false])
  target.pause()
  try {
    await expect.poll(state, WAIT).toEqual(['down', 'stalled', true])
  } finally {
    target.resume()
  }
  await expect.poll(state, WAIT).toEqual(['up', 'running', false])
})
