import { minOf } from '@ottla/base/arrays'
import type { PlannedOffset, ResetTarget } from '@ottla/client'
import { jsonObject, validateInput } from '@ottla/http'
import { describeOutOfRange, planGroupDeletion, planOffsetChange, replayedTopics, reportTopic } from '@ottla/platform'
import * as v from 'valibot'
import type { GroupList, GroupPage, InFlight, RebalanceList, ResetPlan } from '../api-types.ts'
import { integerField, optionalInteger, optionalString, stringsField } from '../http/fields.ts'
import { decodeGroupSegment } from '../http/group-path.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import { groupTrend, totalLag } from '../watch/group-status.ts'
import { CHART_BUCKETS } from '../watch/history.ts'
import type { ClusterSnapshot, GroupState } from '../watch/snapshot.ts'
import { sum, type Watcher } from '../watch/watcher.ts'
import { nullIfUnavailable } from './cluster.ts'
import { refuseInexact } from './impact.ts'
import { unmaskedRecords } from './records.ts'
import { groupRow, groupRows } from './rows.ts'
import { deliveriesOf, sumByDeliveryCount, withRecordsInFlight } from './share-work.ts'
import { completeChange } from './topics.ts'

const ResetBody = jsonObject({
  topics: stringsField,
  partition: optionalInteger,
  group: optionalString,
  time: optionalInteger,
  offset: optionalInteger,
  shift: optionalInteger,
  to: v.nullish(v.picklist(['start', 'end', 'skip']), null),
})
const NewOffsets = jsonObject({
  offsets: v.array(
    jsonObject({ topic: v.string(), partition: integerField, offset: integerField, before: v.nullish(integerField) }),
  ),
})

export const groupRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/groups',
    permission: 'read',
    operationId: 'listGroups',
    summary: 'All groups with their lag',
    responseType: 'GroupList',
    run: async ({ watcher }): Promise<GroupList> => {
      const snapshot = await watcher.latest()
      return { time: snapshot.time, groups: groupRows(snapshot, watcher) }
    },
  },
  {
    method: 'GET',
    path: '/api/groups/{group}',
    permission: 'read',
    operationId: 'getGroup',
    summary: 'One group with its members, offsets and ten minutes of history',
    responseType: 'GroupPage',
    run: async (call) => {
      const snapshot = await call.watcher.latest()
      const group = requireGroup(snapshot, decodeGroupSegment(call.path['group']!))
      return groupPage(
        group,
        snapshot,
        call.watcher,
        group.type.toLowerCase() === 'share' ? await fetchShareState(call, snapshot) : null,
      )
    },
  },
  {
    method: 'GET',
    path: '/api/groups/{group}/rebalances',
    permission: 'read',
    summary: 'The rebalances of a group that this console has seen',
    responseType: 'RebalanceList',
    run: async ({ watcher, path }): Promise<RebalanceList> => {
      const snapshot = await watcher.latest()
      return {
        time: snapshot.time,
        ...watcher.rebalances.of(requireGroup(snapshot, decodeGroupSegment(path['group']!)).groupId),
      }
    },
  },
  {
    method: 'DELETE',
    path: '/api/groups/{group}',
    permission: 'write',
    summary: 'Deletes an empty group and its offsets',
    responseType: 'Done',
    plan: async ({ kafka, path, signal }) => {
      const group = decodeGroupSegment(path['group']!)
      return { ...(await planGroupDeletion(kafka, group, { signal })), confirmation: group }
    },
    run: async (call) => {
      const group = decodeGroupSegment(call.path['group']!)
      await call.kafka.admin().groups.delete(group)
      return await completeChange(call, 'group deleted', { group })
    },
  },
  {
    method: 'POST',
    path: '/api/groups/{group}/plan',
    permission: 'read',
    summary:
      "Previews an offset reset for `topics`, or for one `partition` of one topic. Specify the new position with one of `to` (start, end, or skip for the partition's next record), `time` (ms), `offset`, `shift` or `group` (another group's offsets)",
    responseType: 'ResetPlan',
    body: ResetBody,
    run: async (call): Promise<ResetPlan> => ({ offsets: (await planReset(call)).map(toPlannedPosition) }),
  },
  {
    method: 'POST',
    path: '/api/groups/{group}/offsets',
    permission: 'write',
    summary:
      'Resets the offsets of an empty group. `offsets` comes from a plan, and is rejected if the group has committed since',
    responseType: 'Done',
    body: NewOffsets,
    run: async (call) => {
      const group = decodeGroupSegment(call.path['group']!)
      const { offsets } = validateInput(NewOffsets, call.body)
      await checkPlanIsCurrent(call, group, offsets)
      const change = await planOffsetChange(call.kafka, group, offsets)
      refuseInexact(change, 'To replay from empty state, use `ottla streams reset`')
      call.watcher.moving.add(group)
      try {
        await call.kafka.admin().groups.commit(group, change.offsets)
        return await completeChange(call, 'positions moved', { group, partitions: offsets.length })
      } finally {
        call.watcher.moving.delete(group)
      }
    },
  },
]

