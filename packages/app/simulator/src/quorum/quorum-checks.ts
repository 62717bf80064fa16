/** Checks the rules R1 to R13 of a quorum on whole nodes, after every step of their quorums. */
import { AssertionError, sleep } from '@ottla/base'
import type { MetadataImage } from '@ottla/metadata'
import type { QuorumWatcher } from '@ottla/raft'
import { Invariants, InvariantViolation, type WatchedReplica } from '@ottla/raft/simulation'
import type { Violation } from '../checkers/index.ts'
import type { NodeProcess } from '../node-process.ts'
import type { World } from '../world.ts'
import { MetadataDisk } from './metadata-disk.ts'
import { digestOfImage, type OnChange, ReplayedMetadata } from './replayed-metadata.ts'

/** Time between two comparisons of whole states and disks, in ms. */
const STATE_CHECK_INTERVAL_MS = 1_000

/** A node with the disk that it has now. */
class Replica implements WatchedReplica {
  readonly #node: NodeProcess
  readonly disk: MetadataDisk
  readonly key: WatchedReplica['key']

  constructor(node: NodeProcess) {
    this.#node = node
    this.disk = new MetadataDisk(node.disk)
    this.key = { id: node.id, directoryId: node.directoryId }
  }

  get incarnation(): number {
    return this.#node.incarnation
  }

  get applied(): number {
    return (this.#node.running?.metadataImage.provenance.lastContainedOffset ?? -1) + 1
  }

  get digest(): number {
    const { running } = this.#node
    return running === null ? 0 : digestOfImage(running.metadataImage)
  }
}

export class QuorumChecks {
  /** The first violation of each rule. */
  readonly #violations = new Map<string, string>()
  readonly #replicas = new Map<NodeProcess, Replica>()
  readonly #replay: ReplayedMetadata
  readonly #invariants: Invariants
  #isFinished = false

  constructor(onChange: OnChange) {
    this.#replay = new ReplayedMetadata(onChange)
    this.#invariants = new Invariants({ replicas: () => this.#replicas.values(), replay: this.#replay })
  }

  get violations(): Violation[] {
    return [...this.#violations].map(([invariant, text]) => ({ invariant, text }))
  }

  /** The newest committed metadata. */
  get image(): MetadataImage {
    return this.#replay.image
  }

  /** True if the image has all committed records up to its offset, and no others. */
  isPrefix(image: MetadataImage): boolean {
    const endOffset = image.provenance.lastContainedOffset + 1
    return endOffset === 0 || this.#replay.digestAt(endOffset) === digestOfImage(image)
  }

  /** True if the node was a voter when the newest record was committed. */
  votes({ id, directoryId }: NodeProcess): boolean {
    return this.#invariants.voters.some((voter) => voter.id === id && voter.directoryId === directoryId)
  }

  /** Call this just before the node loses its disk. */
  diskLost(node: NodeProcess): void {
    this.#invariants.diskLost(this.#replicas.get(node)!)
    this.#replicas.delete(node)
  }

  /** Returns the watcher for the next start of the node. */
  watch(node: NodeProcess): QuorumWatcher {
    const replica = this.#replicas.get(node) ?? new Replica(node)
    this.#replicas.set(node, replica)
    return {
      performing: (work, input, now) => {
        const voters = now.voters.length
        if (work.type === 'send') {
          this.#check(() => this.#invariants.sent(replica, work.request, work.request, voters))
        } else if (work.type === 'respond' && input.type === 'request' && input.id === work.id) {
          this.#check(() => this.#invariants.sent(replica, work.response, input.request, voters))
        }
      },
      stepped: (work, now) => this.#check(() => this.#invariants.stepped(replica, work, now)),
    }
  }

  /** Compares whole states and disks from time to time, until `finish` is called. */
  async run({ clock }: World): Promise<void> {
    while (!this.#isFinished) {
      await sleep(clock, STATE_CHECK_INTERVAL_MS)
      this.#checkStates()
    }
  }

  finish(): void {
    this.#isFinished = true
  }

  #checkStates(): void {
    this.#check(() => this.#invariants.checkDisks())
    for (const [node, replica] of this.#replicas) {
      if (node.running !== null && replica.applied > 0) this.#check(() => this.#invariants.checkState(replica))
      this.#check(() => this.#invariants.checkSnapshots(replica))
    }
  }

  #check(rule: () => void): void {
    try {
      rule()
    } catch (error) {
      if (!(error instanceof AssertionError)) throw error
      const violation = error instanceof InvariantViolation ? error : { rule: error.message, details: '' }
      if (!this.#violations.has(violation.rule)) this.#violations.set(violation.rule, violation.details)
    }
  }
}
