/** Elections, formatting, snapshots and failures of the metadata log on a simulated machine. */

import { type Logger, silentLogger } from '@ottla/base'
import { readMetaProperties } from '@ottla/log'
import { BATCH_HEADER_SIZE, createTopicRecord, type MetadataRecord, metadataRecord } from '@ottla/protocol'
import type { LogSnapshot } from '@ottla/state-machine'
import { describe, expect, it, vi } from 'vitest'
import { readBootstrapRecords, writeBootstrapCheckpoint } from './bootstrap-checkpoint.ts'
import { DamagedMetadataError, NotFormattedError, NotVoterError } from './errors.ts'
import { type FormatOptions, type FormattedDir, formatStorage } from './format.ts'
import type { CommittedBatch } from './log-batches.ts'
import {
  CLUSTER_ID,
  DIR,
  ENDPOINTS,
  format,
  goldenFiles,
  type Machine,
  machine as makeMachine,
  type NodeOptions,
  openNode,
  remounted,
  type TestNode,
} from './machine.test-support.ts'
import { KRAFT_VERSIONS } from './quorum/core.ts'
import { votersRecordOf } from './quorum/voter-set.ts'
import { BOOTSTRAP_SNAPSHOT_ID, decodeSnapshot } from './snapshot-file.ts'
import { SnapshotStore } from './snapshot-store.ts'

const META = `${DIR}/__cluster_metadata-0`

function logMessage(n: number): MetadataRecord {
  const topicId = Buffer.from(`record ${String(n).padStart(9, '0')}`.padEnd(16)).toString('base64url')
  return metadataRecord('TopicRecord', 0, createTopicRecord({ name: `topic-${n}`, topicId }))
}

function numberOf(record: MetadataRecord): number | null {
  return record.type === 'TopicRecord' ? Number(record.record.name.slice('topic-'.length)) : null
}

function open(on: Machine, directoryId: string, options: Partial<NodeOptions> = {}): Promise<TestNode> {
  return openNode(remounted(on), directoryId, options)
}

/** The caller must move the clock. */
function formatting(on: Machine, changes: Partial<FormatOptions> = {}): Promise<FormattedDir[]> {
  const { sim, clock, random } = on
  const directories = { logDirs: [DIR], metadataLogDir: DIR }
  const identity = {
    nodeId: 1,
    clusterId: CLUSTER_ID,
    controllerEndpoints: ENDPOINTS,
    bootstrapRecords: [logMessage(0)],
  }
  return formatStorage({ disk: sim.mount(), clock, random, ...directories, ...identity, ...changes })
}

async function opened(options: Partial<NodeOptions> = {}, seed = 1) {
  const machine = makeMachine(seed)
  const directoryId = await format(machine)
  const reopen = (changes: Partial<NodeOptions> = {}) => open(machine, directoryId, { ...options, ...changes })
  return { machine, directoryId, node: await reopen(), reopen }
}

/** The state consists of the names of all topics so far. Its snapshot has one record for each name. */
function stateAt(node: TestNode, count: number): LogSnapshot<MetadataRecord> {
  return {
    lastContainedOffset: node.log.highWatermark - 1,
    lastContainedEpoch: node.term.epoch,
    lastContainedLogTimeMs: 1_795_228_200_500,
    records: Array.from({ length: count }, (_, n) => logMessage(n)),
  }
}

async function write(machine: Machine, node: TestNode, from: number, count: number): Promise<void> {
  for (let n = from; n < from + count; n++) node.term.append([logMessage(n)], machine.clock.now())
  await machine.clock.runFor(10)
}

class Follower {
  readonly batches: CommittedBatch[] = []
  readonly snapshots: LogSnapshot<MetadataRecord>[] = []
  loadSnapshot(snapshot: LogSnapshot<MetadataRecord>): void {
    this.snapshots.push(snapshot)
  }
  loadBatches(batches: readonly CommittedBatch[]): void {
    this.batches.push(...batches)
  }
  get numbers(): (number | null)[] {
    const loaded = this.snapshots.flatMap(({ records }) => records)
    return [...loaded, ...this.batches.flatMap(({ records }) => records)].map(numberOf)
  }
}

const never = (error: Error): never => {
  throw error
}

