// Two processes of `ottla/streams` with two threads each add up many numbers, by key and by window, with
// exactly_once_v2 and their state on disk. One of them is killed ten times (kill -9), and starts again. Each number
// must be in each of its sums exactly once. The sums by window go through the record cache, and those by key do not.

import { join } from 'node:path'
import { Kafka, string, topic } from '@ottla/client'
import { long } from '@ottla/streams'
import { afterAll, expect, test } from 'vitest'
import { interopDir } from '../harness/cache.ts'
import { groupProtocol, sized } from '../harness/options.ts'
import { type Child, sleep, startChild } from '../harness/process.ts'
import { freshStart } from '../harness/targets/ottla.ts'

const RECORDS = sized(200_000, 1_000_000)
const KILLS = 10
const PARTITIONS = 4
/** The test fails if there is no new result for this time, in ms. */
const STILL_MS = 240_000

const form = { key: string(), value: long() }
const target = await freshStart({
  // On a busy machine, the broker must not count as dead.
  'broker.session.timeout.ms': 300_000,
  'group.min.session.timeout.ms': 1000,
  'group.initial.rebalance.delay.ms': 0,
  'group.streams.initial.rebalance.delay.ms': 0,
  'group.streams.min.session.timeout.ms': 1000,
  'group.streams.session.timeout.ms': 6000,
  'group.streams.min.heartbeat.interval.ms': 200,
  'group.streams.heartbeat.interval.ms': 200,
})
const kafka = new Kafka({ brokers: [target.bootstrap] })
await kafka.admin().topics.create(['numbers', 'sums'].map((name) => ({ name, partitions: PARTITIONS })))

interface Sum {
  total: number
  /** The number of records in the sum. */
  count: number
}

function add(sums: Map<string, Sum>, key: string, total: (before: number) => number): void {
  const sum = sums.get(key) ?? { total: 0, count: 0 }
  sums.set(key, { total: total(sum.total), count: sum.count + 1 })
}

const expected = new Map<string, Sum>()
const start = Date.now() - RECORDS
const producer = kafka.producer()
let sent = 0

async function sendUpTo(end: number): Promise<void> {
  const records = []
  for (; sent < end; sent++) {
    const [key, value, timestamp] = [String(1000 + ((sent * 7919) % 9000)), 1 + (sent % 997), start + sent]
    const group = key.slice(-3)
    for (const id of [group, `${group}@${timestamp - (timestamp % 100_000)}`]) add(expected, id, (sum) => sum + value)
    records.push({ key, value, timestamp })
  }
  await producer.sendBatch(topic('numbers', form), records)
}

const found = new Map<string, Sum>()
const isCached = (key: string): boolean => key.includes('@')
const repeated: string[] = []
/** Only those without the cache. */
let results = 0
const reader = kafka.consumer({
  topics: [topic('sums', form)],
  autoOffsetReset: 'earliest',
  isolationLevel: 'read_committed',
})
const reading = reader.run({
  eachBatch: ({ records }) => {
    for (const { key, value } of records) {
      if (value! <= (found.get(key!)?.total ?? 0)) repeated.push(`${key} is ${value} again`)
      add(found, key!, () => value!)
      if (!isCached(key!)) results++
    }
  },
})

const program = join(interopDir, 'streams', 'sums-application.ts')
const launch = (n: number): Child =>
  startChild(process.execPath, [program, target.bootstrap, join(target.dir, `state-${n}`), groupProtocol])
const children = [launch(0), launch(1)]

async function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  let [before, since] = [results, Date.now()]
  while (!(await isDone())) {
    if (results > before) [before, since] = [results, Date.now()]
    if (Date.now() - since > STILL_MS || children.some((child) => child.ended())) {
      throw new Error(
        `${what} has not happened, after ${results} results:\n${children.map((one) => one.output()).join('\n')}`,
      )
    }
    await sleep(10)
  }
}

async function allThreadsWork(): Promise<boolean> {
  const [group] = await kafka
    .admin()
    .groups.describe('adder')
    .catch(() => [])
  await sleep(100)
  const isShared = group?.members.length === 4 && group.members.every(({ assignment }) => assignment.length > 0)
  return isShared && group.type === groupProtocol
}

afterAll(() => kafka.close())

test(`the sums of ${RECORDS} records are exact after ${KILLS} kills in a ${groupProtocol} group`, async () => {
  await until('the start of all threads', allThreadsWork)
  const part = Math.ceil(RECORDS / (KILLS + 1))
  for (let kill = 0; kill < KILLS; kill++) {
    // Each record has one such result. The kill comes in the middle of a part, while transactions are open.
    const middle = sent + part / 4
    const sending = sendUpTo(sent + part)
    await until(`kill ${kill + 1}`, () => results >= middle)
    const n = kill % 2
    children[n]!.process.kill('SIGKILL')
    console.log(`killed process ${n} after ${results} of ${sent} results`)
    await children[n]!.exited
    children[n] = launch(n)
    await sending
    // Otherwise the next kill could hit a process that has no tasks yet.
    await until('the return of the process', async () => results >= sent && (await allThreadsWork()))
  }
  await sendUpTo(RECORDS)
  await until('the last result', () => results >= RECORDS)
  await until('the last window', () => [...expected].every(([key, { total }]) => (found.get(key)?.total ?? 0) >= total))
  for (const child of children) child.process.kill('SIGKILL')
  await reader.close()
  await reading

  const wrong = [...new Set([...expected.keys(), ...found.keys()])].flatMap((key) => {
    const [should, is] = [expected, found].map((sums) =>
      JSON.stringify(isCached(key) ? sums.get(key)?.total : sums.get(key)),
    )
    return should === is ? [] : `${key} is ${is}, not ${should}`
  })
  expect([...wrong, ...repeated]).toEqual([])
})
