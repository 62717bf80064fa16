/** What all generators of the campaign share. */
import type { SimRandom } from '@ottla/io-sim'

/** The addresses of the node under attack. `kafka` is `host:port`, and the others are URLs. */
export interface Target {
  readonly kafka: string
  readonly http: string
  readonly registry: string
  readonly gateway: string
  /** It belongs to a second gateway, because that of `ottla dev` has no MQTT. */
  readonly mqtt: string
  readonly connect: string
  readonly sql: string
  readonly mcp: string
  readonly clusterId: string
}

export interface Input {
  /** The way in. The report has one row for each. */
  readonly way: string
  readonly description: string
  /** Resolves when the node has responded or closed the connection, or when the sender gives up. Never rejects. */
  readonly send: (target: Target) => Promise<void>
}

export type Generator = (random: SimRandom) => Input

/** Each topic makes the broker open its batches for another reason. */
export const TOPICS: Readonly<Record<string, Record<string, string>>> = {
  plain: {},
  recompressed: { 'compression.type': 'lz4' },
  compacted: { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0' },
  enforced: {},
}

/** A number from 1 to `limit`. Each order of magnitude is equally likely. */
export function sizeUpTo(random: SimRandom, limit: number): number {
  return Math.round(limit ** random.float())
}
