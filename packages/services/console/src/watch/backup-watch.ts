/** Reads the notes of backups beside the rounds, when there is a new one. */
import { BACKUPS_TOPIC } from '@ottla/base/system-topics'
import type { Kafka, TopicInfo } from '@ottla/client'
import { type BackupReport, readBackups } from '@ottla/platform'
import type { Round } from './round.ts'

export class BackupWatch {
  readonly #kafka: Kafka
  #backupsOf: (topic: TopicInfo) => BackupReport[] = () => []
  /** The end of the topic at the last read. */
  #end: number | undefined
  #isAsking = false

  constructor(kafka: Kafka) {
    this.#kafka = kafka
  }

  lastOf(topic: TopicInfo): BackupReport | null {
    return this.#backupsOf(topic)[0] ?? null
  }

  /** Does not reject. After a failure, the last notes stay. */
  async ask({ topics }: Round): Promise<void> {
    const end = topics.get(BACKUPS_TOPIC)?.ends.get(0)
    if (this.#isAsking || end === undefined || end === this.#end) return
    this.#isAsking = true
    try {
      this.#backupsOf = await readBackups(this.#kafka)
      this.#end = end
    } catch {
      // The next round tries again.
    }
    this.#isAsking = false
  }
}
