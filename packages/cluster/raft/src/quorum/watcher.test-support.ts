/** Checks the rules of `invariants.ts` after every step and every message in a cluster of bare machines. */
import type { Cluster, SimNode, Watcher } from './cluster.test-support.ts'
import { digestOf } from './disk.test-support.ts'
import type { QuorumWork, RaftRequest, RaftResponse } from './interface.ts'
import { Invariants, type Replay, type StoredBatch } from './invariants.ts'

/** The state is a digest of all records. */
class Digests implements Replay {
  readonly #byEnd = new Map<number, number>([[0, 0]])

  add(batch: StoredBatch): void {
    this.#byEnd.set(batch.endOffset, digestOf(batch, this.#byEnd.get(batch.baseOffset) ?? 0))
  }

  digestAt(endOffset: number): number | undefined {
    return this.#byEnd.get(endOffset)
  }
}

export class InvariantsWatcher implements Watcher {
  /** Set this as soon as the cluster exists. */
  cluster: Cluster | null = null
  readonly invariants: Invariants = new Invariants({
    replicas: () => this.cluster?.nodes.values() ?? [],
    replay: new Digests(),
    hasPreVotes: () =>
      [...(this.cluster?.nodes.values() ?? [])].every(({ maxVersions }) => (maxVersions.Vote ?? 2) >= 2),
  })

  stepped(node: SimNode, work: readonly QuorumWork[]): void {
    if (node.machine === null) return
    this.invariants.stepped(node, work, node.machine.describe())
    if (work.some(({ type }) => type === 'commit')) this.invariants.checkState(node)
    this.invariants.checkSnapshots(node)
  }

  sent(node: SimNode, message: RaftRequest | RaftResponse, request: RaftRequest): void {
    this.invariants.sent(node, message, request, node.machine!.describe().voters.length)
  }
}
