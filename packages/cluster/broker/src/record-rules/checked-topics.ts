/**
 * Persists the names of the topics with record validation. If the rules cannot be loaded after a restart, only these
 * topics reject writes. A topic is orphaned if the schema topic that held its rules has been deleted.
 */
import { type Disk, drained, type Logger, Mutex, readWhole, replaceWhole } from '@ottla/base'
import { decodeVersionedFile, encodeVersionedFile } from '@ottla/log'

const FILE_NAME = '.ottla_checked_topics'
const FORMAT_VERSION = 1

interface StoredTopics {
  readonly topics: readonly (readonly [name: string, sourceId: string | null])[]
}

export class CheckedTopics {
  readonly #disk: Disk
  readonly #path: string
  readonly #logger: Logger
  /** For each topic, the id of the schema topic with its rules. */
  #sourceIds: ReadonlyMap<string, string | null> | null = null
  #storedText: string | null = null
  readonly #mutex = new Mutex()

  private constructor(disk: Disk, path: string, logger: Logger) {
    this.#disk = disk
    this.#path = path
    this.#logger = logger
  }

  /** Throws DiskError and UnsupportedFormatError. */
  static async open(disk: Disk, dir: string, logger: Logger): Promise<CheckedTopics> {
    const topics = new CheckedTopics(disk, `${dir}/${FILE_NAME}`, logger)
    const bytes = await readWhole(disk, topics.#path)
    if (bytes === null) return topics
    topics.#storedText = bytes.toString()
    const stored = decodeVersionedFile<StoredTopics>(topics.#path, bytes, FORMAT_VERSION)
    if (stored === null) {
      logger.log('warn', 'ignoring a corrupt checkpoint of validated topics', { dir, name: FILE_NAME })
    } else {
      topics.#sourceIds = new Map(stored.topics)
    }
    return topics
  }

  /** Also true if this broker has never read the rules. */
  mayHaveRules(topic: string): boolean {
    return this.#sourceIds?.has(topic) ?? true
  }

  hasOrphans(sourceId: string | null): boolean {
    for (const topic of this.#sourceIds?.keys() ?? []) {
      if (this.isOrphaned(topic, sourceId)) return true
    }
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
    if (sourceId === null && this.#storedText === null) return
    const text = encodeVersionedFile(FORMAT_VERSION, { topics: [...this.#sourceIds] }).toString()
    if (text === this.#storedText) return
    this.#storedText = text
    void this.#mutex
      .runExclusive(() =>
        text === this.#storedText ? replaceWhole(this.#disk, this.#path, Buffer.from(text)) : undefined,
      )
      .catch((error: unknown) => {
        // The next `set` retries.
        this.#storedText = ''
        this.#logger.log('warn', 'failed to write the list of validated topics', { path: this.#path, error })
      })
  }

  whenIdle(): Promise<void> {
    return drained(this.#mutex)
  }
}
