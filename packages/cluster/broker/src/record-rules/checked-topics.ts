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
  #storedJson: string | null = null
  readonly #mutex = new Mutex()

  private constructor(disk: Disk, path: string, logger: Logger) {
    this.#disk = disk
    this.#path = path
    this.#logger = logger
  }

  /** Throws DiskError. */
  static async open(disk: Disk, dir: string, logger: Logger): Promise<CheckedTopics> {
    const topics = new CheckedTopics(disk, `${dir}/${FILE}`, logger)
    topics.#storedJson = (await readWhole(disk, topics.#path))?.toString() ?? null
    try {
      if (topics.#storedJson !== null) topics.#names = new Set(JSON.parse(topics.#storedJson) as string[])
    } catch {
      logger.log('warn', 'damaged checkpoint ignored', { dir, name: FILE })
    }
    return topics
  }

  /** Also true if this broker has never read the rules. */
  mayHaveRules(topic: string): boolean {
    return this.#names?.has(topic) ?? true
  }

  /** Call this if the schema topic does not exist. Most clusters never have one, so no file is created. */
  clear(): void {
    if (this.#storedJson !== null) this.set([])
    this.#names = new Set()
  }

  set(names: readonly string[]): void {
    this.#names = new Set(names)
    const text = JSON.stringify(names.toSorted())
    if (text === this.#storedJson) return
    this.#storedJson = text
    void this.#mutex
      .runExclusive(() =>
        text === this.#storedJson ? replaceWhole(this.#disk, this.#path, Buffer.from(text)) : undefined,
      )
      .catch((error: unknown) => {
        // The next `set` retries.
        this.#storedJson = ''
        this.#logger.log('warn', 'the list of validated topics cannot be written', { path: this.#path, error })
      })
  }

  whenIdle(): Promise<void> {
    return drained(this.#mutex)
  }
}