describe('elections', () => {
  it('each start begins an epoch. The voters are written to the log once, and again after the address of the node has changed', async () => {
    const { machine, node, reopen } = await opened()
    expect([node.term.epoch, node.log.endOffset]).toEqual([1, 3])
    await machine.clock.drive(node.close())
    const second = await reopen()
    expect([second.term.epoch, second.log.endOffset]).toEqual([2, 4])
    expect(second.quorum.describe()).toMatchObject({ leaderId: 1, epoch: 2, highWatermark: 4 })
    await machine.clock.drive(second.close())
    const moved = await reopen({ controllerEndpoints: [{ name: 'CONTROLLER', host: 'other', port: 1 }] })
    expect([moved.term.epoch, moved.log.endOffset]).toEqual([3, 7])
    await machine.clock.drive(moved.close())
    const same = await reopen({ controllerEndpoints: [{ name: 'CONTROLLER', host: 'other', port: 1 }] })
    expect([same.term.epoch, same.log.endOffset]).toEqual([4, 8])
  })

  it('the epoch increases even if only quorum-state or only the log has survived', async () => {
    const { machine, node, reopen } = await opened()
    await machine.clock.drive(node.close())
    machine.sim.deleteAtRest(`${META}/quorum-state`)
    const second = await reopen()
    expect(second.term.epoch).toBe(2)
    await machine.clock.drive(second.close())
    machine.sim.corrupt(`${META}/quorum-state`, (text) =>
      Buffer.from(text.toString().replace('"leaderEpoch":2', '"leaderEpoch":9')),
    )
    expect((await reopen()).term.epoch).toBe(10)
  })

  it('the epoch increases even if only the newest snapshot has survived', async () => {
    const { machine, node, reopen } = await opened()
    await machine.clock.drive(node.close())
    const second = await reopen()
    await write(machine, second, 0, 20)
    await machine.clock.drive(second.log.snapshots.write(stateAt(second, 20)))
    await machine.clock.drive(second.close())
    machine.sim.deleteAtRest(`${META}/quorum-state`)
    machine.sim.truncateAtRest(`${META}/00000000000000000000.log`, 300)
    expect((await reopen()).term.epoch).toBe(3)
  })

  it('a damaged quorum-state is an error, and is not replaced', async () => {
    const { machine, node, reopen } = await opened()
    await machine.clock.drive(node.close())
    const far = (epoch: number): string =>
      `{"leaderId":1,"leaderEpoch":${epoch},"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`
    const texts = ['', '{', '[]', 'null', '{"data_version":2}', '{"data_version":1,"leaderId":1}']
    for (const text of [...texts, far(2 ** 31 - 1), far(2 ** 31), far(1.5)]) {
      machine.sim.corrupt(`${META}/quorum-state`, () => Buffer.from(text))
      await expect(reopen()).rejects.toThrow(DamagedMetadataError)
    }
  })

  it('static voters: kraft.version 0, quorum-state of version 0, and only this node', async () => {
    const machine = makeMachine()
    const { clock } = machine
    const [made] = await clock.drive(formatting(machine, { controllerEndpoints: null }))
    expect(machine.sim.paths().map((path) => path.slice(DIR.length + 1))).toEqual([
      'bootstrap.checkpoint',
      'meta.properties',
    ])
    const { directoryId } = made!
    await expect(open(machine, directoryId)).rejects.toThrow(NotFormattedError)
    const node = await open(machine, directoryId, { staticVoters: [1] })
    expect([node.log.voters.kraftVersion, node.log.endOffset]).toEqual([0, 1])
    await clock.drive(node.close())
    const path = `${META}/quorum-state`
    expect(machine.sim.peek(path)!.toString()).toBe(
      '{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1}],"data_version":0}',
    )
    machine.sim.corrupt(path, (text) =>
      Buffer.from(text.toString().replace('[{"voterId":1}]', '[{"voterId":1},{"voterId":2}]')),
    )
    await expect(open(machine, directoryId, { staticVoters: [1] })).rejects.toThrow(NotVoterError)
  })
})

