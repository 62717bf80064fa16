/**
 * Copies committed group offsets, without the source's leader epochs, which are meaningless here.
 *
 * A group that has moved to this cluster may briefly have no members, and must not be rewound to its stale source
 * offsets. An offset therefore moves back only if it changed in the source since it was last copied.
 */
import { Pattern } from '@ottla/base/pattern'
import { type CommittedOffset, type Kafka, KafkaError, type ListedGroup, partial } from '@ottla/client'
import { commitOffsets, committedOffsets, groupReportKey, setShareOffsets } from '@ottla/client/internal'
import type { StatusTopic } from '../status-topic.ts'
import { chunksOf, nameOf, type SyncPass } from './sync-pass.ts'

const GROUP_BATCH_SIZE = 50
/** Unchanged offsets are committed again after this time in ms, so that they do not expire. */
const RENEW_MS = 600_000
const HAS_MEMBERS: ReadonlySet<string> = new Set([
  'UNKNOWN_MEMBER_ID',
  'REBALANCE_IN_PROGRESS',
  'STALE_MEMBER_EPOCH',
  'NON_EMPTY_GROUP',
])

/** The start and end offset of each healthy mirrored partition. */
type Ranges = ReadonlyMap<string, { readonly start: number; readonly end: number }>

export class GroupSync {
  /** The source groups that match the link's pattern. */
  names: readonly string[] = []
  readonly #status: StatusTopic
  #written = new Map<string, { readonly offsets: string; readonly atMs: number }>()

  constructor(status: StatusTopic) {
    this.#status = status
  }

  /** `healthy` has the partitions whose offsets mean the same in both clusters, as `topic-partition`. */
  async run(pass: SyncPass, source: Kafka, healthy: ReadonlySet<string>): Promise<void> {
    if (pass.link.groups === undefined) return
    const pattern = new Pattern(pass.link.groups)
    const groups = (await source.admin().groups.list(pass.call)).filter(({ groupId }) => pattern.matches(groupId))
    this.names = groups.map(({ groupId }) => groupId)
    const names = new Set(this.names)
    this.#written = new Map([...this.#written].filter(([groupId]) => names.has(groupId)))
    const prefix = groupReportKey(pass.link.id, '')
    const gone = this.#status.reports
      .keys()
      .filter((key) => key.startsWith(prefix) && !names.has(key.slice(prefix.length)))
    await Promise.all(gone.map((key) => this.#status.write(key, null)))
    const ranges = groups.length === 0 ? new Map() : await rangesOf(pass, healthy)
    for (const some of chunksOf(groups, GROUP_BATCH_SIZE)) {
      await Promise.all(
        some.map((group) => pass.attempt(`group ${group.groupId}`, () => this.#copy(pass, source, group, ranges))),
      )
    }
  }

  async #copy(pass: SyncPass, source: Kafka, { groupId, type }: ListedGroup, ranges: Ranges): Promise<void> {
    const isShared = type.toLowerCase() === 'share'
    const committedIn = (kafka: Kafka): Promise<CommittedOffset[]> =>
      isShared ? kafka.admin().groups.committed(groupId, pass.call) : committedOffsets(kafka.engine, groupId, pass.call)
    const committed = (await committedIn(source)).filter((one) => ranges.has(nameOf(one)))
    const offsets = committed.map((one) => {
      const { start, end } = ranges.get(nameOf(one))!
      return { ...one, offset: Math.max(start, Math.min(one.offset, end)) }
    })
    const { local, broker } = pass.world
    const next = { offsets: JSON.stringify([committed, offsets]), atMs: broker.clock.monotonic() }
    const last = this.#written.get(groupId)
    if (offsets.length === 0 || (last?.offsets === next.offsets && next.atMs < last.atMs + RENEW_MS)) return
    const before = this.#status.reports.ofGroup(pass.link.id, groupId)
    const now = byName(committed)
    const isSame = (name: string): boolean => before[name] === now[name]
    const own = Object.keys(now).some(isSame) ? byName(await committedIn(local)) : {}
    const due = offsets.filter((one) => !isSame(nameOf(one)) || one.offset >= (own[nameOf(one)] ?? 0))
    try {
      if (due.length > 0) await (isShared ? setShareOffsets : commitOffsets)(local.engine, groupId, due, pass.call)
      this.#written.set(groupId, next)
    } catch (error) {
      if (!(error instanceof KafkaError) || !HAS_MEMBERS.has(error.code)) throw error
      pass.warnings.push(`group ${groupId} has members in this cluster, so its offsets are not copied`)
    }
    if (Object.keys(now).every(isSame)) return
    await this.#status.write(groupReportKey(pass.link.id, groupId), { ...before, ...now }).catch((error: unknown) => {
      this.#written.delete(groupId)
      throw error
    })
  }
}

function byName(offsets: readonly CommittedOffset[]): Record<string, number> {
  return Object.fromEntries(offsets.map((one) => [nameOf(one), one.offset]))
}

async function rangesOf(pass: SyncPass, healthy: ReadonlySet<string>): Promise<Ranges> {
  const partitions = pass.partitions().filter((one) => healthy.has(nameOf(one)))
  if (partitions.length === 0) return new Map()
  const list = (position: 'start' | 'end') => partial(pass.local.offsets.list(partitions, position, pass.call))
  const [starts, ends] = await Promise.all([list('start'), list('end')])
  for (const [name, error] of [...starts.failed, ...ends.failed].slice(0, 1))
    pass.problems.push(`${name}: ${error.message}`)
  const startOf = new Map(starts.succeeded.map((one) => [nameOf(one), one.offset]))
  const known = ends.succeeded.filter((one) => startOf.has(nameOf(one)))
  return new Map(known.map((one) => [nameOf(one), { start: startOf.get(nameOf(one))!, end: one.offset }]))
}
