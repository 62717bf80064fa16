/**
 * Copies committed group offsets, without the source's leader epochs, which are meaningless here.
 *
 * A group that has moved to this cluster may briefly have no members, and must not be rewound to its stale source
 * offsets. An offset therefore moves back only if it changed in the source since it was last copied.
 */
import { chunksOf } from '@ottla/base/arrays'
import { Pattern } from '@ottla/base/pattern'
import { type CommittedOffset, type Kafka, KafkaError, type ListedGroup, partial } from '@ottla/client'
import { fetchShareOffsets } from '@ottla/client/internal'
import { groupReportKey } from '@ottla/platform'
import type { MirrorLink } from '@ottla/protocol'
import type { StatusTopic } from '../status-topic.ts'
import type { ApplicationSync } from './applications.ts'
import { nameOf, type SyncPass } from './sync-pass.ts'

const GROUP_BATCH_SIZE = 50
/** Unchanged offsets are committed again after this time in ms, so that they do not expire. */
const RECOMMIT_INTERVAL_MS = 600_000
const ACTIVE_GROUP_ERRORS: ReadonlySet<string> = new Set([
  'UNKNOWN_MEMBER_ID',
  'REBALANCE_IN_PROGRESS',
  'STALE_MEMBER_EPOCH',
  'NON_EMPTY_GROUP',
])
/** Registries and Connect workers form groups only to elect a leader. */
const SERVICE_PROTOCOLS: ReadonlySet<string> = new Set(['sr', 'connect'])

/** The start and end offset of each healthy mirrored partition. */
type OffsetRanges = ReadonlyMap<string, { readonly start: number; readonly end: number }>

export class GroupSync {
  readonly #status: StatusTopic
  readonly #applications: ApplicationSync
  #written = new Map<string, { readonly offsets: string; readonly atMs: number }>()
  /** The source's groups that the mirror selects. null until they have been listed. */
  #selected: ReadonlySet<string> | null = null

  constructor(status: StatusTopic, applications: ApplicationSync) {
    this.#applications = applications
    this.#status = status
  }

