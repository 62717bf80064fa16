/** Bytes that are lent in the order of the wishes. A loan also counts in each budget above this one. */
export class Budget {
  readonly #size: number
  readonly #above: Budget | null
  readonly #waiting: { readonly bytes: number; readonly resolve: () => void }[] = []
  #used = 0

  constructor(size: number, above: Budget | null = null) {
    this.#size = size
    this.#above = above
  }

  /** Resolves when the bytes are free. A wish above the size waits until all are. Call `give` afterwards. */
  async take(bytes: number): Promise<void> {
    if (this.#waiting.length === 0 && this.#fits(bytes)) this.#used += bytes
    else await new Promise<void>((resolve) => this.#waiting.push({ bytes, resolve }))
    await this.#above?.take(bytes)
  }

  give(bytes: number): void {
    this.#above?.give(bytes)
    this.#used -= bytes
    while (this.#waiting.length > 0 && this.#fits(this.#waiting[0]!.bytes)) {
      const next = this.#waiting.shift()!
      this.#used += next.bytes
      next.resolve()
    }
  }

  #fits(bytes: number): boolean {
    return this.#used === 0 || this.#used + bytes <= this.#size
  }
}
