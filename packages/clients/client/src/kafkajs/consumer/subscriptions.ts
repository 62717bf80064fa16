import { pushAll } from '@ottla/base/arrays'
import { KafkaJSNonRetriableError } from '../errors.ts'
import type { ConsumerSubscribeTopic, ConsumerSubscribeTopics } from '../types/consumer.ts'

/** The topics from all `subscribe` calls. */
export class Subscriptions {
  #all: { readonly topic: string | RegExp; readonly fromBeginning: boolean }[] = []

  /** Adds the topics at once, because applications call `run` without waiting. Removes them if `verify` rejects. */
  async add(
    subscription: ConsumerSubscribeTopic | ConsumerSubscribeTopics,
    verify: (names: string[]) => Promise<unknown>,
  ): Promise<void> {
    const {
      topic,
      topics,
      fromBeginning = false,
    } = subscription as Partial<ConsumerSubscribeTopic & ConsumerSubscribeTopics>
    if (!topic && !topics) throw new KafkaJSNonRetriableError('Missing required argument "topics"')
    if (topics && !Array.isArray(topics)) throw new KafkaJSNonRetriableError('Argument "topics" must be an array')
    const requested = topics ?? [topic!]
    for (const subscription of requested) {
      if (typeof subscription !== 'string' && !(subscription instanceof RegExp)) {
        const message = `Invalid topic ${String(subscription)} (${typeof subscription}), the topic name has to be a String or a RegExp`
        throw new KafkaJSNonRetriableError(message)
      }
    }
    const added = requested.map((entry) => ({ topic: entry, fromBeginning }))
    pushAll(this.#all, added)
    try {
      await verify(requested.filter((entry) => typeof entry === 'string'))
    } catch (error) {
      this.#all = this.#all.filter((entry) => !added.includes(entry))
      throw error
    }
  }

  get topics(): (string | RegExp)[] {
    return this.#all.map(({ topic }) => topic)
  }

  get names(): string[] {
    return this.topics.filter((topic) => typeof topic === 'string')
  }

  /** Returns a topic's offset reset policy, from the last matching `subscribe` call. */
  startOf(name: string): 'earliest' | 'latest' {
    // `test` would depend on earlier calls if the pattern has the flag g or y.
    const found = this.#all.findLast(({ topic }) =>
      typeof topic === 'string' ? topic === name : name.search(topic) >= 0,
    )
    return found?.fromBeginning ? 'earliest' : 'latest'
  }
}
