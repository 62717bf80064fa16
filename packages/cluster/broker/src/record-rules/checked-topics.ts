/**
 * Persists the names of the topics with record validation. If the rules cannot be loaded after a restart, only these
 * topics reject writes.
 */
import { type Disk, drained, type Logger, Mutex, readWhole, replaceWhole } from '@ottla/base'

const FILE = 'checked-topics.json'

export class CheckedTopics {
  readonly #disk: Disk
  readonly #path: string
  readonly #logger: Logger
  #names: ReadonlySet<string> | null = null
  #stored: string | null = null
  readonly #mutex = new Mutex()

  private constructor(disk: Disk, path: string, logger: Logger) {
    this.#disk = disk
    this.#path = path
    this.#logger = logger
  }

  /** Throws DiskError. */
  static async open(disk: Disk, dir: string, logger: Logger): Promise<CheckedTopics> {
    const topics = new CheckedTopics(disk, `${dir}/${FILE}`, logger)
    topics.#stored = (await readWhole(disk, topics.#path))?.toString() ?? null
    try {
      if (topics.#stored !== null) topics.#names = new Set(JSON.parse(topics.#stored) as string[])
    } catch {
      logger.log('warn', 'damaged checkpoint ignored', { dir, name: FILE })
    }
    return topics
  }

  /** Also true if this broker has never read the rules. */
  mayHave(topic: string): boolean {
    return this.#names?.has(topic) ?? true
  }

  /** Call this if the schema topic does not exist. Most clusters never have one, so no file is created. */
  clear(): void {
    if (this.#stored !== null) this.set([])
    this.#names = new Set()
  }

  set(names: readonly string[]): void {
    this.#names = new Set(names)
    const text = JSON.stringify(names.toSorted())
    if (text === this.#stored) return
    this.#stored = text
    void this.#mutex
      .runExclusive(() => (text === this.#stored ? replaceWhole(this.#disk, this.#path, Buffer.from(text)) : undefined))
      .catch((error: unknown) => {
        // The next `set` retries.
        this.#stored = ''
        this.#logger.log('warn', 'the list of validated topics cannot be written', { path: this.#path, error })
      })
  }

  whenIdle(): Promise<void> {
    return drained(this.#mutex)
  }
}
