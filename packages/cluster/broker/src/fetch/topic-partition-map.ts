/** A map by topic (name or id) and partition. It has two levels, so that a lookup builds and hashes no new string. */
export class TopicPartitionMap<V> {
  readonly #topics = new Map<string, Map<number, V>>()
  #size = 0

  get size(): number {
    return this.#size
  }

  get(topic: string, partition: number): V | undefined {
    return this.#topics.get(topic)?.get(partition)
  }

  set(topic: string, partition: number, value: V): void {
    let partitions = this.#topics.get(topic)
    if (partitions === undefined) this.#topics.set(topic, (partitions = new Map<number, V>()))
    if (!partitions.has(partition)) this.#size++
    partitions.set(partition, value)
  }

  /** Returns the removed value. */
  delete(topic: string, partition: number): V | undefined {
    const partitions = this.#topics.get(topic)
    const value = partitions?.get(partition)
    if (partitions?.delete(partition) === true) this.#size--
    if (partitions?.size === 0) this.#topics.delete(topic)
    return value
  }

  clear(): void {
    this.#topics.clear()
    this.#size = 0
  }

  /** Each topic with its values, as requests and responses group them. */
  byTopic(): [topic: string, values: V[]][] {
    return Array.from(this.#topics, ([topic, partitions]) => [topic, [...partitions.values()]])
  }

  values(): V[] {
    return this.byTopic().flatMap(([, values]) => values)
  }
}
