// Kafka Connect: the HTTP interface of Ottla's worker beside the one of Apache Kafka's, and both workers take over from
// each other.

import { deepStrictEqual } from 'node:assert'
import { appendFileSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { runCommand, until } from '../harness/process.ts'
import { JVM } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import { type Answer, type ConnectWorker, createConnector, kafkaWorker, startWorker } from './workers.ts'

const LIMIT_MS = 60_000
const broker = await freshDev()
const dir = mkdtempSync(join(tmpdir(), 'interop-connect-'))

type Step = readonly [method: string, path: string, body?: unknown]

const SOURCE = { 'connector.class': 'FileStreamSource', topic: 'lines-of-NAME', file: 'DIR/NAME.txt' }
const SINK = { 'connector.class': 'FileStreamSink', topics: 'lines-of-NAME', file: 'DIR/NAME.out' }

/**
 * Requests whose responses must be the same. After each change, the next request waits until the connectors have
 * settled.
 */
const STEPS: readonly Step[] = [
  ['GET', '/connectors'],
  ['POST', '/connectors', { name: 'in', config: SOURCE }],
  ['POST', '/connectors', { name: 'in', config: SOURCE }],
  ['PUT', '/connectors/out/config', { ...SINK, 'tasks.max': '2' }],
  ['PUT', '/connectors/out/config', { ...SINK, name: 'other' }],
  ['PUT', '/connectors/bad/config', { 'connector.class': 'FileStreamSource', 'tasks.max': 'x' }],
  ['PUT', '/connectors/bad/config', { 'connector.class': 'NoSuchConnector' }],
  ['PUT', '/connectors/bad/config', {}],
  ['GET', '/connectors'],
  ['GET', '/connectors/in'],
  ['GET', '/connectors/in/config'],
  ['GET', '/connectors/in/status'],
  ['GET', '/connectors/out/status'],
  ['GET', '/connectors/out/tasks/1/status'],
  ['GET', '/connectors/out/tasks/7/status'],
  ['GET', '/connectors/in/topics'],
  ['GET', '/connectors/missing'],
  ['GET', '/connectors/missing/status'],
  ['GET', '/missing'],
  ['DELETE', '/connectors/missing'],
  ['PUT', '/connectors/missing/pause'],
  ['PATCH', '/connectors/in/offsets', { offsets: [{ partition: { filename: 'x' }, offset: { position: 1 } }] }],
  ['PUT', '/connectors/in/pause'],
  ['GET', '/connectors/in/status'],
  ['PUT', '/connectors/in/resume'],
  ['GET', '/connectors/in/status'],
  ['PATCH', '/connectors/out/config', { 'errors.log.enable': 'true', 'tasks.max': '2' }],
  ['GET', '/connectors/out/status'],
  ['POST', '/connectors/in/restart'],
  ['POST', '/connectors/in/restart?onlyFailed=true&includeTasks=true'],
  ['GET', '/connectors/missing/topics'],
  ['GET', '/connector-plugins/Missing/config'],
  ['PUT', '/connectors/bad/config', { ...SINK, 'topics.regex': 'x' }],
  ['PUT', '/connectors/bad/config', { ...SINK, 'errors.deadletterqueue.topic.name': 'lines-of-NAME' }],
  ['PUT', '/connectors/bad/config', { ...SOURCE, 'exactly.once.support': 'required' }],
  ['PUT', '/connectors/bad/config', { ...SOURCE, transforms: 'a', 'transforms.a.type': 'RegexRouter' }],
  ['POST', '/connectors/in/tasks/0/restart'],
  ['POST', '/connectors/in/tasks/9/restart'],
  ['PUT', '/connectors/in/stop'],
  ['GET', '/connectors/in/status'],
  ['GET', '/connectors/in/offsets'],
  ['PATCH', '/connectors/in/offsets', { offsets: [] }],
  [
    'PATCH',
    '/connectors/in/offsets',
    { offsets: [{ partition: { filename: 'DIR/NAME.txt' }, offset: { position: 4 } }] },
  ],
  ['GET', '/connectors/in/offsets'],
  ['DELETE', '/connectors/in/offsets'],
  ['GET', '/connectors/in/offsets'],
  ['DELETE', '/connectors/in'],
  ['DELETE', '/connectors/out'],
  ['GET', '/connectors?expand=info&expand=status'],
  ['PUT', '/connector-plugins/FileStreamSink/config/validate', { 'connector.class': 'FileStreamSource' }],
]

/** Resolves when no connector or task starts, stops or waits. */
async function settled({ ask, output }: ConnectWorker): Promise<void> {
  let last = ''
  await until(
    'the connectors have settled',
    LIMIT_MS,
    async () => {
      const [, all] = await ask('GET', '/connectors?expand=status&expand=info')
      const now = JSON.stringify(all)
      const isSame = now === last && !/"(UNASSIGNED|RESTARTING)"/.test(now) && areWhole(all)
      last = now
      return isSame ? true : undefined
    },
    output,
  )
}

/** A connector that is not stopped has its tasks. */
function areWhole(all: unknown): boolean {
  type Shown = { status: { connector: { state: string }; tasks: { state: string }[] } }
  return Object.values(all as Record<string, Shown>).every(({ status: { connector, tasks } }) =>
    connector.state === 'STOPPED'
      ? tasks.length === 0
      : tasks.length > 0 && tasks.every(({ state }) => state === connector.state),
  )
}

async function conversation(kind: 'kafka' | 'ottla'): Promise<Answer[]> {
  const fill = (value: unknown): unknown =>
    value === undefined ? undefined : JSON.parse(JSON.stringify(value).replaceAll('NAME', kind).replaceAll('DIR', dir))
  writeFileSync(join(dir, `${kind}.txt`), 'one\ntwo\n')
  const worker = await startWorker(kind, `talk-${kind}`, broker.bootstrap, dir)
  const responses: Answer[] = []
  try {
    for (const [method, path, body] of STEPS) {
      const response = await worker.ask(method, path, fill(body))
      responses.push(comparable(response, kind))
      if (method !== 'GET' && response[0] < 300) await settled(worker)
    }
  } finally {
    await worker.stop()
  }
  return responses
}

/** Texts of errors may differ. The tasks of a new connector appear a moment later. */
function comparable([status, body]: Answer, kind: string): Answer {
  const text = JSON.stringify(body)
    .replaceAll(`lines-of-${kind}`, 'lines-of-NAME')
    .replaceAll(`/${kind}.`, '/NAME.')
    .replaceAll(/127\.0\.0\.1:\d+/g, 'WORKER')
    // Ottla's offsets also identify the file, so that it can be rotated.
    .replaceAll(/,"ottla_\w+":\d+/g, '')
    .replaceAll(/"version":"[\d.]+"/g, '"version":"V"')
  const value = JSON.parse(text) as { message?: string; tasks?: unknown } | null
  if (status >= 400) return [status, { ...value, message: typeof value?.message }]
  return status === 201 ? [status, { ...value, tasks: [] }] : [status, value]
}

async function sameResponses(): Promise<void> {
  const wanted = await conversation('kafka')
  const got = await conversation('ottla')
  for (const [at, [method, path]] of STEPS.entries()) expect.soft(got[at], `${method} ${path}`).toEqual(wanted[at])
}

/** Both workers use the same topics, one after the other. Each line of a file arrives once in the other file. */
async function takeover(): Promise<void> {
  const [from, to] = [join(dir, 'from.txt'), join(dir, 'to.txt')]
  writeFileSync(from, '')
  let lines = ''
  for (const [turn, kind] of (['kafka', 'ottla', 'kafka'] as const).entries()) {
    const worker = await startWorker(kind, 'shared', broker.bootstrap, dir)
    if (turn === 0) {
      await worker.ask('PUT', '/connectors/in/config', {
        'connector.class': 'FileStreamSource',
        topic: 'shared',
        file: from,
      })
      await worker.ask('PUT', '/connectors/out/config', {
        'connector.class': 'FileStreamSink',
        topics: 'shared',
        file: to,
      })
    }
    const added = Array.from({ length: 100 }, (_, n) => `${kind} ${turn} ${n}\n`).join('')
    appendFileSync(from, added)
    lines += added
    await until(
      `turn ${turn}: ${kind} brings all lines`,
      LIMIT_MS,
      () => (readOr(to).length >= lines.length ? true : undefined),
      worker.output,
    )
    // The offsets are stored every half second, and when the worker stops.
    await worker.stop()
    deepStrictEqual(readOr(to), lines)
  }
}

async function refusesMixedGroup(): Promise<void> {
  const kafka = await startWorker('kafka', 'mixed', broker.bootstrap, dir)
  const file = join(dir, 'mixed.txt')
  writeFileSync(file, '')
  await createConnector(kafka, 'in', { 'connector.class': 'FileStreamSource', topic: 'mixed', file })
  const ottla = await startWorker('ottla', 'mixed', broker.bootstrap, dir)
  const poll = { timeout: LIMIT_MS }
  const status = async () => (await ottla.ask('GET', '/connectors/in/tasks/0/status'))[1]
  await expect.poll(ottla.output, poll).toContain('is in use by Apache Kafka workers')
  expect((await ottla.ask('GET', '/health'))[0]).toBe(503)
  await expect.poll(status, poll).toMatchObject({ state: 'RUNNING', worker_id: new URL(kafka.url).host })

  await kafka.stop()
  await expect.poll(status, poll).toMatchObject({ state: 'RUNNING', worker_id: new URL(ottla.url).host })
  expect((await ottla.ask('GET', '/health'))[0]).toBe(200)
  const config = join(dir, `mixed-${new URL(kafka.url).port}.properties`)
  const refused = await runCommand('java', [...JVM, ...kafkaWorker(), config], { timeoutMs: 2 * LIMIT_MS })
  expect([refused.code, refused.stderr]).toEqual([1, expect.stringContaining('InconsistentGroupProtocolException')])
  await ottla.stop()
}

function readOr(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}

afterAll(async () => {
  await broker.kill()
})

test('the HTTP interface gives the same responses', sameResponses)
test('workers of both programs take over from each other', takeover)
test('a group admits only the kind of worker that joined first', refusesMixedGroup)
