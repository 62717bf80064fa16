/**
 * Flips every bit of the files in a log directory, and truncates each file at every byte. Then it compares the broker's
 * responses with those before the damage. `recovery/crash-campaign.test-support.ts` does the same for the segments that
 * recovery scans.
 */
import { DiskError, MetricRegistry, silentLogger } from '@ottla/base'
import { MemoryDisk, SimClock, SimRandom } from '@ottla/io-sim'
import { batchBaseOffset, ErrorCode } from '@ottla/protocol'
import { LogDir } from '../directory/log-dir.ts'
import { CLEAN_SHUTDOWN_FILE, writeMetaProperties } from '../directory/meta-properties.ts'
import { LogManager } from '../manager/log-manager.ts'
import type { PartitionLog } from '../partition-log.ts'
import { LOG_SUFFIX } from '../segment/format.ts'
import { batch, config, turn } from '../testkit.test-support.ts'
import type { LogWorld, TimestampOffset } from '../types.ts'

const DIR = '/logs'
const TOPIC_ID = 'ZuH1bTDpQdGRAxe4S5-sdw'
const TIME = 1_767_225_600_000
/** Records below this offset were deleted. */
export const START = 13
const SMALL = config({ segmentBytes: 1200, indexIntervalBytes: 150, retentionMs: -1 })
/** Producers of transactions; number 3 leaves one open. */
const ABORTING = 101
const COMMITTING = 102
const OPEN = 103

/** Stands for a response with an error. */
const FAILED = 'failed'

export type Files = ReadonlyMap<string, Buffer>

interface Opened {
  readonly manager: LogManager
  readonly log: PartitionLog | null
}

/** Everything that a client can see of the partition, one line for each request. */
export type Observed = Readonly<Record<string, string>>

function worldOn(disk: MemoryDisk, clock: SimClock): LogWorld {
  return { clock, random: new SimRandom(1), disk, logger: silentLogger, metrics: new MetricRegistry() }
}

async function openDir(disk: MemoryDisk, clock: SimClock): Promise<Opened> {
  const world = worldOn(disk, clock)
  const dir = await LogDir.open({ path: DIR, world })
  const manager = await LogManager.open({ dirs: [dir], configFor: () => SMALL, world })
  return { manager, log: manager.get('t', 0) }
}

/** Several segments with every kind of file beside them, closed cleanly. */
export async function makeSample(): Promise<Files> {
  const clock = new SimClock({ barrier: turn })
  const disk = new MemoryDisk(clock)
  await disk.makeDir(DIR)
  const identity = { version: 1, clusterId: 'AAAAAAAAAAAAAAAAAAAAAg', nodeId: 1, directoryId: TOPIC_ID } as const
  await writeMetaProperties(disk, DIR, identity)
  const { manager } = await openDir(disk, clock)
  const log = await manager.create('t', 0, TOPIC_ID)
  for (let i = 0; i < 30; i++) fill(log, i)
  log.updateHighWatermark(log.endOffset)
  await log.deleteRecordsTo(START)
  await clock.drive(manager.shutdown(1234))
  const files = new Map<string, Buffer>()
  const walk = async (path: string): Promise<void> => {
    for (const entry of await disk.list(path)) {
      const inner = `${path}/${entry.name}`
      if (entry.isDirectory) {
        await walk(inner)
      } else {
        const file = await disk.open(inner, 'read')
        const bytes = Buffer.alloc(file.openedSize)
        await file.read(bytes, 0)
        await file.close()
        if (entry.name !== '.lock') files.set(inner, bytes)
      }
    }
  }
  await walk(DIR)
  return files
}

/**
 * One batch: of an idempotent producer, of a transaction, or a marker. Every fifth one has an earlier timestamp than
 * those before it.
 */
function fill(log: PartitionLog, i: number): void {
  const leaderEpoch = 2 + 3 * Math.floor(i / 10)
  const time = TIME + 100 * (i % 5 === 4 ? i - 3 : i)
  if (i % 9 === 8) {
    const producerId = i % 18 === 8 ? ABORTING : COMMITTING
    const marker = { producerId, producerEpoch: 0, committed: producerId === COMMITTING, coordinatorEpoch: 3 }
    log.appendEndTxnMarker({ ...marker, leaderEpoch })
    return
  }
  const kind = i % 3
  const producerId = kind === 0 ? 7 : i % 18 < 9 ? ABORTING : i > 27 ? OPEN : COMMITTING
  const values = [`value ${i} ${'x'.repeat(10 * (i % 7))}`, `twin ${i}`]
  const options = kind === 0 ? {} : { producerId, producerEpoch: 0, transactional: true }
  log.append(batch(values, options, time), { origin: 'coordinator', leaderEpoch })
}

async function diskWith(files: Files, clock: SimClock): Promise<MemoryDisk> {
  const disk = new MemoryDisk(clock)
  await disk.makeDir(DIR)
  await disk.makeDir(`${DIR}/t-0`)
  for (const [path, bytes] of files) {
    const file = await disk.open(path, 'replace')
    if (bytes.length > 0) await file.write([bytes], 0)
    await file.close()
  }
  return disk
}

/**
 * Opens the directory and makes all requests. null if the directory or the partition is refused. Throws on unexpected
 * errors.
 */
