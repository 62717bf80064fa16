/** Decides when a promotion is lossless. A mirror only reads its source, so it must wait for the producers to stop. */
import { ZERO_UUID } from '@ottla/base'
import { type Admin, partial } from '@ottla/client'
import { type PartitionReport, reportTopic } from '@ottla/platform'
import { type Reports, reportsOf } from './switchover.ts'
import { nameOf, type SyncPass } from './sync-pass.ts'

/** How long the source must have received no writes. */
const QUIET_PERIOD_MS = 3000
/** The mirror's report must fit into one record. */
const MAX_LISTED_TOPICS = 500

export class Promotion {
  #sourceEndOffsets: ReadonlyMap<string, number> = new Map()
  #lastWrite: { readonly name: string; readonly atMs: number } | null = null

  /** Resolves to what the promotion waits for. null if the source is quiet and the mirror has all its records. */
  async blockedReason(pass: SyncPass, source: Admin, reports: Reports): Promise<string | null> {
    const reportedEnds = new Map<string, number>()
    for (const entry of pass.topics()) {
      const topicReports = reportsOf(entry, reports)
      const laggingIndex = topicReports.findIndex((report) => report?.state !== 'mirroring')
      if (laggingIndex >= 0) {
        const reason = topicReports[laggingIndex]?.reason ?? 'it is not mirrored yet'
        return (await describeDeletedTopics(pass, source)) ?? `partition ${entry.topic.name}-${laggingIndex}: ${reason}`
      }
      for (const report of topicReports as PartitionReport[]) {
        if (report.gap !== null && pass.link.acceptsGaps !== true) {
          return `a promotion with --accept-gaps, because of ${nameOf(report)}: ${report.gap}`
        }
        reportedEnds.set(nameOf(report), report.end)
      }
    }
    // Idle applications keep reporting their metrics, which nothing needs after the switch.
    const partitions = pass.partitions().filter(({ topic }) => !topic.endsWith(reportTopic('')))
    if (partitions.length === 0) return null
    const [stable, local] = await Promise.all([
      source.offsets.list(partitions, 'end', { ...pass.call, isolation: 'committed' }),
      pass.local.offsets.list(partitions, 'end', pass.call),
    ])
    const ends = await source.offsets.list(partitions, 'end', pass.call)
    const nowMs = pass.world.broker.clock.monotonic()
    const written = ends.find((entry) => this.#sourceEndOffsets.get(nameOf(entry)) !== entry.offset)
    if (written !== undefined) {
      this.#lastWrite = { name: this.#sourceEndOffsets.size === 0 ? '' : nameOf(written), atMs: nowMs }
    }
    this.#sourceEndOffsets = new Map(ends.map((entry) => [nameOf(entry), entry.offset]))
    const { name, atMs } = this.#lastWrite!
    if (nowMs < atMs + QUIET_PERIOD_MS) {
      return name === ''
        ? `${QUIET_PERIOD_MS / 1000} s without a write in the source`
        : `the source is still receiving writes, for example in ${name}. Stop its producers`
    }
    const open = ends.find(({ offset }, index) => stable[index]!.offset !== offset)
    if (open !== undefined) return `the source has an open transaction in ${nameOf(open)}`
    // A report from before the last records could lack a gap.
    const behind = ends.find(
      (end, index) => local[index]!.offset !== end.offset || reportedEnds.get(nameOf(end)) !== end.offset,
    )
    return behind === undefined ? null : `the last records of ${nameOf(behind)}`
  }
}

/** A copy may be all that is left of a topic, so only the user deletes it. A hidden topic does not count as deleted. */
async function describeDeletedTopics(pass: SyncPass, source: Admin): Promise<string | null> {
  const copiedIds = new Map(pass.topics().map(({ topic, topicState }) => [topic.name, topicState.sourceTopicId]))
  const { succeeded, failed } = await partial(source.topics.describe([...copiedIds.keys()], pass.call))
  const deleted = [
    ...failed.keys().filter((name) => failed.get(name)!.code === 'UNKNOWN_TOPIC_OR_PARTITION'),
    ...succeeded.filter(({ name, id }) => ![id, ZERO_UUID].includes(copiedIds.get(name)!)).map(({ name }) => name),
  ]
  if (deleted.length === 0) return null
  return `topics that the source has deleted or recreated. If that was on purpose, as by dropping a query, run in this cluster: ottla topic delete ${deleted.toSorted().slice(0, MAX_LISTED_TOPICS).join(' ')}`
}
