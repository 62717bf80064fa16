/** Polls the brokers' state and records changes as events. */
import type { MetadataImage } from '@ottla/metadata'
import type { Cluster, PlaygroundBroker } from './cluster.ts'
import type { BrokerView, ReplicaView, Snapshot } from './messages.ts'

export const POLL_INTERVAL_MS = 250
const MAX_EVENTS = 50
const MAX_INTERVALS = 120
/** Caps the display, because user code can create any number of partitions. */
const SHOWN_PARTITIONS = 12

interface PartitionState {
  readonly topic: string
  readonly index: number
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
}

export class Observer {
  readonly #cluster: Cluster
  readonly #startedAt = performance.now()
  readonly #events: Snapshot['events'][number][] = []
  readonly #committed: number[] = Array.from({ length: MAX_INTERVALS }, () => 0)
  readonly #highWatermarks = new Map<string, number>()
  readonly #endOffsets = new Map<string, number>()
  #partitions = new Map<string, PartitionState>()
  #metadataOffset = -1
  #controller: number | null = null

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  note(text: string): void {
    this.#events.unshift({ atMs: performance.now() - this.#startedAt, text })
    this.#events.splice(MAX_EVENTS)
  }

  /** Call it every POLL_INTERVAL_MS. */
  poll(): Omit<Snapshot, 'programs'> {
    const { brokers } = this.#cluster
    const controller = brokers.find(({ node }) => node?.isActiveController === true)?.id ?? null
    if (controller !== this.#controller) {
      this.note(controller === null ? 'No controller is active' : `Broker ${controller} is the active controller`)
    }
    this.#controller = controller
    for (const { node } of brokers) {
      if (node !== null) this.#applyMetadata(node.metadataImage)
    }
    this.#committed.push(0)
    this.#committed.shift()
    return { brokers: brokers.map((broker) => this.#viewOf(broker)), events: this.#events, committed: this.#committed }
  }

  #applyMetadata(image: MetadataImage): void {
    if (image.provenance.lastContainedOffset <= this.#metadataOffset) return
    this.#metadataOffset = image.provenance.lastContainedOffset
    const all = image.topics
      .names()
      .toSorted()
      .filter((name) => !name.startsWith('__'))
      .flatMap((name) =>
        Array.from(image.topics.topic(name)!.partitions, ([index, registration]) => ({
          ...registration,
          topic: name,
          index,
        })),
      )
    const before = this.#partitions
    this.#partitions = new Map(
      all.slice(0, SHOWN_PARTITIONS).map((partition) => [`${partition.topic}-${partition.index}`, partition]),
    )
    const joined = new Map<number, string[]>()
    for (const [name, { leader, isr }] of this.#partitions) {
      const old = before.get(name)
      if (old === undefined) continue
      if (old.leader !== leader) {
        this.note(leader < 0 ? `${name} has no leader` : `Broker ${leader} is the new leader of ${name}`)
      }
      for (const id of isr) {
        if (!old.isr.includes(id)) joined.set(id, [...(joined.get(id) ?? []), name])
      }
    }
    for (const [id, names] of joined) this.note(`Broker ${id} is in sync again for ${names.join(', ')}`)
  }

  #viewOf({ id, node, isDead }: PlaygroundBroker): BrokerView {
    const replicas: ReplicaView[] = []
    for (const [name, { topic, index, leader, isr, replicas: owners }] of this.#partitions) {
      if (!owners.includes(id)) continue
      const local = node?.broker.replicas.findByName(topic, index)
      if (typeof local === 'object') {
        this.#endOffsets.set(`${id} ${name}`, local.log?.endOffset ?? 0)
        const newlyCommitted = local.highWatermark - (this.#highWatermarks.get(name) ?? 0)
        if (newlyCommitted > 0) {
          this.#highWatermarks.set(name, local.highWatermark)
          this.#committed[MAX_INTERVALS - 1]! += newlyCommitted
        }
      }
      const role = leader === id ? 'leader' : isr.includes(id) ? 'in sync' : 'out of sync'
      replicas.push({ partition: name, role, endOffset: this.#endOffsets.get(`${id} ${name}`) ?? 0 })
    }
    const state = isDead ? 'dead' : node === null ? 'starting' : 'running'
    return { id, state, isActiveController: id === this.#controller, replicas }
  }
}
