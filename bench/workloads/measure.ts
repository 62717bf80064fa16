/** Runs one workload on one system: a new topic, a warm-up, and consecutive rounds under uninterrupted load. */
import { setTimeout as sleep } from 'node:timers/promises'
import { maxOf } from '@ottla/base/arrays'
import { digits } from '../report.ts'
import { compilerSeconds, machineTicks, memoryMegabytes } from '../usage.ts'
import type { Workload } from './catalog.ts'
import { type Cluster, RETENTION_CHECK_MS } from './cluster.ts'
import { checkFreeSpace, deviceWrites, evictFromPageCache, flushDirtyPages, probeFlushes } from './disk.ts'
import { LoadGenerator } from './generator.ts'
import type { DiskWrites, Interval, Measurement, Sample } from './results.ts'
import { warmUp } from './warm-up.ts'

/** Half of the shortest stall, because a probe usually starts partway through one. */
const SLOW_FLUSH_MS = 25

export interface MeasureOptions {
  /** The path of the compiled `load.go`. */
  readonly binary: string
  readonly rounds: number
  readonly seconds: number
  /** Multiplies the time limits of all warm-ups. */
  readonly warmUpFactor: number
}

export async function measure(cluster: Cluster, workload: Workload, options: MeasureOptions): Promise<Measurement> {
  const { name, scenario, singleRoundSeconds } = workload
  await using _topic = await cluster.createTopic(workload)
  if (workload.backlogRecords > 0) await new LoadGenerator(options.binary, 'fill', cluster, workload).finished()
  flushDirtyPages(cluster.dir)
  const writesBefore = deviceWrites(cluster.dir)
  await using generator = new LoadGenerator(options.binary, 'run', cluster, workload)
  await generator.ready()

  const runWindow = async (phase: string, seconds: number): Promise<Sample> => {
    checkFreeSpace(cluster.dir)
    if (scenario === 'drain') evictFromPageCache(cluster.segmentFiles(name))
    const sample = await sampleDuring(cluster, generator, workload, () =>
      scenario === 'drain'
        ? new LoadGenerator(options.binary, 'drain', cluster, workload).finished()
        : sleep(seconds * 1000),
    )
    console.log(`  ${phase}: ${progressOf(sample)}`)
    return withThroughput(sample, workload)
  }
  const maxWarmUpSeconds = workload.maxWarmUpSeconds * options.warmUpFactor
  const warmed = await warmUp((seconds) => runWindow('warm-up', seconds), workload.rate, maxWarmUpSeconds)

  await using _profile = options.rounds > 0 ? cluster.startProfile(name) : null
  const segmentsBefore = new Set(cluster.segmentFiles(name))
  // Every round must include a retention check, or the median could hide its cost.
  const seconds = Math.max(options.seconds, scenario === 'retention' ? RETENTION_CHECK_MS / 1000 + 1 : 0)
  const rounds: Sample[] = []
  while (rounds.length < (singleRoundSeconds === undefined ? options.rounds : 1)) {
    rounds.push(await runWindow(`round ${rounds.length + 1}`, singleRoundSeconds ?? seconds))
  }
  await generator[Symbol.asyncDispose]()
  const diskWrites = writesPerMegabyte(cluster.dir, writesBefore, generator.totalRecords * workload.recordBytes)
  const remaining = cluster.segmentFiles(name).filter((file) => segmentsBefore.has(file))
  const deletedSegments = segmentsBefore.size - remaining.length
  if ((scenario === 'retention' || scenario === 'compaction') && deletedSegments === 0) {
    throw new Error(`${scenario} deleted no segment during the rounds`)
  }
  return { warmUp: warmed, rounds, deletedSegments, diskWrites }
}

function writesPerMegabyte(dir: string, before: DiskWrites | null, producedBytes: number): DiskWrites | undefined {
  flushDirtyPages(dir)
  const after = deviceWrites(dir)
  if (before === null || after === null) return undefined
  const perMegabyte = (key: keyof DiskWrites): number => ((after[key] - before[key]) * 1e6) / producedBytes
  return { operations: perMegabyte('operations'), megabytes: perMegabyte('megabytes') }
}

