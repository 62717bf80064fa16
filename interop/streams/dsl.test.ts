// The same topologies with Java's TopologyTestDriver 4.4.0 and with ours. Both get the same records, also late ones and
// deletes. The descriptions, all records of output and internal topics, and the number of dropped records must be
// equal. This is done without the record cache, with it, with several records for each commit, and with evictions.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { bytes, string, topic } from '@ottla/client'
import { StreamsBuilder, type Topology } from '@ottla/streams'
import { TopologyTestDriver } from '@ottla/streams/testing'
import { beforeAll, expect, test } from 'vitest'
import { classes, jars } from '../harness/cache.ts'
import { tablesAndTopics } from './dsl/tables-and-topics.ts'
import { plainTopologies, topologies } from './dsl/topologies.ts'

interface Input {
  readonly topic: string
  readonly key: string | null
  readonly value: string | null
  readonly timestamp: number
}

interface Mode {
  readonly statestoreCacheMaxBytes: number
  readonly recordsPerCommit: number
}

const MODES = {
  'no cache': { statestoreCacheMaxBytes: 0, recordsPerCommit: 1 },
  'the defaults': { statestoreCacheMaxBytes: 10 << 20, recordsPerCommit: 1 },
  'few commits': { statestoreCacheMaxBytes: 10 << 20, recordsPerCommit: 25 },
  evictions: { statestoreCacheMaxBytes: 400, recordsPerCommit: 60 },
} satisfies Record<string, Mode>

function argumentOf({ statestoreCacheMaxBytes, recordsPerCommit }: Mode): string {
  return `${statestoreCacheMaxBytes},${recordsPerCommit}`
}

/** Many records for few keys, with times that go forward and jump back. */
function makeInput(): Input[] {
  const values = ['apple', 'banana', 'cherry', 'avocado', 'fig', null]
  const keys = ['a', 'b', 'c', 'd', 'é', null]
  let state = 7
  const next = (limit: number): number => {
    state = (state * 48271) % 2147483647
    return state % limit
  }
  return Array.from({ length: 200 }, (_, at) => ({
    topic: next(5) === 0 ? 'more' : 'words',
    key: keys[next(12) % keys.length] ?? null,
    value: values[next(values.length)] ?? null,
    timestamp: Math.max(0, at * 9 - (next(4) === 0 ? next(300) : 0)),
  }))
}

function runJava(input: readonly Input[]): Map<string, string> {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-streams-'))
  try {
    const file = join(dir, 'input')
    const line = (one: Input): string => [one.topic, one.key ?? '-', one.value ?? '-', one.timestamp].join('\t')
    writeFileSync(file, input.map(line).join('\n'))
    const path = [classes('streams-4.4.0'), jars('streams-4.4.0')].join(delimiter)
    const args = ['-XX:TieredStopAtLevel=1', `-Djava.io.tmpdir=${dir}`, '-cp', path, 'Topologies', file]
    const output = execFileSync('java', [...args, ...Object.values(MODES).map(argumentOf)], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
      maxBuffer: 64 << 20,
    })
    const parts = output.split(/^# /m).slice(1)
    return new Map(parts.map((part) => [part.slice(0, part.indexOf('\n')), part.slice(part.indexOf('\n') + 1).trim()]))
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }
}

async function runOurs(topology: Topology, input: readonly Input[], mode: Mode): Promise<string> {
  const lines = [topology.describe()]
  const driver = new TopologyTestDriver(topology, mode)
  for (const { topic: name, key, value, timestamp } of input) {
    if (!lines[0]!.includes(name)) continue
    const target = driver.createInputTopic(topic(name, { key: string(), value: string() }))
    await target.pipeInput(key, value, { timestamp, headers: { place: Buffer.from(String(timestamp)) } })
  }
  // This commits.
  await driver.advanceWallClockTime(0)
  await driver.advanceWallClockTime(1000)
  const hex = (value: Buffer | null): string => (value === null ? '-' : `x${value.toString('hex')}`)
  for (const name of driver.producedTopicNames().sort()) {
    const output = driver.createOutputTopic(topic(name, { key: bytes(), value: bytes() }))
    for (const { key, value, timestamp, headers } of await output.readRecordsToList()) {
      const extra = Object.entries(headers).map(([header, text]) => ` ${header}=${hex(text as Buffer)}`)
      lines.push(`${name} ${hex(key)} ${hex(value)} ${timestamp}${extra.join('')}`)
    }
  }
  return [...lines, `dropped ${driver.droppedRecords}`].join('\n')
}

/** Java writes the changelogs of `suppress` in the order of a hash table. So their lines are sorted. */
function comparable(text: string): string {
  const lines = text.split('\n')
  const isUnordered = (line: string): boolean => /^test-(?:\S+-store|KTABLE-SUPPRESS\S+)-changelog /.test(line)
  const sorted = lines.filter(isUnordered).sort()
  return lines.map((line) => (isUnordered(line) ? sorted.shift()! : line)).join('\n')
}

/** The last value of each key in each topic, without deleted keys, and without what only says how it came about. */
function lastValues(text: string): Map<string, string> {
  const last = new Map<string, string>()
  for (const [, name, key, value] of text.matchAll(/^(\S+) (-|x\w*) (-|x\w*) \d/gm)) {
    if (/^test-.*-(?:repartition|topic)$|SUPPRESS|SUBSCRIPTION|-store-changelog$/.test(name!)) continue
    if (value === '-') last.delete(`${name} ${key}`)
    else last.set(`${name} ${key}`, value!)
  }
  return last
}

/** Their last values depend on the changes before them, so evictions at other moments give other values. */
const SHOW_EACH_CHANGE = ['grouped table', 'suppress until a time limit', 'suppress with limits']

/** If not, the last values must be those that Java has without its cache. */
function hasSameRecords(name: string, mode: string): boolean {
  // Java's cache also keeps values that were only read. So it evicts at the same moments only if a step reads none.
  if (mode === 'evictions') return /^(?:tumbling|hopping|unlimited) windows$|^suppress until windows close$/.test(name)
  // Java's cache still has windows that its store has forgotten.
  if (name === 'cogroup with windows') return mode === 'no cache'
  // Only here do responses become stale. Ottla then subscribes again, which also shifts the driver's later commits.
  if (name === 'joins by a foreign key') return mode !== 'few commits'
  // Java joins with values that have not left the cache. In the first topology, it keeps a row that was deleted.
  return mode !== 'few commits' || !['joins of two tables', 'join with joined tables'].includes(name)
}

const input = makeInput()
let java: Map<string, string>
beforeAll(() => {
  java = runJava(input)
})

const built = Object.entries({ ...topologies, ...tablesAndTopics }).map(([name, build]) => {
  const make = (): Topology => {
    const builder = new StreamsBuilder({ value: string() })
    build(builder)
    return builder.build()
  }
  return [name, make] as const
})
for (const [name, make] of [...built, ...Object.entries(plainTopologies)]) {
  const modes = Object.entries(MODES).filter(([title]) => title !== 'evictions' || !SHOW_EACH_CHANGE.includes(name))
  test.each(modes)(`${name}: %s`, async (title, mode) => {
    const ours = await runOurs(make(), input, mode)
    const javas = (of: Mode): string => java.get(`${argumentOf(of)} ${name}`) ?? 'nothing'
    if (hasSameRecords(name, title)) expect(comparable(ours)).toBe(comparable(javas(mode)))
    else expect(lastValues(ours)).toEqual(lastValues(javas(MODES['no cache'])))
  })
}
