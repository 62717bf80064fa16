/** Processor timestamps, by store name, that are committed with the input offsets. */
export class OffsetMetadata {
  readonly current: Map<string, number> = new Map()
  readonly #listeners: (() => void)[] = []

  get(name: string): number | undefined {
    return this.current.get(name)
  }

  set(name: string, time: number): void {
    this.current.set(name, time)
  }

  /** The times to commit with one input. A name that ends in `:TOPIC` belongs to that input alone. */
  ofInput(topic: string): Map<string, number> {
    return new Map([...this.current].filter(([name]) => !name.includes(':') || name.endsWith(`:${topic}`)))
  }

  /** Calls the function whenever the current times are committed. */
  onCommit(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** Call after each commit, and after you have set the times of the last commit. */
  markCommitted(): void {
    for (const listener of this.#listeners) listener()
  }
}