const PLAN_TIMEOUT_MS = 10_000

async function planReset(call: Call): Promise<PlannedOffset[]> {
  const fields = validateInput(ResetBody, call.body)
  const { topics, partition, group: other } = fields
  const { groups } = call.kafka.admin()
  const group = decodeGroupSegment(call.path['group']!)
  if (partition === null ? fields.to === 'skip' : topics.length !== 1) {
    throw new ApiError(400, 'INVALID_REQUEST', 'Choose one topic and one of its partitions')
  }
  const replayed = topics.length > 1 ? replayedTopics(group, topics) : topics
  const selection = partition === null ? replayed : [{ topic: topics[0]!, partition }]
  // A partition without a leader must not keep the user waiting.
  const options = { totalTimeoutMs: PLAN_TIMEOUT_MS, signal: call.signal }
  if (fields.to === 'skip') {
    const [current] = await groups.planReset(group, selection, { shift: 0 }, options)
    return [{ ...current!, offset: await offsetAfterNextRecord(call, current!) }]
  }
  if (other === null) return await groups.planReset(group, selection, targetOf(fields), options)
  const [own, theirs] = await Promise.all(
    [group, other].map((id) => groups.planReset(id, selection, { shift: 0 }, options)),
  )
  // A partition stays as it is if the other group has no committed offset in it.
  const plan = own!.flatMap((current) => {
    const found = theirs!.find(({ topic, partition }) => topic === current.topic && partition === current.partition)
    return found === undefined || found.before === null ? [] : [{ ...current, offset: found.offset }]
  })
  if (plan.length > 0) return plan
  throw new ApiError(400, 'INVALID_REQUEST', `group "${other}" has no committed offset in ${topics.join(', ')}`)
}

/** The committed offset may be a transaction marker or a gap left by compaction, so adding one could skip nothing. */
async function offsetAfterNextRecord(call: Call, { topic, partition, offset, before }: PlannedOffset): Promise<number> {
  if (before !== null && before < offset) {
    const message = `The group's next record, ${partition}:${before}, has already been deleted, so a skip would discard another one. Reset the partition to the earliest offset instead`
    throw new ApiError(409, 'OFFSET_OUT_OF_RANGE', message)
  }
  const query = new URLSearchParams({ start: 'offset', at: String(offset), partition: String(partition), limit: '1' })
  for await (const record of unmaskedRecords({ ...call, path: { topic }, query })) {
    if (record.transaction !== 'aborted') return Number(record.offset) + 1
    // Brokers do not report a group's isolation level, and a wrong guess would skip a good record, or none.
    const message = `The next record, ${partition}:${record.offset}, belongs to an aborted transaction, which only some consumers receive. Open the record that fails, and choose "Skip past"`
    throw new ApiError(409, 'ABORTED_RECORD', message)
  }
  return offset
}

/** A consumer that keeps restarting may commit after the preview. A planned skip would then rewind it. */
async function checkPlanIsCurrent(
  { kafka, signal }: Call,
  group: string,
  offsets: v.InferOutput<typeof NewOffsets>['offsets'],
): Promise<void> {
  if (offsets.every(({ before }) => before === undefined)) return
  const committed = await kafka.admin().groups.committed(group, { signal })
  const current = new Map(committed.map(({ topic, partition, offset }) => [`${topic} ${partition}`, offset]))
  const stale = offsets.find(({ topic, partition, before }) => {
    return before !== undefined && before !== (current.get(`${topic} ${partition}`) ?? null)
  })
  if (stale === undefined) return
  const message = `The offset of partition ${stale.partition} of ${stale.topic} has changed since the preview, so nothing was reset`
  throw new ApiError(409, 'STALE_PLAN', message)
}

/** A share group's in-flight records and dead letter topic. */
interface ShareState {
  readonly inFlight: readonly InFlight[] | null
  readonly deadLetters: string | null
}

async function fetchShareState({ brokers, kafka, path, signal }: Call, snapshot: ClusterSnapshot): Promise<ShareState> {
  const group = decodeGroupSegment(path['group']!)
  const [localState, described] = await Promise.all([
    brokers?.gatherState(snapshot.cluster, signal),
    kafka
      .admin()
      .configs.describe({ type: 'group', name: group }, { keys: [DEAD_LETTER_TOPIC_CONFIG], signal })
      .catch(nullIfUnavailable),
  ])
  const inFlight = localState?.known.flatMap((state) => state.inFlight.filter((part) => part.group === group)) ?? null
  // Only partition leaders know the in-flight records, so one unresponsive broker makes the counts incomplete.
  return {
    inFlight: localState?.silent.length === 0 ? inFlight : null,
    deadLetters: described?.[0]?.entries[0]?.value || null,
  }
}

