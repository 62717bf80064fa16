/** Reads from a remote store, and what they do to the latency of new records. Apache Kafka has Aiven's plug-in. */
import { spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { install } from '../interop/harness/install.ts'
import { until } from '../interop/harness/process.ts'
import { aivenSettings } from '../interop/harness/targets/tiering.ts'
import { inTurn } from './in-turn.ts'
import type { Drive } from './replication.ts'
import { writeRows } from './report.ts'
import { type ServerKind, startServer, touchMemory } from './servers.ts'

const RECORDS = 1_000_000
const RECORD_BYTES = 1024
const RATE = 2000
const LIMIT_MS = 300_000
/** The same memory and the same read-ahead as Ottla. By default, the plug-in has no cache. */
const CACHE = {
  'rsm.config.fetch.chunk.cache.class': 'io.aiven.kafka.tieredstorage.fetch.cache.MemoryChunkCache',
  'rsm.config.fetch.chunk.cache.size': String(256 << 20),
  'rsm.config.fetch.chunk.cache.prefetch.max.size': String(8 << 20),
}

/** Writes the section about tiered storage into the page `out`. `driver` is the program that `drive` runs. */
export async function tiering(work: string, pairs: number, drive: Drive, driver: string, out: string): Promise<void> {
  install(['kafka-4.3.1', 'aiven-tiering'])
  const both = await inTurn('tiering', pairs, (kind, run) => measure(kind, join(work, run), drive, driver))
  const text = [
    `librdkafka reads ${RECORDS.toLocaleString('en')} records of 1 KiB that are only in the store. Apache Kafka is 4.3.1, with Aiven's plug-in 1.0.0 and a cache of the same size as Ottla's.`,
    'The store is a folder in the page cache, so the rows show the work of the broker, and not the latency of S3.',
  ]
  const policy = 'os on both sides'
  const during = `end to end at ${RATE.toLocaleString('en')} records a second during remote reads`
  writeRows(out, '## Tiered storage', text, [
    { what: 'remote reads, MB/s', policy, better: 'more', goal: 1.5, ...both((one) => one.mbPerSecond) },
    { what: `${during}, p99, µs`, policy, better: 'less', goal: 1, ...both((one) => one.busyUs) },
    {
      what: `${during}, p99 divided by the p99 without them`,
      policy,
      better: 'less',
      goal: 1,
      ...both((one) => one.busyUs / one.quietUs),
    },
  ])
}

async function measure(kind: ServerKind, dir: string, drive: Drive, driver: string) {
  const settings = Object.entries({ ...aivenSettings(join(dir, 'bucket'), 1), ...CACHE })
  const lines = settings.map(([key, value]) => `${key}=${value}`)
  const server = await startServer(kind === 'kafka' ? 'kafka-4.3.1' : kind, dir, false, lines)
  const { bootstrap } = server
  const p99 = (topic: string, seconds: number): number => {
    drive('first-ack', bootstrap, topic, LIMIT_MS)
    return drive('latency', bootstrap, topic, RATE * seconds, RATE)['p99Us']!
  }
  try {
    p99('warm-up', 30)
    await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
    const { topics, offsets } = kafka.admin()
    const configs = {
      'remote.storage.enable': 'true',
      'local.retention.ms': '1000',
      'segment.bytes': String(128 << 20),
    }
    await topics.create({ name: 'history', partitions: 1, configs })
    drive('produce', bootstrap, 'history', RECORDS, RECORD_BYTES)
    const isRemote = async () => (await offsets.list('history', 'local-start'))[0]!.offset >= RECORDS || undefined
    await until('all records are remote', LIMIT_MS, isRemote)
    touchMemory()
    const read = ['consume', bootstrap, 'history', String(RECORDS)]
    drive(...read)
    const mbPerSecond = drive(...read)['mbPerSecond']!
    const quietUs = p99('quiet', 5)
    const reader = spawn('sh', ['-c', 'while "$0" "$@"; do :; done', driver, ...read], {
      stdio: 'ignore',
      detached: true,
    })
    try {
      return { mbPerSecond, quietUs, busyUs: p99('busy', 5) }
    } finally {
      process.kill(-reader.pid!, 'SIGKILL')
    }
  } finally {
    await server.stop()
    rmSync(dir, { recursive: true, force: true })
  }
}