  /** The groups that have offsets in a mirrored topic. The reports survive a restart, but lag by one pass. */
  mirroredGroups({ id, previousId, groups }: MirrorLink): string[] {
    // Otherwise, the groups of a replaced mirror would lose their ACLs until their offsets are copied again.
    const previous = previousId === undefined || groups === undefined ? [] : this.#reportedGroups(previousId)
    const inherited = previous.filter((groupId) => this.#selected?.has(groupId) ?? true)
    return [...new Set([...inherited, ...this.#reportedGroups(id), ...this.#written.keys()])]
  }

  #reportedGroups(linkId: string): string[] {
    const prefix = groupReportKey(linkId, '')
    const reported = this.#status.reports.keys().filter((key) => key.startsWith(prefix))
    return reported.map((key) => key.slice(prefix.length))
  }

  /** `healthy` has the partitions whose offsets mean the same in both clusters, as `topic-partition`. */
  async run(pass: SyncPass, source: Kafka, healthy: ReadonlySet<string>): Promise<void> {
    if (pass.link.groups === undefined) {
      pass.leftBehind.groups = ['the offsets and configs of all groups, because the mirror has no --groups']
      return
    }
    const pattern = new Pattern(pass.link.groups)
    const all = await source.admin().groups.list(pass.call)
    const groups = all.filter(({ groupId }) => pattern.matches(groupId))
    const names = new Set(groups.map(({ groupId }) => groupId))
    this.#selected = names
    this.#written = new Map([...this.#written].filter(([groupId]) => names.has(groupId)))
    const leftBehind = all
      .filter(({ groupId }) => !names.has(groupId))
      .map(({ groupId }) => `group ${groupId}, which --groups does not match`)
    const prefix = groupReportKey(pass.link.id, '')
    const obsoleteKeys = this.#status.reports
      .keys()
      .filter((key) => key.startsWith(prefix) && !names.has(key.slice(prefix.length)))
    const gone = obsoleteKeys
      .map((key) => key.slice(prefix.length))
      .filter((id) => !all.some(({ groupId }) => groupId === id))
    await this.#applications.followDrops(pass, gone)
    await Promise.all(obsoleteKeys.map((key) => this.#status.write(key, null)))
    const ranges = groups.length === 0 ? new Map() : await fetchOffsetRanges(pass, healthy)
    const topics = new Set(pass.topics().map(({ topic }) => topic.name))
    const risks = new Map<string, string | null>()
    const copy = async (group: ListedGroup): Promise<void> => {
      const { groupId } = group
      risks.set(groupId, 'its offsets could not be copied')
      const lastCopied = this.#status.reports.ofGroup(pass.link.id, groupId)
      const inSource = isShareGroup(group)
        ? await shareStartOffsets(pass, source, groupId, ranges, leftBehind)
        : await source.admin().groups.committed(groupId, { ...pass.call, isShareGroup: false })
      await pass.attempt(`application ${groupId}`, () =>
        this.#applications.checkpoint(pass, source, groupId, inSource, healthy),
      )
      await this.#copy(pass, group, inSource, ranges)
      const mirrored = inSource.filter(({ topic }) => topics.has(topic))
      const isUnrelated = inSource.length > 0 && mirrored.length === 0
      risks.set(groupId, isUnrelated ? null : failoverRisk(group, mirrored, lastCopied, ranges))
    }
    for (const batch of chunksOf(groups, GROUP_BATCH_SIZE)) {
      await Promise.all(batch.map((group) => pass.attempt(`group ${group.groupId}`, () => copy(group))))
    }
    pass.leftBehind.groups = leftBehind
    pass.groupsAtRisk = [...risks].flatMap(([groupId, risk]) => (risk === null ? [] : `group ${groupId}: ${risk}`))
  }

  async #copy(
    pass: SyncPass,
    group: ListedGroup,
    inSource: readonly CommittedOffset[],
    ranges: OffsetRanges,
  ): Promise<void> {
    const { groupId } = group
    const committedIn = (kafka: Kafka): Promise<CommittedOffset[]> =>
      isShareGroup(group)
        ? kafka.admin().groups.committed(groupId, pass.call)
        : kafka.admin().groups.committed(groupId, { ...pass.call, isShareGroup: false })
    const committed = inSource.filter((entry) => ranges.has(nameOf(entry)))
    const offsets = committed.map((entry) => {
      const { start, end } = ranges.get(nameOf(entry))!
      return { ...entry, offset: Math.max(start, Math.min(entry.offset, end)) }
    })
    const { local, broker } = pass.world
    const next = { offsets: JSON.stringify([committed, offsets]), atMs: broker.clock.monotonic() }
    const last = this.#written.get(groupId)
    if (offsets.length === 0 || (last?.offsets === next.offsets && next.atMs < last.atMs + RECOMMIT_INTERVAL_MS)) return
    const lastCopied = this.#status.reports.ofGroup(pass.link.id, groupId)
    const sourceOffsets = byName(committed)
    const isSame = (name: string): boolean => lastCopied[name] === sourceOffsets[name]
    const localOffsets = Object.keys(sourceOffsets).some(isSame) ? byName(await committedIn(local)) : {}
    const toCommit = offsets.filter(
      (entry) => !isSame(nameOf(entry)) || entry.offset >= (localOffsets[nameOf(entry)] ?? 0),
    )
    try {
      if (toCommit.length > 0) {
        await local.admin().groups.commit(groupId, toCommit, { ...pass.call, isShareGroup: isShareGroup(group) })
      }
      this.#written.set(groupId, next)
    } catch (error) {
      if (!(error instanceof KafkaError) || !ACTIVE_GROUP_ERRORS.has(error.code)) throw error
      pass.warnings.push(`group ${groupId} has members in this cluster, so its offsets are not copied`)
      if (pass.link.isFailback === true && pass.link.order === 'promoting') {
        checkCaughtUp(offsets, await committedIn(local))
      }
    }
    if (Object.keys(sourceOffsets).every(isSame)) return
    await this.#status
      .write(groupReportKey(pass.link.id, groupId), { ...lastCopied, ...sourceOffsets })
      .catch((error: unknown) => {
        this.#written.delete(groupId)
        throw error
      })
  }
}

const isShareGroup = ({ type }: ListedGroup): boolean => type.toLowerCase() === 'share'

/** Records are copied continuously and offsets periodically, so they match only once a group has been idle. */
function failoverRisk(
  { state, protocolType }: ListedGroup,
  inSource: readonly CommittedOffset[],
  lastCopied: Readonly<Record<string, number>>,
  ranges: OffsetRanges,
): string | null {
  const pending = inSource.find((entry) => entry.offset > (ranges.get(nameOf(entry))?.end ?? -1))
  if (pending !== undefined) return `its offset in ${nameOf(pending)} is not copied yet`
  const hasConsumers = state !== 'Empty' && !SERVICE_PROTOCOLS.has(protocolType)
  // A consumer that assigns its own partitions commits without being a member.
  const hasCommitted = inSource.some((entry) => entry.offset !== lastCopied[nameOf(entry)])
  return hasConsumers || hasCommitted ? 'it was active at the last contact' : null
}

/** Clients can set only the start offset of a share group, so records that it finished out of order are reported. */
async function shareStartOffsets(
  pass: SyncPass,
  source: Kafka,
  groupId: string,
  ranges: OffsetRanges,
  leftBehind: string[],
): Promise<CommittedOffset[]> {
  let repeated = 0
  const offsets = (await fetchShareOffsets(source.engine, groupId, pass.call)).map(({ unfinished, ...entry }) => {
    const end = ranges.get(nameOf(entry))?.end
    if (end === undefined || unfinished === null) return entry
    // Apache Kafka reports a stale start offset. `end` was read before the lag, so every record below it is finished.
    if (unfinished === 0) return { ...entry, offset: Math.max(entry.offset, end) }
    repeated += Math.max(0, end - entry.offset - unfinished)
    return entry
  })
  if (repeated > 0) {
    leftBehind.push(
      `share group ${groupId}: the acknowledgements after its first unfinished record (${repeated}). These records are delivered again`,
    )
  }
  return offsets
}

/** An application that was left running would otherwise repeat work whose results the mirror has already copied. */
function checkCaughtUp(inSource: readonly CommittedOffset[], inTarget: readonly CommittedOffset[]): void {
  const local = byName(inTarget)
  const behind = inSource.find((entry) => entry.offset > (local[nameOf(entry)] ?? 0))
  if (behind === undefined) return
  throw new Error(
    `it has members in this cluster, and is behind the source in ${nameOf(behind)}. Stop them until the promotion is complete`,
  )
}

function byName(offsets: readonly CommittedOffset[]): Record<string, number> {
  return Object.fromEntries(offsets.map((entry) => [nameOf(entry), entry.offset]))
}

async function fetchOffsetRanges(pass: SyncPass, healthy: ReadonlySet<string>): Promise<OffsetRanges> {
  const partitions = pass.partitions().filter((entry) => healthy.has(nameOf(entry)))
  if (partitions.length === 0) return new Map()
  const list = (position: 'start' | 'end') => partial(pass.local.offsets.list(partitions, position, pass.call))
  const [starts, ends] = await Promise.all([list('start'), list('end')])
  for (const [name, error] of [...starts.failed, ...ends.failed].slice(0, 1)) {
    pass.problems.push(`${name}: ${error.message}`)
  }
  const startOf = new Map(starts.succeeded.map((entry) => [nameOf(entry), entry.offset]))
  const known = ends.succeeded.filter((entry) => startOf.has(nameOf(entry)))
  return new Map(known.map((entry) => [nameOf(entry), { start: startOf.get(nameOf(entry))!, end: entry.offset }]))
}
