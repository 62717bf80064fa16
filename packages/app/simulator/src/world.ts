/** The simulated world of one seed: a clock, a network and a trace that all machines share. */
import { SimClock, SimDisk, SimNetwork, SimRandom, Trace } from '@ottla/io-sim'
import { installDeterministicCodecs } from './fixed-codecs.ts'
import type { Shape } from './shapes.ts'
import { drawTiering, type Tiering } from './tiering.ts'

export interface World {
  readonly shape: Shape
  /** Replicas of each partition. */
  readonly replicationFactor: number
  /** `min.insync.replicas` of the topics that clients create. */
  readonly minIsr: number
  readonly random: SimRandom
  readonly clock: SimClock
  readonly trace: Trace
  readonly network: SimNetwork
  /** null if the cluster has no tiered storage. */
  readonly tiering: Tiering | null
  /** An empty disk for a machine. */
  readonly newDisk: (machine: string) => SimDisk
}

export interface WorldOptions {
  readonly seed: number
  readonly shape: Shape
  readonly replicationFactor: number
  /** `min.insync.replicas` of the topics that clients create. */
  readonly minIsr: number
  /** The longest time in ms that a message or a disk operation takes. */
  readonly networkMs: number
  readonly diskMs: number
  /** The number of trace lines to keep as text. */
  readonly keepLines?: number
  readonly tiered?: boolean
}

export function makeWorld(options: WorldOptions): World {
  const { seed, shape, replicationFactor, minIsr, networkMs, diskMs, keepLines = 0, tiered = false } = options
  installDeterministicCodecs()
  const random = new SimRandom(seed)
  // A whole node has long chains of awaits, so the clock waits until no microtasks are left.
  const clock = new SimClock({ barrier: afterMicrotasks })
  const trace = new Trace({ keepLines })
  const delays = random.fork('delays')
  const network = new SimNetwork({
    clock,
    trace,
    latency: () => delays.float() * networkMs,
    connectTimeoutMs: 3_000,
  })
  const newDisk = (machine: string): SimDisk =>
    new SimDisk({ clock, random: random.fork(`disk ${machine}`), trace, latency: () => delays.float() * diskMs })
  const tiering = tiered ? drawTiering(random.fork('tiering')) : null
  return { shape, replicationFactor, minIsr, random, clock, trace, network, tiering, newDisk }
}

let barriers = 0

/**
 * Resolves when no microtasks are left. Node runs a tick from a microtask at just that moment, and it costs less than a
 * turn of the event loop. The loop still gets a turn now and then, so that the process hears signals and messages.
 */
function afterMicrotasks(): Promise<void> {
  return new Promise((resolve) => {
    if (++barriers % 1024 === 0) setImmediate(resolve)
    else void Promise.resolve().then(() => process.nextTick(resolve))
  })
}