const durationMs = ({ startMs, endMs }: Interval): number => endMs - startMs

/** Prints each stall with its time, so that it can be found in a trace or a log. */
function reportStalls(stalls: readonly Interval[], flushes: readonly Interval[]): Partial<Sample> {
  let stallsWithProbe = 0
  for (const stall of stalls) {
    const concurrent = flushes.filter(({ startMs, endMs }) => startMs < stall.endMs && endMs > stall.startMs)
    const slowestMs = maxOf(concurrent.map(durationMs))
    if (slowestMs >= SLOW_FLUSH_MS) stallsWithProbe++
    const probe = concurrent.length === 0 ? 'did not run' : `took up to ${digits(slowestMs)} ms`
    console.log(`    stall of ${durationMs(stall)} ms at ${new Date(stall.startMs).toISOString()}; the probe ${probe}`)
  }
  return { stalls: stalls.length, stallsWithProbe, slowestFlushMs: maxOf(flushes.map(durationMs)) }
}

async function sampleDuring(
  cluster: Cluster,
  generator: LoadGenerator,
  { rate }: Workload,
  work: () => Promise<void>,
): Promise<Sample> {
  const counters = () => ({
    seconds: performance.now() / 1000,
    cpu: cluster.sum((node) => node.cpuSeconds()),
    ...machineTicks(),
    compiler: cluster.sum(({ pid }) => compilerSeconds(pid)),
  })
  const before = counters()
  generator.beginWindow()
  const probe = new AbortController()
  // The peak rows report no latency, and flushes could slow Kafka's writeback there.
  const flushes = rate > 0 ? probeFlushes(cluster.dir, probe.signal) : null
  await work().finally(() => probe.abort())
  const after = counters()
  const { stallIntervals = [], ...client } = await generator.endWindow()
  const seconds = after.seconds - before.seconds
  const cpuSeconds = after.cpu - before.cpu
  return {
    ...client,
    seconds,
    cores: cpuSeconds / seconds,
    // The JVM ends idle compiler threads, and their time disappears with them.
    compilerCores: Math.max(0, after.compiler - before.compiler) / seconds,
    cpuMicrosPerRecord: (cpuSeconds * 1e6) / Math.max(1, client.recordsPerSecond * seconds),
    rssMegabytes: cluster.sum(({ pid }) => memoryMegabytes(pid)),
    ...(flushes !== null && reportStalls(stallIntervals, await flushes)),
    machineUtilization: (after.busy - before.busy) / (after.total - before.total),
    stealTime: (after.stolen - before.stolen) / (after.total - before.total),
  }
}

function withThroughput(sample: Sample, { scenario, rate, backlogRecords, recordBytes }: Workload): Sample {
  if (scenario !== 'drain' && rate > 0) return sample
  const recordsPerSecond = scenario === 'drain' ? backlogRecords / sample.seconds : sample.recordsPerSecond
  return {
    ...sample,
    megabytesPerSecond: (recordsPerSecond * recordBytes) / 1e6,
    cpuMicrosPerRecord: (sample.cores * 1e6) / Math.max(1, recordsPerSecond),
  }
}

function progressOf(sample: Sample): string {
  return [
    `${digits(sample.recordsPerSecond)} records/s`,
    ...(sample.p50Ms === undefined ? [] : [`p50 ${digits(sample.p50Ms)} ms`, `p99 ${digits(sample.p99Ms!)} ms`]),
    `${digits(sample.cores)} cores${sample.compilerCores > 0 ? ` (JIT ${digits(sample.compilerCores)})` : ''}`,
    `machine ${Math.round(sample.machineUtilization * 100)} %`,
    `steal ${digits(sample.stealTime! * 100)} %`,
    ...(sample.missing + sample.failures > 0 ? [`${sample.missing} missing, ${sample.failures} failed`] : []),
  ].join(', ')
}