describe('formatting', () => {
  it('refuses formatted directories, or ignores them on request. Each new directory gets its own id', async () => {
    const machine = makeMachine()
    const first = await format(machine)
    const { clock } = machine
    const logDirs = [DIR, '/more']
    await expect(clock.drive(formatting(machine, { logDirs }))).rejects.toThrow('already formatted')
    const other = { logDirs, clusterId: 'other', ignoreFormatted: true }
    await expect(clock.drive(formatting(machine, other))).rejects.toThrow('belongs to cluster')
    const made = await clock.drive(formatting(machine, { logDirs, ignoreFormatted: true }))
    expect(made.map(({ dir }) => dir)).toEqual(['/more'])
    expect(made[0]!.directoryId).not.toBe(first)
    expect(machine.sim.paths().filter((path) => path.startsWith('/more/'))).toEqual([
      '/more/bootstrap.checkpoint',
      '/more/meta.properties',
    ])
  })

  it('after a power cut, the directory is formatted completely or counts as not formatted', async () => {
    let whole = 0
    for (let skip = 0; skip < 40; skip++) {
      const machine = makeMachine(skip)
      machine.sim.faults.add({ operation: ['write', 'sync', 'rename', 'syncDir'], delayMs: Infinity, skip })
      void formatting(machine)
      await machine.clock.runFor(100)
      machine.sim.powerCut()
      machine.sim.faults.clear()
      const text = machine.sim.peek(`${DIR}/meta.properties`)?.toString()
      const id = text === undefined ? await format(remounted(machine)) : /directory.id=(\S+)/.exec(text)![1]!
      if (text !== undefined) whole++
      const node = await open(machine, id)
      expect(node.log.endOffset).toBe(3)
    }
    expect(whole).toBeGreaterThan(5)
    expect(whole).toBeLessThan(35)
  })
})

