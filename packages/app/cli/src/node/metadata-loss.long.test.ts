/** Damages the files of a cluster's only node, and runs the command that the node names. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '@ottla/io-node/test-support'
import { batchLeaderEpoch, batchProducerId, batchSizeInBytes } from '@ottla/protocol'
import { parseSnapshotId, snapshotFileName } from '@ottla/raft'
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest'
import { Ottla, ottla, removeScratch, scratchDir } from '../child.test-support.ts'
import { output, run, runWith } from '../commands.test-support.ts'

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 })

const dir = scratchDir()
const port = await freePort(2)
const LOGS = join(dir, 'logs')
const METADATA = join(LOGS, '__cluster_metadata-0')
const SEGMENT = '00000000000000000000.log'
const CONFIG_FILE = join(dir, 'server.properties')
const CONFIG = ['-c', CONFIG_FILE]
const CLIENT = ['-b', `127.0.0.1:${port}`]

async function withNode(work: () => Promise<void>): Promise<void> {
  const node = new Ottla(['start', ...CONFIG])
  try {
    await node.says('ready in')
    await work()
  } finally {
    node.child.kill('SIGTERM')
    await node.ended
  }
}

function damage(name: string, change: (bytes: Buffer) => Buffer): void {
  writeFileSync(join(METADATA, name), change(readFileSync(join(METADATA, name))))
}

function zeroTopicName(bytes: Buffer): Buffer {
  return bytes.fill(0, bytes.indexOf('orders'), bytes.indexOf('orders') + 6)
}

async function expectService(retentionMs: string): Promise<void> {
  await withNode(async () => {
    expect(await runWith('second\n', 'produce', 'orders', ...CLIENT)).toMatchObject({ code: 0 })
    expect(await output('consume', 'orders', '-e', ...CLIENT)).toMatch(/first.*second/s)
    expect(await output('topic', 'describe', 'orders', ...CLIENT)).toMatch(new RegExp(`retention.ms\\W+${retentionMs}`))
  })
  expect(readdirSync(LOGS).filter((name) => name.endsWith('-stray'))).toEqual([])
  const log = readFileSync(join(LOGS, 'orders-0', SEGMENT))
  const second = batchSizeInBytes(log, 0)
  expect(batchLeaderEpoch(log, second)).toBeGreaterThan(batchLeaderEpoch(log, 0))
  expect(batchProducerId(log, second)).toBeGreaterThan(batchProducerId(log, 0))
}

beforeAll(async () => {
  writeFileSync(
    CONFIG_FILE,
    `process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=127.0.0.1:${port + 1}
listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}
controller.listener.names=CONTROLLER
log.dirs=${LOGS}`,
  )
  await withNode(async () => {
    await output('topic', 'create', 'orders', '--partitions', '1', '-c', 'retention.ms=987654321', ...CLIENT)
    await output('topic', 'create', 'empty', '--partitions', '3', ...CLIENT)
    await runWith('first\n', 'produce', 'orders', ...CLIENT)
  })
  cpSync(LOGS, join(dir, 'intact'), { recursive: true })
})

beforeEach(() => {
  rmSync(LOGS, { recursive: true })
  cpSync(join(dir, 'intact'), LOGS, { recursive: true })
})

afterAll(removeScratch)

it('previews the loss of a topic record, and adopts the topic from its directory', async () => {
  damage(SEGMENT, zeroTopicName)
  const files = readdirSync(METADATA)
  expect(await run('storage', 'recover', ...CONFIG)).toMatchObject({ code: 1 })
  expect(await output('storage', 'accept-loss', '--dry-run', ...CONFIG)).toMatch(/offsets \d+-\d+.*orders: adopted/s)
  expect(readdirSync(METADATA)).toEqual(files)
  expect((await ottla(['start', ...CONFIG])).err).toContain('`ottla storage accept-loss')
  await output('storage', 'accept-loss', '--yes', ...CONFIG)
  expect(await run('storage', 'recover', ...CONFIG)).toMatchObject({ code: 0 })
  await expectService('-1')
})

it('completes a rebuild that was interrupted before the old files were set aside', async () => {
  damage(SEGMENT, (bytes) => bytes.fill(0, 0, 300))
  await output('storage', 'accept-loss', '--yes', ...CONFIG)
  const aside = readdirSync(METADATA).find((name) => name.startsWith('set-aside'))!
  cpSync(join(METADATA, aside, SEGMENT), join(METADATA, `${SEGMENT}.corrupt`))
  await output('storage', 'accept-loss', '--yes', ...CONFIG)
  await expectService('-1')
})

it('rebuilds a deleted metadata directory', async () => {
  rmSync(METADATA, { recursive: true })
  expect(await output('storage', 'accept-loss', '--yes', ...CONFIG)).toContain('empty: adopted with 3 partitions')
  await expectService('-1')
})

it('reports the partitions that an adopted topic lacks', async () => {
  for (const path of [METADATA, join(LOGS, 'empty-1')]) rmSync(path, { recursive: true })
  await output('storage', 'accept-loss', '--yes', ...CONFIG)
  await withNode(async () => expect((await run('cluster', 'health', ...CLIENT)).out).toMatch(/empty-1 +data loss/))
})

it('loses nothing if only quorum-state and a snapshot are damaged', async () => {
  damage('quorum-state', (bytes) => bytes.subarray(0, 10))
  damage('00000000000000000000-0000000000.checkpoint', (bytes) => bytes.subarray(0, 10))
  expect(await output('storage', 'accept-loss', '--yes', ...CONFIG)).toContain('No metadata record is lost')
  await expectService('987654321')
})

it('refuses to guess the partitions of other brokers', async () => {
  damage(SEGMENT, zeroTopicName)
  const controllerOnly = join(dir, 'controller.properties')
  writeFileSync(controllerOnly, readFileSync(CONFIG_FILE, 'utf8').replace(/broker,|PLAINTEXT:[^,]+,/g, ''))
  expect((await run('storage', 'accept-loss', '--yes', '-c', controllerOnly)).err).toContain('other brokers')
})

it('restores a changed cluster id', async () => {
  const path = join(LOGS, 'meta.properties')
  const clusterId = /cluster\.id=(.*)/.exec(readFileSync(path, 'utf8'))![1]!
  writeFileSync(path, readFileSync(path, 'utf8').replace(clusterId, 'changed'))
  await output('storage', 'restore-identity', '--yes', ...CONFIG)
  expect(readFileSync(path, 'utf8')).toContain(clusterId)
})

it('falls back to an older snapshot', async () => {
  damage('quorum-state', (bytes) => bytes.subarray(0, 10))
  await output('storage', 'accept-loss', '--yes', ...CONFIG)
  await withNode(async () => {
    await output('topic', 'create', 'later', ...CLIENT)
  })
  const older = readdirSync(METADATA).flatMap((name) => parseSnapshotId(name) ?? [])[0]!
  writeFileSync(join(METADATA, snapshotFileName({ ...older, offset: older.offset + 1 })), 'damaged')
  expect(await output('storage', 'accept-loss', '--yes', ...CONFIG)).toContain('No metadata record is lost')
  await expectService('987654321')
})
