/**
 * Persists the names of the topics with record validation. If the rules cannot be loaded after a restart, only these
 * topics reject writes. A topic is orphaned if the schema topic that held its rules has been deleted.
 */
import { type Disk, drained, type Logger, Mutex, readWhole, replaceWhole } from '@ottla/base'

const FILE = 'checked-topics.json'

export class CheckedTopics {
  readonly #disk: Disk
  readonly #path: string
  readonly #logger: Logger
  /** For each topic, the id of the schema topic with its rules. Older checkpoints have no ids. */
  #sourceIds: ReadonlyMap<string, string | null> | null = null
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
      const entries = JSON.parse(topics.#storedJson ?? 'null') as (string | [string, string])[] | null
      topics.#sourceIds =
        entries && new Map<string, string | null>(entries.map((one) => (typeof one === 'string' ? [one, null] : one)))
    } catch {
      logger.log('warn', 'damaged checkpoint ignored', { dir, name: FILE })
    }
    return topics
  }

  /** Also true if this broker has never read the rules. */
  mayHaveRules(topic: string): boolean {
    return this.#sourceIds?.has(topic) ?? true
  }

  hasOrphans(sourceId: string | null): boolean {
    for (const topic of this.#sourceIds?.keys() ?? []) if (this.isOrphaned(topic, sourceId)) return true
    return false
  }

  /** `sourceId` is the id of the current schema topic, or null if there is none. */
  isOrphaned(topic: string, sourceId: string | null): boolean {
    return (this.#sourceIds?.get(topic) ?? sourceId) !== sourceId
  }

  /** Replaces the topics of the current schema topic. An orphan stays until `isReleased` returns true for it. */
  set(names: readonly string[], sourceId: string | null, isReleased: (topic: string) => boolean): void {
    const orphans = [...(this.#sourceIds ?? [])].filter(
      ([name]) => this.isOrphaned(name, sourceId) && !isReleased(name),
    )
    this.#sourceIds = new Map([...orphans, ...names.toSorted().map((name) => [name, sourceId] as const)])
    // Most clusters never have a schema topic, and need no file.
    if (sourceId === null && this.#storedJson === null) return
    const text = JSON.stringify([...this.#sourceIds])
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