describe('snapshots', () => {
  it('a reader gets the newest snapshot, and then the records after it', async () => {
    const { machine, node, reopen } = await opened()
    expect(await machine.clock.drive(node.log.snapshots.load())).toBeNull()
    await write(machine, node, 0, 2500)
    const state = stateAt(node, 2500)
    expect(await machine.clock.drive(node.log.snapshots.write(state))).toBe(true)
    expect(await machine.clock.drive(node.log.snapshots.write(state))).toBe(false)
    expect(await machine.clock.drive(node.log.snapshots.load())).toEqual(state)
    await write(machine, node, 2500, 3)
    await machine.clock.drive(node.close())
    const again = await reopen()
    const follower = new Follower()
    await machine.clock.drive(again.log.follow(follower, never))
    expect(follower.snapshots).toEqual([state])
    expect(follower.batches[0]!.baseOffset).toBe(2503)
    expect(follower.numbers).toEqual(Array.from({ length: 2503 }, (_, n) => n))
    // The snapshot contains the voters, so they are not written again.
    expect(follower.batches.at(-1)).toMatchObject({ baseOffset: 2506, lastOffset: 2506, epoch: 2 })
  })

  it('are written after a number of bytes or a time, and the state is read only then', async () => {
    const config = { maxBytesBetweenSnapshots: 2000, maxSnapshotIntervalMs: 60_000 }
    const { machine, node } = await opened({ config })
    let asked = 0
    const state = () => {
      asked++
      return stateAt(node, 1)
    }
    expect(await node.log.snapshots.maybeWrite(state)).toBe(false)
    await write(machine, node, 0, 30)
    expect(await machine.clock.drive(node.log.snapshots.maybeWrite(state))).toBe(true)
    expect(node.log.snapshots.latest).toMatchObject({ offset: 33, epoch: 1 })
    expect(await node.log.snapshots.maybeWrite(state)).toBe(false)
    await machine.clock.runFor(60_000)
    // There are no new records, so there is no new snapshot.
    expect(await node.log.snapshots.maybeWrite(state)).toBe(false)
    await write(machine, node, 30, 1)
    expect(await machine.clock.drive(node.log.snapshots.maybeWrite(state))).toBe(true)
    expect(asked).toBe(2)
  })

  it('old ones are deleted with the log before them if the files are too large. The newest one always stays', async () => {
    const config = { segmentBytes: 4000, retentionBytes: 20_000 }
    const { machine, node, reopen } = await opened({ config })
    for (let round = 0; round < 12; round++) {
      await write(machine, node, round * 50, 50)
      await machine.clock.drive(node.log.snapshots.write(stateAt(node, 1 + round)))
    }
    await machine.clock.runFor(120_000)
    const snapshots = () => machine.sim.paths().filter((path) => path.endsWith('.checkpoint') && path.startsWith(META))
    const segments = () => machine.sim.paths().filter((path) => path.endsWith('.log'))
    expect(snapshots().length).toBeLessThan(8)
    expect(segments()[0]).not.toBe(`${META}/00000000000000000000.log`)
    expect(node.log.startOffset).toBe(Number(snapshots()[0]!.slice(META.length + 1, META.length + 21)))
    await machine.clock.drive(node.close())
    const again = await reopen({ config: { ...config, retentionBytes: 0 } })
    const follower = new Follower()
    const following = await machine.clock.drive(again.log.follow(follower, never))
    expect(follower.snapshots[0]!.lastContainedOffset).toBe(602)
    await write(machine, again, 1000, 1)
    expect(follower.numbers.at(-1)).toBe(1000)
    await machine.clock.drive(again.log.snapshots.write(stateAt(again, 20)))
    expect(snapshots()).toHaveLength(1)
    following.stop()
    await write(machine, again, 1001, 1)
    expect(follower.numbers.at(-1)).toBe(1000)
  })

  it('a restart reports no damage if the log starts in the middle of a segment', async () => {
    const { machine, node, reopen } = await opened({ config: { retentionBytes: 0 } })
    await write(machine, node, 0, 20)
    await machine.clock.drive(node.log.snapshots.write(stateAt(node, 20)))
    await write(machine, node, 20, 1)
    await machine.clock.drive(node.close())
    const log = vi.fn<Logger['log']>()
    const again = await reopen({ world: { ...remounted(machine).world, logger: { ...silentLogger, log } } })
    expect(again.log.startOffset).toBe(23)
    expect(log.mock.calls.filter(([level]) => level === 'warn')).toEqual([])
  })

  it('a slow follower gets the snapshot if its next records were deleted', async () => {
    const { machine, node, reopen } = await opened({ config: { segmentBytes: 1000, retentionBytes: 0 } })
    await write(machine, node, 0, 300)
    await machine.clock.drive(node.close())
    const again = await reopen()
    const follower = new Follower()
    // The reader has read the first segment when all segments are deleted.
    machine.sim.latency = (operation) => (operation === 'read' ? 500 : 0)
    const following = again.log.follow(follower, never)
    for (let ms = 0; follower.batches.length === 0 && ms < 10_000; ms += 100) await machine.clock.runFor(100)
    expect(follower.batches.length).toBeGreaterThan(0)
    expect(follower.batches.length).toBeLessThan(100)
    const cleaning = again.log.snapshots.write(stateAt(again, 300))
    await machine.clock.runFor(120_000)
    expect(await cleaning).toBe(true)
    await following
    await write(machine, again, 300, 1)
    const last = new Set(follower.numbers)
    expect(follower.snapshots.length).toBeGreaterThan(0)
    expect([...Array(301).keys()].filter((n) => !last.has(n))).toEqual([])
  })

  it('a log is refused if records are missing between the newest snapshot and its start', async () => {
    const config = { segmentBytes: 4000, retentionBytes: 0 }
    const { machine, node, reopen } = await opened({ config })
    await write(machine, node, 0, 200)
    await machine.clock.drive(node.log.snapshots.write(stateAt(node, 1)))
    await machine.clock.drive(node.close())
    for (const path of machine.sim.paths()) {
      if (/\d\.checkpoint$/.test(path)) machine.sim.deleteAtRest(path)
    }
    await expect(reopen()).rejects.toThrow(DamagedMetadataError)
  })

  it('a message in the format before 0.11 is refused', async () => {
    const { machine, node, reopen } = await opened()
    await write(machine, node, 0, 3)
    await machine.clock.drive(node.close())
    // Magic 0, offset 100.
    const message = Buffer.from('AAAAAAAAAGQAAAAWhFqrfwAAAAAACHJlY29yZCAw/////w==', 'base64')
    machine.sim.corrupt(`${META}/00000000000000000000.log`, (bytes) => Buffer.concat([bytes, message]))
    await expect(reopen()).rejects.toThrow(DamagedMetadataError)
  })

  it('a log that ends before the newest snapshot is replaced by an empty log after it', async () => {
    const { machine, node, reopen } = await opened()
    await write(machine, node, 0, 20)
    const state = stateAt(node, 20)
    await machine.clock.drive(node.log.snapshots.write(state))
    await machine.clock.drive(node.close())
    machine.sim.truncateAtRest(`${META}/00000000000000000000.log`, 300)
    const again = await reopen()
    expect(again.log.startOffset).toBe(23)
    expect(again.log.endOffset).toBe(24)
    expect(again.term.epoch).toBe(2)
    expect(await machine.clock.drive(again.log.snapshots.load())).toEqual(state)
  })

  it('a power cut during the writing of a snapshot loses no state', async () => {
    let written = 0
    for (let skip = 0; skip < 30; skip++) {
      const config = { segmentBytes: 4000, retentionBytes: 0 }
      const { machine, node, reopen } = await opened({ config }, skip)
      await write(machine, node, 0, 100)
      machine.sim.faults.add({ operation: ['write', 'sync', 'rename', 'remove', 'syncDir'], delayMs: Infinity, skip })
      void node.log.snapshots.write(stateAt(node, 100))
      await machine.clock.runFor(100_000)
      machine.sim.powerCut()
      machine.sim.faults.clear()
      const again = await reopen()
      const follower = new Follower()
      await machine.clock.drive(again.log.follow(follower, never))
      expect(follower.numbers).toEqual(Array.from({ length: 100 }, (_, n) => n))
      expect(machine.sim.paths().some((path) => path.endsWith('.part'))).toBe(false)
      written += follower.snapshots.length
    }
    expect(written).toBeGreaterThan(10)
    expect(written).toBeLessThan(30)
  })
})

