// Ottla's MirrorMaker takes over from that of Apache Kafka, and hands back. The target is Apache Kafka.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { expect, onTestFinished, test } from 'vitest'
import { classes, jars, rootDir } from '../harness/cache.ts'
import { type Child, killChild, outsideStart, runCommand, startChild, stopChild, until } from '../harness/process.ts'
import { freshKafka, JVM } from '../harness/targets/kafka.ts'
import { freshStart, runOttla } from '../harness/targets/ottla.ts'
import type { Target } from '../harness/targets/target.ts'
import { SHORT_GROUP_SESSIONS, SHORT_SESSIONS } from './workers.ts'

const LIMIT_MS = 120_000
const JAVA = [
  ...JVM,
  '-Dorg.slf4j.simpleLogger.defaultLogLevel=error',
  '-cp',
  `${classes('mirror-4.3.1')}:${jars('mirror-4.3.1')}`,
]
const TOPICS = 'checkpoints.topic heartbeats.topic offset-syncs.topic offset.storage status.storage config.storage'

function kept(target: Target): Target {
  onTestFinished(async () => {
    await target.kill()
    rmSync(target.dir, { recursive: true, force: true })
  })
  return target
}

function writeFile(a: Target, b: Target): string {
  const file = join(a.dir, 'mm2.properties')
  const lines = [
    'clusters = A, B',
    `A.bootstrap.servers = ${a.bootstrap}`,
    `B.bootstrap.servers = ${b.bootstrap}`,
    'A->B.enabled = true',
    'A->B.topics = orders',
    'B.exactly.once.source.support = enabled',
    'A.consumer.isolation.level = read_committed',
    'B.plugin.discovery = service_load',
    'B.scheduled.rebalance.max.delay.ms = 0',
    'dedicated.mode.enable.internal.rest = false',
    'sync.group.offsets.enabled = true',
    'replication.factor = 1',
    'offset.storage.partitions = 1',
    ...TOPICS.split(' ').map((name) => `${name}.replication.factor = 1`),
    ...['emit.checkpoints', 'sync.group.offsets', 'refresh.groups', 'refresh.topics'].map(
      (name) => `${name}.interval.seconds = 1`,
    ),
    ...Object.entries(SHORT_SESSIONS).map(([name, value]) => `B.${name} = ${value}`),
  ]
  writeFileSync(file, `${lines.join('\n')}\n`)
  return file
}

function start(kind: 'kafka' | 'ottla', file: string, ...more: string[]): Child {
  const child =
    kind === 'kafka'
      ? startChild('java', [...JAVA, 'org.apache.kafka.connect.mirror.MirrorMaker', file, ...more])
      : startChild(process.execPath, [join(rootDir, 'packages/app/cli/src/main.ts'), 'mirror-maker', file, ...more])
  onTestFinished(() => killChild(child))
  return child
}

async function startClusters() {
  const a = kept(await freshStart(SHORT_GROUP_SESSIONS, 'AAAAAAAAAAAAAAAAAAAAAg'))
  const b = kept(await outsideStart(freshKafka('4.4.0', { 'group.min.session.timeout.ms': '1000' })))
  const [atA, atB] = [new Kafka({ brokers: [a.bootstrap] }), new Kafka({ brokers: [b.bootstrap] })]
  onTestFinished(async () => {
    await Promise.all([atA.close(), atB.close()])
  })
  await atA.admin().topics.create({ name: 'orders', partitions: 1 })
  const producer = atA.producer()
  /** The offset in the target of each record of the source. */
  const copies: { readonly value: number; readonly offset: number }[] = []
  let sent = 0
  const send = async (count: number): Promise<void> => {
    await producer.sendBatch(
      'orders',
      Array.from({ length: count }, () => ({ value: String(sent++) })),
    )
  }
  const arrived = async (by: Child): Promise<void> => {
    await until(
      'the topic',
      LIMIT_MS,
      async () => (await atB.admin().topics.list()).find(({ name }) => name === 'A.orders'),
      () => by.output(),
    )
    await using consumer = atB.consumer({ isolationLevel: 'read_committed' })
    consumer.assign([{ topic: 'A.orders', partition: 0, offset: (copies.at(-1)?.offset ?? -1) + 1 }])
    const reading = consumer.run(({ value, offset }) => copies.push({ value: Number(value), offset }))
    await until(
      'all records',
      LIMIT_MS,
      () => (copies.at(-1)?.value === sent - 1 ? true : undefined),
      () => by.output(),
    )
    consumer.stop()
    await reading
    expect(copies.map(({ value }) => value)).toEqual(Array.from({ length: sent }, (_, at) => at))
  }
  return { a, b, atA, atB, copies, send, arrived }
}

test('takes over from Java exactly once, RemoteClusterUtils reads its checkpoints, and Java takes over again', async () => {
  const { a, b, atA, atB, copies, send, arrived } = await startClusters()
  const file = writeFile(a, b)
  await send(500)
  const java = start('kafka', file, '--clusters', 'B')
  await arrived(java)
  await send(500)
  await killChild(java)

  const killed = start('ottla', file)
  await arrived(killed)
  await send(1000)
  await arrived(killed)
  // Group 150 is among the records that Java has copied. Its syncs allow no exact translation.
  const groups = [150, 1150, 1990, 2000]
  for (const offset of groups) await atA.admin().groups.commit(`g${offset}`, { topic: 'orders', partition: 0, offset })
  const exact = [copies[1150]!.offset, copies[1990]!.offset, copies[1999]!.offset + 1]
  let committed: number[] = []
  const isSynced = async (): Promise<true | undefined> => {
    committed = (await Promise.all(groups.map((one) => atB.admin().groups.committed(`g${one}`))))
      .flat()
      .map(({ offset }) => offset)
    return committed.length === groups.length && String(committed.slice(1)) === String(exact) ? true : undefined
  }
  await until(
    'the offsets of the groups',
    LIMIT_MS,
    isSynced,
    () => `${committed.join()} for ${exact.join()}\n${killed.output()}`,
  )
  expect(committed[0]).toBeLessThanOrEqual(copies[150]!.offset)
  await until('heartbeats', LIMIT_MS, async () =>
    (await atB.admin().topics.list()).find(({ name }) => name === 'A.heartbeats'),
  )
  const found = await runCommand('java', [...JAVA, 'Checkpoints', b.bootstrap, 'A', ...groups.map((one) => `g${one}`)])
  expect(found.stdout.trim().split('\n'), found.stderr).toEqual([
    'upstream [A]',
    'hops 1',
    ...groups.map((one, at) => `g${one} A.orders-0 ${committed[at]}`),
  ])
  expect(await runOttla(['mirror-maker', file, '--status'])).toMatch(/^A->B\n {2}waiting +\d+ records/)

  await send(5000)
  await killChild(killed)
  const stopped = start('ottla', file, '--clusters', 'B')
  await send(100)
  await arrived(stopped)
  expect(await stopChild(stopped)).toBe(0)
  await send(100)
  await arrived(start('kafka', file, '--clusters', 'B'))
})
