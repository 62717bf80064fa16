import type { Timer } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { manifestTopic, reportTopic } from '@ottla/platform/manifest'
import { StreamsError } from '../errors.ts'
import { changelogTopic, topicName } from '../runtime/topic-names.ts'
import type { Topology } from '../topology/topology.ts'

/** How often to check for new topics if the client has no `metadataMaxAgeMs`. */
const POLL_INTERVAL_MS = 30_000

/** Finds the topics of sources with a pattern. */
export class SourcePatterns {
  readonly #kafka: Kafka
  readonly #applicationId: string
  readonly #topology: Topology
  #recordedTopics: readonly string[] = []
  #resolvedTopicsJson = ''
  #timer: Timer | null = null

  constructor(kafka: Kafka, applicationId: string, topology: Topology) {
    this.#kafka = kafka
    this.#applicationId = applicationId
    this.#topology = topology
  }

  /** Resolves to the topology with the topics that exist now. `recordedTopics` are internal ones. */
  async resolve(recordedTopics: readonly string[]): Promise<Topology> {
    this.#recordedTopics = recordedTopics
    const topology = await this.#matchTopics()
    const empty = [...topology.nodes.values()].find((node) => node.type === 'source' && node.topics.length === 0)
    if (empty?.type === 'source') {
      throw new StreamsError(
        'MISSING_SOURCE_TOPIC',
        `no topic matches the pattern ${empty.pattern}: create one before you start the application`,
      )
    }
    this.#resolvedTopicsJson = topicsIn(topology)
    return topology
  }

  /** Calls `onChange` once, when the matching topics differ from the result of `resolve`. */
  watch(onChange: () => void): void {
    if (!this.#topology.hasPatterns) return
    const { world, options } = this.#kafka.engine
    const timer = world.clock.schedule(options.metadataMaxAgeMs ?? POLL_INTERVAL_MS, () => {
      // Errors are ignored, because the next poll retries.
      void this.#matchTopics()
        .then(topicsIn, () => this.#resolvedTopicsJson)
        .then((topics) => {
          if (this.#timer !== timer) return
          if (topics === this.#resolvedTopicsJson) this.watch(onChange)
          else onChange()
        })
    })
    this.#timer = timer
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  async #matchTopics(): Promise<Topology> {
    const [applicationId, topology] = [this.#applicationId, this.#topology]
    if (!topology.hasPatterns) return topology
    const own = new Set([
      reportTopic(applicationId),
      ...this.#recordedTopics,
      ...Array.from(topology.internalTopics, (topic) => topicName(applicationId, topology, topic)),
      ...Array.from(topology.stores.keys(), (store) => changelogTopic(applicationId, topology, store)),
    ])
    const isOwn = (name: string): boolean => own.has(name) || name.endsWith(manifestTopic(''))
    const all = await this.#kafka.engine.allTopics()
    const names = all.flatMap(({ name, isInternal }) => (isInternal || isOwn(name) ? [] : name))
    return topology.withTopics(names.sort())
  }
}

function topicsIn({ nodes }: Topology): string {
  return JSON.stringify(Array.from(nodes.values(), (node) => (node.type === 'source' ? node.topics : [])))
}