describe('failures', () => {
  it('if the disk fails, the term ends, the log refuses records, and the owner learns it once', async () => {
    const failures: Error[] = []
    const { machine, node } = await opened({ onFailure: (error) => failures.push(error) })
    const ended: number[] = []
    node.term.subscribe({
      committed: () => expect.fail('nothing was committed'),
      failed: () => expect.fail('the log does not go on'),
      ended: ({ errorCode }) => ended.push(errorCode),
    })
    machine.sim.faults.add({ operation: 'sync', code: 'EIO' })
    node.term.append([logMessage(0)], machine.clock.now())
    await machine.clock.runFor(10)
    expect(ended).toEqual([56])
    expect(node.log.highWatermark).toBe(3)
    expect(node.quorum.leader).toEqual({ leaderId: -1, epoch: 1 })
    expect(failures).toHaveLength(1)
    expect(() => node.term.append([logMessage(1)], machine.clock.now())).toThrow(
      expect.objectContaining({ errorCode: 56 }),
    )
  })

  it('a batch that is too large is refused, and nothing is appended', async () => {
    const { machine, node } = await opened()
    const records = Array.from({ length: 300 }, () =>
      metadataRecord('TopicRecord', 0, createTopicRecord({ name: 'x'.repeat(30_000) })),
    )
    expect(() => node.term.append(records, machine.clock.now())).toThrow(expect.objectContaining({ errorCode: 18 }))
    expect(node.log.endOffset).toBe(3)
  })
})

