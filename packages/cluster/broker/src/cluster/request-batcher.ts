/** Batches items for one broker, with at most one request in flight. */
export class RequestBatcher<T, R> {
  readonly #send: (items: readonly T[]) => Promise<readonly R[]>
  #waiting: { readonly item: T; readonly resolve: (result: R) => void; readonly reject: (error: unknown) => void }[] =
    []
  #sending = false

  /** `send` resolves to the results in the order of the items. */
  constructor(send: (items: readonly T[]) => Promise<readonly R[]>) {
    this.#send = send
  }

  add(item: T): Promise<R> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ item, resolve, reject })
      if (!this.#sending) void this.#run()
    })
  }

  async #run(): Promise<void> {
    this.#sending = true
    // Yield first, so that items added in the same tick share a request.
    await Promise.resolve()
    while (this.#waiting.length > 0) {
      const batch = this.#waiting
      this.#waiting = []
      try {
        const results = await this.#send(batch.map(({ item }) => item))
        batch.forEach(({ resolve }, index) => resolve(results[index]!))
      } catch (error) {
        for (const { reject } of batch) reject(error)
      }
    }
    this.#sending = false
  }
}