const DEAD_LETTER_TOPIC_CONFIG = 'errors.deadletterqueue.topic.name'

function requireGroup(snapshot: ClusterSnapshot, id: string): GroupState {
  const group = snapshot.groups.get(id)
  if (group !== undefined) return group
  if (snapshot.hasAllGroups) throw new ApiError(404, 'GROUP_ID_NOT_FOUND', `group "${id}" does not exist`)
  throw new ApiError(503, 'COORDINATOR_NOT_AVAILABLE', `cannot find group "${id}": its coordinator may be unresponsive`)
}

function toPlannedPosition({ topic, partition, before, offset }: PlannedOffset): ResetPlan['offsets'][number] {
  return { topic, partition, before: before === null ? null : String(before), offset: String(offset) }
}

function targetOf({ time, offset, shift, to }: v.InferOutput<typeof ResetBody>): ResetTarget {
  // Negative timestamps are sentinels in ListOffsets.
  if (time !== null) return { to: Math.max(0, time) }
  if (offset !== null) return { offset }
  if (shift !== null) return { shift }
  if (to === 'start' || to === 'end') return { to }
  throw new ApiError(400, 'INVALID_REQUEST', '`to` must be start or end')
}

function groupPage(
  state: GroupState,
  snapshot: ClusterSnapshot,
  watcher: Watcher,
  share: ShareState | null,
): GroupPage {
  const group = withRecordsInFlight(state, share?.inFlight ?? [])
  const { groupId: id, members, lag } = group
  const { time } = snapshot
  const { history } = watcher
  const catchUpRate = -groupTrend(group, time, history).perSecond
  const unread = totalLag(group)
  return {
    time,
    group: groupRow(group, snapshot, watcher),
    state: group.state,
    assignor: group.assignor,
    coordinator: group.coordinator,
    members: members.map(({ memberId, clientId, host, instanceId, assignment }) => ({
      id: memberId,
      clientId,
      host: host.replace(/^\//, ''),
      instanceId,
      partitions: assignment.length,
      assigned: Array.from(
        Map.groupBy(assignment, ({ topic }) => topic),
        ([topic, some]) => ({ topic, partitions: some.map(({ partition }) => partition).sort((a, b) => a - b) }),
      ),
    })),
    parts: (lag ?? []).map((partition) => ({
      topic: partition.topic,
      partition: partition.partition,
      committed: partition.committed === null ? null : String(partition.committed),
      end: partition.end?.toString() ?? null,
      unread: partition.lag?.toString() ?? null,
      lagMs: partition.lagMs,
      inFlight:
        share?.inFlight == null ? null : sum(deliveriesOf(share.inFlight, partition).map(({ acquired }) => acquired)),
      memberId: partition.member?.memberId ?? null,
    })),
    deadLetters: share?.deadLetters ?? null,
    deliveries: share?.inFlight == null ? null : sumByDeliveryCount(share.inFlight),
    hasTopology: snapshot.topics.has(reportTopic(id)),
    caughtUpInMs: unread === null || catchUpRate <= 0 ? null : (unread / catchUpRate) * 1000,
    expiresInMs: unreadRecordExpiry(group, snapshot),
    neverExpires: lag?.every(({ topic, lag: records }) => records === 0 || keepsRecords(topic, snapshot)) === true,
    outOfRange: describeOutOfRange(lag ?? []),
    behind: history.levels(`behind ${id}`, time, CHART_BUCKETS),
    written: history.rates(`written for ${id}`, time, undefined, CHART_BUCKETS),
    read: history.rates(`read ${id}`, time, undefined, CHART_BUCKETS),
  }
}

/** False if the user may not read the topic's settings. */
function keepsRecords(topic: string, { storage }: ClusterSnapshot): boolean {
  const { cleanup, retentionMs, retentionBytes } = storage.configs.get(topic) ?? {}
  return cleanup === 'compact' || (retentionMs === '-1' && retentionBytes === '-1')
}

/** When retention removes the first record that the group has not read. */
function unreadRecordExpiry({ lag }: GroupState, { storage }: ClusterSnapshot): number | null {
  const times = (lag ?? []).flatMap(({ topic, lagMs, lag: unread }) => {
    const { cleanup, retentionMs } = storage.configs.get(topic) ?? { cleanup: null, retentionMs: null }
    const isKept = cleanup?.includes('delete') !== true || retentionMs === null || retentionMs === '-1'
    return isKept || lagMs === null || unread === 0 ? [] : [Math.max(0, Number(retentionMs) - lagMs)]
  })
  return times.length === 0 ? null : minOf(times)
}