/** Removes everything that differs in each run: timestamps, checksums and ids. */
function comparable(path: string, file: Buffer, ids: readonly string[]): string {
  if (path.endsWith('.checkpoint')) {
    const copy = Buffer.from(file)
    for (let at = 0; at < copy.length; at += 12 + copy.readInt32BE(at + 8)) {
      copy.fill(0, at + 17, at + 21)
      copy.fill(0, at + 27, at + 43)
      // Key of a snapshot header: version 0, type 3. Its value ends with the timestamp.
      const header = copy.indexOf(Buffer.from('0000000316', 'hex'), at + BATCH_HEADER_SIZE)
      if (header >= 0 && header < at + 80) copy.fill(0, header + 7, header + 15)
    }
    for (const id of ids) {
      const found = copy.indexOf(Buffer.from(id, 'base64url'))
      if (found >= 0) copy.fill(0, found, found + 16)
    }
    return copy.toString('hex')
  }
  return ids.reduce((text, id) => text.replaceAll(id, '<id>'), file.toString()).replace(/^#\w.*$/m, '#<date>')
}

it('formatting writes the same files as kafka-storage format, byte for byte', async () => {
  const golden = goldenFiles('1-formatted')
  const machine = makeMachine()
  const theirRecords = decodeSnapshot(golden.get('bootstrap.checkpoint')!, 'bootstrap.checkpoint').records
  const [made] = await machine.clock.drive(formatting(machine, { bootstrapRecords: theirRecords }))
  const ours = machine.sim.paths().filter((path) => path.startsWith(`${DIR}/`))
  expect(ours.map((path) => path.slice(DIR.length + 1)).sort()).toEqual([...golden.keys()].sort())
  const theirId = /directory.id=(\S+)/.exec(golden.get('meta.properties')!.toString())![1]!
  for (const [path, content] of golden) {
    const written = machine.sim.peek(`${DIR}/${path}`)!
    expect({ path, text: comparable(path, written, [made!.directoryId]) }).toEqual({
      path,
      text: comparable(path, content, [theirId]),
    })
  }
  const properties = await machine.clock.drive(readMetaProperties(machine.sim, DIR))
  expect(properties).toEqual({ version: 1, clusterId: CLUSTER_ID, nodeId: 1, directoryId: made!.directoryId })
  expect(await machine.clock.drive(readBootstrapRecords(machine.sim, DIR))).toEqual(theirRecords)
})

it('bootstrap.checkpoint is the same after reading and writing. If it is missing, the result is null', async () => {
  const { sim, clock } = makeMachine()
  expect(await readBootstrapRecords(sim, '/nowhere')).toBeNull()
  await sim.makeDir('/some')
  await writeBootstrapCheckpoint(sim, clock, '/some', [logMessage(1), logMessage(2)])
  expect(await readBootstrapRecords(sim, '/some')).toEqual([logMessage(1), logMessage(2)])
})

it('an empty log begins with the records of the snapshot from formatting, as in Apache Kafka 4.4', async () => {
  const { sim, clock } = makeMachine()
  await sim.makeDir(`${DIR}/__cluster_metadata-0`)
  const store = await SnapshotStore.open(sim, clock, `${DIR}/__cluster_metadata-0`)
  const voters = votersRecordOf([
    { id: 1, directoryId: CLUSTER_ID, endpoints: ENDPOINTS, kraftVersions: KRAFT_VERSIONS },
  ])
  const content = { epoch: 0, lastContainedLogTimeMs: 1, quorum: { kraftVersion: 1, voters } }
  const formatted = (records: MetadataRecord[]) => store.write(BOOTSTRAP_SNAPSHOT_ID, { ...content, records })
  await formatted([])
  expect(await readBootstrapRecords(sim, DIR)).toBeNull()
  await writeBootstrapCheckpoint(sim, clock, DIR, [logMessage(1)])
  expect(await readBootstrapRecords(sim, DIR)).toEqual([logMessage(1)])
  await formatted([logMessage(2), logMessage(3)])
  expect(await readBootstrapRecords(sim, DIR)).toEqual([logMessage(2), logMessage(3)])
})

it('snapshots of Apache Kafka can be read, and are refused if they are incomplete', () => {
  const path = '__cluster_metadata-0/00000000000000000071-0000000001.checkpoint'
  const file = goldenFiles('6-metadata').get(path)!
  expect(decodeSnapshot(file, path).records).toHaveLength(35)
  for (let length = 0; length < file.length; length += 97) {
    expect(() => decodeSnapshot(file.subarray(0, length), path)).toThrow(path)
  }
  for (let at = 17; at < file.length; at += 131) {
    const flipped = Buffer.from(file)
    flipped[at]! ^= 1
    expect(() => decodeSnapshot(flipped, path)).toThrow(path)
  }
})

it('lists the epochs while a batch is not written yet', async () => {
  const { machine, node } = await opened()
  await write(machine, node, 1, 1)
  const written = node.log.epochs
  node.term.append([logMessage(2)], machine.clock.now())
  expect(node.log.flushedOffset).toBeLessThan(node.log.endOffset)
  expect(node.log.epochs).toEqual(written)
})
