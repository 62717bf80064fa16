import type { Timer } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { changelogTopic, topicName } from '../runtime/topic-names.ts'
import type { Topology } from '../topology/topology.ts'
import { reportTopic } from './reports.ts'

/** How often to check for new topics if the client has no `metadataMaxAgeMs`. */
const POLL_INTERVAL_MS = 30_000

/** Finds the topics of sources with a pattern. */
export class Patterns {
  readonly #kafka: Kafka
  readonly #applicationId: string
  readonly #topology: Topology
  #found = ''
  #timer: Timer | null = null

  constructor(kafka: Kafka, applicationId: string, topology: Topology) {
    this.#kafka = kafka
    this.#applicationId = applicationId
    this.#topology = topology
  }

  /** Resolves to the topology with the topics that exist now. */
  async resolve(): Promise<Topology> {
    const topology = await this.#current()
    const empty = [...topology.nodes.values()].find((node) => node.type === 'source' && node.topics.length === 0)
    if (empty?.type === 'source') {
      throw new StreamsError(
        'MISSING_SOURCE_TOPIC',
        `no topic matches the pattern ${empty.pattern}: create one before you start the application`,
      )
    }
    this.#found = topicsIn(topology)
    return topology
  }

  /** Calls `changed` once, when the matching topics differ from the result of `resolve`. */
  watch(changed: () => void): void {
    if (!this.#topology.hasPatterns) return
    const { world, options } = this.#kafka.engine
    const timer = world.clock.schedule(options.metadataMaxAgeMs ?? POLL_INTERVAL_MS, () => {
      // Errors are ignored, because the next poll retries.
      void this.#current()
        .then(topicsIn, () => this.#found)
        .then((topics) => {
          if (this.#timer !== timer) return
          if (topics === this.#found) this.watch(changed)
          else changed()
        })
    })
    this.#timer = timer
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  async #current(): Promise<Topology> {
    const [applicationId, topology] = [this.#applicationId, this.#topology]
    if (!topology.hasPatterns) return topology
    const own = [
      reportTopic(applicationId),
      ...Array.from(topology.internalTopics, (topic) => topicName(applicationId, topology, topic)),
      ...Array.from(topology.stores.keys(), (store) => changelogTopic(applicationId, store)),
    ]
    const all = await this.#kafka.engine.allTopics()
    const names = all.flatMap(({ name, isInternal }) => (isInternal || own.includes(name) ? [] : name))
    return topology.withTopics(names.sort())
  }
}

function topicsIn({ nodes }: Topology): string {
  return JSON.stringify(Array.from(nodes.values(), (node) => (node.type === 'source' ? node.topics : [])))
}
