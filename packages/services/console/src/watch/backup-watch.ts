/** Reads new backup reports in the background. */
import { BACKUPS_TOPIC } from '@ottla/base/system-topics'
import type { Kafka, TopicInfo } from '@ottla/client'
import { type BackupReport, readBackups } from '@ottla/platform'
import type { ClusterSnapshot } from './snapshot.ts'

export class BackupWatch {
  readonly #kafka: Kafka
  #backupsOf: (topic: TopicInfo) => BackupReport[] = () => []
  /** The topic's end offset at the last read. */
  #lastEndOffset: number | undefined
  #isRefreshing = false

  constructor(kafka: Kafka) {
    this.#kafka = kafka
  }

  lastOf(topic: TopicInfo): BackupReport | null {
    return this.#backupsOf(topic)[0] ?? null
  }

  /** Never rejects. After a failure, the previous reports remain. */
  async refresh({ topics }: ClusterSnapshot): Promise<void> {
    const end = topics.get(BACKUPS_TOPIC)?.ends.get(0)
    if (this.#isRefreshing || end === undefined || end === this.#lastEndOffset) return
    this.#isRefreshing = true
    try {
      this.#backupsOf = await readBackups(this.#kafka)
      this.#lastEndOffset = end
    } catch {
      // The next poll retries.
    }
    this.#isRefreshing = false
  }
}
