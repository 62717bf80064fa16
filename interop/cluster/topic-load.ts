// Creates topics on a broker while a test kills controllers. No topic that the broker has acknowledged may be lost.

import {
  CreateTopicsRequestType,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createMetadataRequest,
  ErrorCode,
  MetadataRequestType,
} from '@ottla/protocol'
import { expect } from 'vitest'
import { sleep } from '../harness/process.ts'
import { LIMIT_MS, type Member } from '../harness/targets/members.ts'

export class TopicLoad {
  readonly #broker: Member
  readonly #acknowledged: string[] = []
  readonly #done: Promise<void>
  #isOver = false

  private constructor(broker: Member) {
    this.#broker = broker
    this.#done = this.#create()
  }

  static async begin(broker: Member): Promise<TopicLoad> {
    await broker.serves()
    return new TopicLoad(broker)
  }

  /** Returns all topics of the cluster. At least `atLeast` must have been acknowledged. */
  async end(atLeast: number): Promise<ReadonlySet<string>> {
    this.#isOver = true
    await this.#done
    const peer = await this.#broker.peer()
    const request = createMetadataRequest({ topics: null })
    const { topics } = await peer.request(MetadataRequestType, MetadataRequestType.response, 12, request)
    const shown = new Set(topics.flatMap(({ name }) => name ?? []))
    const lost = this.#acknowledged.filter((name) => !shown.has(name))
    expect.soft(lost, `topics that broker ${this.#broker.id} acknowledged and that are lost`).toHaveLength(0)
    expect.soft(this.#acknowledged.length, 'acknowledged topics').toBeGreaterThanOrEqual(atLeast)
    return shown
  }

  /** If a topic already exists, an earlier request has created it, and its response was lost. */
  async #create(): Promise<void> {
    for (let count = 0; !this.#isOver; count++) {
      const name = `topic-${this.#broker.id}-${count}`
      const topic = createCreateTopicsRequestCreatableTopic({ name, numPartitions: 1, replicationFactor: 1 })
      const request = createCreateTopicsRequest({ topics: [topic], timeoutMs: 30_000 })
      const peer = await this.#broker.peer()
      const type = CreateTopicsRequestType
      const { topics } = await peer.request(type, type.response, 7, request, LIMIT_MS)
      const { errorCode, errorMessage } = topics[0]!
      if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) this.#acknowledged.push(name)
      else console.log(`      ${name}: ${errorCode} ${errorMessage}`)
      await sleep(20)
    }
  }
}
