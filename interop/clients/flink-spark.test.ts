// Flink's exactly-once sink and Spark's source, against Apache Kafka first, and then against Ottla.
import assert from 'node:assert/strict'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { testBothServers } from '../harness/both-servers.ts'
import { classes, jars } from '../harness/cache.ts'
import type { Driver } from '../harness/drivers/driver.ts'
import { clients } from '../harness/drivers/index.ts'
import { runCommand, until } from '../harness/process.ts'
import { JVM } from '../harness/targets/kafka.ts'
import type { Target } from '../harness/targets/target.ts'

const LIMIT_MS = 400_000
const KEYS = 50
const SEGMENT_BYTES = 1024 * 1024
/** Spark uses private parts of the JDK, and refuses to start with a small heap. */
const JAVA = [
  ...JVM,
  '-Xmx1g',
  '--add-opens=java.base/sun.nio.ch=ALL-UNNAMED',
  '--add-opens=java.base/java.nio=ALL-UNNAMED',
]

/** Runs a program of `harness/java` to its end, and returns the lines that it printed. */
async function runJava(
  set: string,
  program: string,
  target: Target,
  topic: string,
  ...more: string[]
): Promise<string[]> {
  const args = [program, target.bootstrap, topic, mkdtempSync(join(target.dir, set)), ...more]
  const done = await runCommand('java', [...JAVA, '-cp', `${classes(set)}:${jars(set)}`, ...args], {
    timeoutMs: LIMIT_MS,
  })
  // Stack traces and the warnings of repeated requests would hide the first error.
  const lines = done.stderr.replaceAll(/^\t.*\n|correlation id \d+|\d+ attempts left/gm, '').split('\n')
  assert.equal(done.code, 0, `${program} ended with ${done.code}: ${[...new Set(lines)].join('\n')}`)
  return done.stdout.trimEnd().split('\n')
}

/** One line for each record of the topic, in kcat's format. */
async function read({ bootstrap }: Target, topic: string, isolation: string, format: string): Promise<string[]> {
  const args = ['-b', bootstrap, '-C', '-t', topic, '-e', '-X', `isolation.level=${isolation}`, '-f', `${format}\n`]
  const { code, stdout, stderr } = await runCommand('kcat', args)
  assert.equal(code, 0, stderr)
  return stdout.split('\n').slice(0, -1)
}

async function flink(target: Target, driver: Driver, naming: string): Promise<void> {
  const topic = `numbers-${naming}`
  await driver.call('createTopic', { topic, partitions: 3 })
  const count = Number((await runJava('flink', 'FlinkJob', target, topic, naming)).at(-1)) + 1
  const committed = await until(`all ${count} numbers are committed`, 30_000, async () => {
    const found = await read(target, topic, 'read_committed', '%s')
    return found.length >= count ? found : undefined
  })
  assert.deepEqual(
    committed.map(Number).sort((a, b) => a - b),
    Array.from({ length: count }, (_, number) => number),
  )
  const all = await read(target, topic, 'read_uncommitted', '%s')
  assert.ok(all.length > count, 'the failures left no aborted records')
}

/** Fills a compacted topic. Returns `OFFSET KEY` of each record that a reader must get after the compaction. */
async function writeGaps(driver: Driver, topic: string): Promise<string[]> {
  const configs = { 'cleanup.policy': 'compact', 'segment.bytes': `${SEGMENT_BYTES}`, 'min.cleanable.dirty.ratio': '0' }
  await driver.call('createTopic', { topic, partitions: 1, configs })
  const lastOffsets = new Map<string, number>()
  let offset = 0
  const write = async (
    end: 'commit' | 'abort' | 'open',
    keys: readonly string[],
    value = end as string,
  ): Promise<void> => {
    const records = keys.map((key) => ({ key, value, partition: 0 }))
    await driver.call('begin', { producer: topic, transactionalId: topic, topic, records })
    if (end !== 'open') await driver.call('end', { producer: topic, commit: end === 'commit' })
    if (end === 'commit') {
      for (const [at, key] of keys.entries()) lastOffsets.set(key, offset + at)
    }
    // The marker at the end of a transaction also has an offset.
    offset += keys.length + 1
  }
  const keys = (prefix: string, step = 1): string[] => Array.from({ length: KEYS }, (_, n) => `${prefix}${n * step}`)
  for (const step of [1, 2, 3]) {
    await write('commit', keys('old', step))
    await write('abort', keys('old'))
  }
  // The second of these records begins a new segment. The server does not compact that one.
  for (const key of ['large1', 'large2']) await write('commit', [key], 'x'.repeat(SEGMENT_BYTES * 0.6))
  await write('abort', keys('aborted'))
  await write('commit', keys('new'))
  await write('abort', keys('aborted'))
  await write('open', keys('open'))
  return [...lastOffsets].sort((a, b) => a[1] - b[1]).map(([key, at]) => `${at} ${key}`)
}

async function spark(target: Target, driver: Driver): Promise<void> {
  const topic = 'gaps'
  const expected = await writeGaps(driver, topic)
  await until('the topic is compacted', 60_000, async () => {
    return isDeepStrictEqual(await read(target, topic, 'read_committed', '%o %k'), expected) || undefined
  })
  assert.deepEqual(
    await runJava('spark', 'SparkReader', target, topic),
    ['batch', 'stream'].flatMap((mode) => expected.map((record) => `${mode} ${record}`)),
  )
}

function withDriver(check: (target: Target, driver: Driver) => Promise<void>): (target: Target) => Promise<void> {
  return async (target) => {
    const driver = clients.find((client) => client.name === 'java-4.4.0')!.start(target.bootstrap)
    try {
      await check(target, driver)
    } finally {
      await driver.kill()
    }
  }
}

testBothServers(
  {
    'Flink writes each number once, with new transactional ids': withDriver((...both) =>
      flink(...both, 'INCREMENTING'),
    ),
    'Flink writes each number once, with a pool of transactional ids': withDriver((...both) =>
      flink(...both, 'POOLING'),
    ),
    'Spark reads over aborted transactions and gaps of a compaction': withDriver(spark),
  },
  { 'log.cleaner.backoff.ms': '200' },
)
