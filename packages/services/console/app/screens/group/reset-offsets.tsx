/** Resets a group's offsets, after a preview of every partition. */

import { shellQuote } from '@ottla/base/escape'
import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useRef } from 'preact/hooks'
import type { GroupPage, PlannedPosition, ResetPlan } from '../../../src/api-types.ts'
import { encodeGroupSegment } from '../../../src/http/group-path.ts'
import { CliEquivalent } from '../../components/cli-equivalent.tsx'
import { useValidation } from '../../components/editor/validation.ts'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice, WarningNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Title } from '../../components/title.tsx'
import { formatCount, plural, UNKNOWN } from '../../format.ts'
import { callApi, errorCodeOf } from '../../state/api.ts'
import { type Submission, useSubmit } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { denialReason } from '../../state/overview.ts'
import { navigate, queryParam } from '../../state/route.ts'
import { isComplete, ResetForm, targetRequestFields, toOption } from './reset-form.tsx'

const MAX_LISTED_MEMBERS = 5

const columns: readonly Column<PlannedPosition>[] = [
  { id: 'topic', head: 'Topic', kind: 'subject', cell: ({ topic }) => <span class="name">{topic}</span> },
  { id: 'partition', head: 'Partition', kind: 'n', cell: ({ partition }) => partition },
  { id: 'before', head: 'Current', kind: 'n data wide', cell: ({ before }) => before ?? UNKNOWN },
  { id: 'offset', head: 'New', kind: 'n data', cell: ({ offset }) => offset },
  { id: 'effect', head: 'Effect', kind: 'soft', cell: describeEffect },
]

function describeEffect({ before, offset }: PlannedPosition): string {
  const step = Number(BigInt(offset) - BigInt(before ?? 0))
  if (before === null) return 'sets the initial offset'
  if (step === 0) return 'stays'
  // The offsets before a skipped record hold no records.
  if (queryParam('to') === 'skip') return 'skips 1 record'
  return step < 0 ? `replays ${plural(-step, 'record')}` : `skips ${plural(step, 'record')}`
}

export function ResetOffsets({ name: id }: { readonly name: string }): VNode {
  const path = encodeGroupSegment(id)
  const { data, error } = useLive<GroupPage>(`/api/groups/${path}`)
  const staleCount = useSignal(0)
  // Consumers commit when they stop, so the preview is renewed once. After that, its target must not move unnoticed.
  const hasStopped = useRef(false)
  hasStopped.current ||= data?.group.members === 0
  const topics = queryParam('topic') === '' ? data?.group.topics : [queryParam('topic')]
  const isReady = topics !== undefined && isComplete()
  const preview = useValidation<ResetPlan>(
    isReady ? `/api/groups/${path}/plan` : null,
    { topics, partition: queryParam('partition') || null, ...targetRequestFields() },
    `${hasStopped.current} ${staleCount.value}`,
  )
  // The button submits the plan, so it must belong to the form's present values.
  const plan = preview.isCurrent ? preview.result : null
  const submission = useSubmit(async () => {
    try {
      await callApi(`/api/groups/${path}/offsets`, { method: 'POST', body: plan! })
      navigate(`/groups/${path}`)
    } catch (error) {
      if (errorCodeOf(error) !== 'STALE_PLAN') throw error
      staleCount.value++
    }
  })
  const failure = (preview.isCurrent ? preview.failure : null) ?? submission.error.value
  return (
    <>
      <div class="head">
        <Title text={`Reset offsets of ${id}`} />
      </div>
      <p class="facts">The group will resume from the new offsets. Records are not changed.</p>
      {error !== null && <FailureNotice text={error} />}
      {data === null ? <Loading error={error} /> : <ResetForm data={data} />}
      {failure !== null && <FailureNotice text={failure} />}
      {staleCount.value > 0 && (
        <WarningNotice text="The group has committed since the preview, so nothing was reset. Check the new preview." />
      )}
      {data !== null && isReady && plan === null && <Loading error={failure} />}
      {data !== null && plan !== null && <Preview data={data} plan={plan} submit={submission.submit} />}
    </>
  )
}

interface PreviewProps {
  readonly data: GroupPage
  readonly plan: ResetPlan
  readonly submit: Submission['submit']
}

/** Many members have the same client id, so each one also gets its address. */
function describeMembers(members: GroupPage['members']): string {
  const names = members
    .slice(0, MAX_LISTED_MEMBERS)
    .map(({ id, clientId, instanceId, host }) => `${instanceId ?? (clientId || id)} at ${host}`)
  const more =
    members.length > MAX_LISTED_MEMBERS ? ` and ${formatCount(members.length - MAX_LISTED_MEMBERS)} more` : ''
  return `The ${members.length === 1 ? 'member' : 'members'} ${names.join(', ')}${more}`
}

function SkippedRecord({ position: { topic, partition, offset } }: { readonly position: PlannedPosition }): VNode {
  const record = `${partition}:${BigInt(offset) - 1n}`
  return (
    <p class="gap">
      The group will skip{' '}
      <a class="link" href={`/topics/${encodeURIComponent(topic)}?record=${record}`}>
        record {record}
      </a>
      , which stays in the topic.
    </p>
  )
}

function Preview({ data: { group, members }, plan, submit }: PreviewProps): VNode {
  const changed = plan.offsets.filter(({ before, offset }) => before !== offset)
  const option = toOption()
  const denial = denialReason('write')
  const topic = queryParam('topic') === '' ? '' : ` --topic ${shellQuote(queryParam('topic'))}`
  const skipped = queryParam('to') === 'skip' ? changed[0] : undefined
  return (
    <section>
      <div class="bar">
        <h2>Preview</h2>
        <span class="soft">
          {formatCount(changed.length)} of {plural(plan.offsets.length, 'partition')} will change
        </span>
      </div>
      {skipped !== undefined && <SkippedRecord position={skipped} />}
      {members.length > 0 && (
        <p class="stop-first">
          <span class="is warn">Stop the consumers first.</span> {describeMembers(members)} would overwrite the new
          offsets.
        </p>
      )}
      <form class="bar tools" onSubmit={submit}>
        <button class="button main" disabled={denial !== null || members.length > 0 || changed.length === 0}>
          Reset offsets
        </button>
        <a class="button quiet" href={`/groups/${encodeGroupSegment(group.id)}`}>
          Cancel
        </a>
        {denial !== null && <span class="soft">{denial}.</span>}
      </form>
      {option !== null && <CliEquivalent args={`group reset ${shellQuote(group.id)}${topic} --to ${option}`} />}
      <Table
        label="Preview"
        kind="preview fitted"
        columns={columns}
        rows={plan.offsets}
        keyOf={({ topic: name, partition }) => `${name} ${partition}`}
      />
    </section>
  )
}