export async function observe(files: Files): Promise<Observed | null> {
  const clock = new SimClock({ barrier: turn })
  let opened: Opened
  try {
    opened = await openDir(await diskWith(files, clock), clock)
  } catch (error) {
    if (error instanceof DiskError || !(error instanceof Error) || error.name !== 'Error') throw error
    return null
  }
  const { log } = opened
  if (log === null) throw new Error('the partition is not there')
  if (log.state === 'corrupt') return null
  log.reportAnomalies(SMALL)
  // A leader without followers commits everything that is on the disk.
  log.updateHighWatermark(log.endOffset)
  const seen: Record<string, string> = {
    ends: `${log.logStartOffset} ${log.endOffset} ${log.lastStableOffset} ${log.topicId}`,
    producers: JSON.stringify(log.activeProducers().sort((a, b) => a.producerId - b.producerId)),
    aborted: JSON.stringify(log.abortedTransactions(log.logStartOffset, log.endOffset)),
  }
  for (let offset = START; offset < log.endOffset; offset += 4) {
    seen[`aborted at ${offset}`] = JSON.stringify(log.abortedTransactions(offset, offset + 2))
    seen[`epoch of ${offset}`] = String(log.epochForOffset(offset))
  }
  for (let epoch = 0; epoch < 14; epoch += 2) {
    seen[`end of epoch ${epoch}`] = JSON.stringify(log.endOffsetForEpoch(epoch))
  }
  for (let time = TIME - 150; time < TIME + 3300; time += 250) {
    seen[`time ${time}`] = await searchResult(log.offsetForTimestamp(time))
  }
  seen['max timestamp'] = await searchResult(log.offsetOfMaxTimestamp())
  seen['records'] = await consume(log)
  for (let offset = log.logStartOffset; offset < log.endOffset; offset += 3) {
    const { chunks, nextOffset, errorCode } = await log.read(offset, 1)
    const first = chunks.length === 0 ? -1 : batchBaseOffset(chunks[0]!, 0)
    seen[`read ${offset}`] = errorCode === ErrorCode.NONE ? `${first} ${nextOffset}` : FAILED
  }
  const isDamaged = log.damage !== null
  await log.abandon()
  if (Object.values(seen).includes(FAILED) && !isDamaged) throw new Error('a request failed without a damage report')
  return seen
}

function searchResult(search: Promise<TimestampOffset | null>): Promise<string> {
  return search.then(JSON.stringify, (error: unknown) => {
    if (error instanceof DiskError) return FAILED
    throw error
  })
}

/** All bytes that a consumer receives before it reaches the end or has to wait. */
async function consume(log: PartitionLog): Promise<string> {
  let received = ''
  for (let offset = log.logStartOffset; offset < log.endOffset;) {
    const { chunks, nextOffset, errorCode } = await log.read(offset, 1 << 20)
    if (errorCode !== ErrorCode.NONE) return FAILED
    if (chunks.length === 0) break
    received += Buffer.concat(chunks).toString('latin1')
    offset = nextOffset
  }
  return received
}

/** The files after an unclean shutdown: only the marker is missing. */
export function uncleanly(files: Files): Files {
  return new Map([...files].filter(([path]) => !path.endsWith(CLEAN_SHUTDOWN_FILE)))
}

export interface DamageTally {
  cases: number
  same: number
  refused: number
  /** Wrong answers that nobody can recognize as wrong: see README.md, and `allowed`. */
  other: number
}

/** The number of wrong responses that damage to a file may cause, and the requests that may get them. */
export interface Allowed {
  readonly file: RegExp
  readonly questions: RegExp
}

/**
 * Flips every `step`th bit of the file and truncates it at every byte. Throws at the first wrong response that
 * `allowed` does not list, and on unexpected errors. Only damage to a segment may make a request fail.
 */
export async function damageFile(
  files: Files,
  path: string,
  step: number,
  allowed: readonly Allowed[],
  isCovered: (damaged: Buffer) => boolean = () => true,
): Promise<DamageTally> {
  const bytes = files.get(path)!
  const before = (await observe(files))!
  const questions = allowed.filter(({ file }) => file.test(path)).map((one) => one.questions)
  const tally = { cases: 0, same: 0, refused: 0, other: 0 }
  const findAnomaly = async (name: string, damaged: Buffer): Promise<void> => {
    tally.cases++
    const seen = await observe(new Map([...files, [path, damaged]]))
    if (seen === null) {
      tally.refused++
      return
    }
    const other = Object.keys({ ...before, ...seen }).filter((question) => before[question] !== seen[question])
    if (other.length === 0) tally.same++
    else tally.other++
    for (const question of other) {
      if (questions.some((pattern) => pattern.test(question))) continue
      if (seen[question] === FAILED && path.endsWith(LOG_SUFFIX)) continue
      throw new Error(`${path}, ${name}: ${question}: ${seen[question]} instead of ${before[question]}`)
    }
  }
  for (const damaged of [...damagesOf(bytes, step)].filter(isCovered)) {
    await findAnomaly(`${damaged.length} bytes, ${damaged.toString('hex')}`, damaged)
  }
  return tally
}

/** Copies with every `step`th bit flipped, and copies truncated at every byte. */
export function* damagesOf(bytes: Buffer, step = 1): Generator<Buffer> {
  for (let bit = 0; bit < 8 * bytes.length; bit += step) {
    const damaged = Buffer.from(bytes)
    damaged[bit >> 3]! ^= 1 << (bit & 7)
    yield damaged
  }
  for (let cut = 0; cut < bytes.length; cut++) yield bytes.subarray(0, cut)
}
