/** Runs one workload on one system: a new topic, a warm-up, and consecutive rounds under uninterrupted load. */
import { setTimeout as sleep } from 'node:timers/promises'
import { digits } from '../report.ts'
import { compilerSeconds, machineTicks, memoryMegabytes } from '../usage.ts'
import type { Workload } from './catalog.ts'
import { type Cluster, RETENTION_CHECK_MS } from './cluster.ts'
import { checkFreeSpace, evictFromPageCache, flushDirtyPages, probeFlushes } from './disk.ts'
import { LoadGenerator } from './generator.ts'
import type { Measurement, Sample } from './results.ts'
import { warmUp } from './warm-up.ts'

export interface MeasureOptions {
  /** The path of the compiled `load.go`. */
  readonly binary: string
  readonly rounds: number
  readonly seconds: number
  /** Multiplies the time limits of all warm-ups. */
  readonly warmUpFactor: number
}

export async function measure(cluster: Cluster, workload: Workload, options: MeasureOptions): Promise<Measurement> {
  const { name, scenario } = workload
  await using _topic = await cluster.createTopic(workload)
  if (workload.backlogRecords > 0) await new LoadGenerator(options.binary, 'fill', cluster, workload).finished()
  flushDirtyPages(cluster.dir)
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
  while (rounds.length < options.rounds) rounds.push(await runWindow(`round ${rounds.length + 1}`, seconds))
  const remaining = cluster.segmentFiles(name).filter((file) => segmentsBefore.has(file))
  const deletedSegments = segmentsBefore.size - remaining.length
  if (scenario === 'retention' && deletedSegments === 0) {
    throw new Error('retention deleted no segment during the rounds')
  }
  return { warmUp: warmed, rounds, deletedSegments }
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
  const slowestFlush = rate > 0 ? probeFlushes(cluster.dir, probe.signal) : null
  await work().finally(() => probe.abort())
  const after = counters()
  const client = await generator.endWindow()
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
    ...(slowestFlush !== null && { slowestFlushMs: await slowestFlush }),
    machineUtilization: (after.busy - before.busy) / (after.total - before.total),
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
    ...(sample.missing + sample.failures > 0 ? [`${sample.missing} missing, ${sample.failures} failed`] : []),
  ].join(', ')
}
