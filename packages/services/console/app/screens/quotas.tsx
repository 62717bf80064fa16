import { parseSize } from '@ottla/base/units'
import type { VNode } from 'preact'
import type { QuotaList, QuotaRow } from '../../src/operation-types.ts'
import { Action } from '../components/action.tsx'
import { CliEquivalent } from '../components/cli-equivalent.tsx'
import { FilterInput, pageFilter } from '../components/filter.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { type Column, Table } from '../components/table.tsx'
import { formatBytes } from '../format.ts'
import { type PlannedChange, previewChange } from '../state/change.ts'
import { useLive } from '../state/live.ts'

const ENTITY_LABELS: Readonly<Record<string, string>> = { 'client-id': 'client id', ip: 'IP address' }

const byteRate = (value: number): string => `${formatBytes(value)}/s`
const perSecond = (value: number): string => `${value}/s`

const QUOTA_TYPES: Readonly<Record<string, { readonly label: string; readonly format: (value: number) => string }>> = {
  producer_byte_rate: { label: 'Produce', format: byteRate },
  consumer_byte_rate: { label: 'Consume', format: byteRate },
  request_percentage: { label: 'Request time', format: (value) => `${value} %` },
  controller_mutation_rate: { label: 'Mutations', format: perSecond },
  connection_creation_rate: { label: 'Connections', format: perSecond },
}

/** `user alice, default client id` */
function describeEntity({ entity }: Pick<QuotaRow, 'entity'>): string {
  const parts = entity.map(({ type, name }) => {
    const label = ENTITY_LABELS[type] ?? type
    return name === null ? `default ${label}` : `${label} ${name}`
  })
  return parts.join(', ')
}

function labelOf({ key }: QuotaRow): string {
  return QUOTA_TYPES[key]?.label ?? key
}

/** A `limit` of null removes the quota. */
async function planQuota({ entity, key }: Omit<QuotaRow, 'value'>, limit: string | null): Promise<PlannedChange> {
  const value = limit === null ? null : parseLimit(key, limit.trim().replace(/\s*(\/s|%)$/, ''))
  const { settings, ...plan } = await previewChange('/api/quotas', { method: 'PATCH', body: { entity, key, value } })
  const [before, after] = [settings![0]!.before, settings![0]!.after].map((text) =>
    text ? `${QUOTA_TYPES[key]?.format(Number(text)) ?? ''} (${key}=${text})` : 'no quota of its own',
  )
  return { ...plan, effects: [`For ${describeEntity({ entity })}: ${before!} → ${after!}`] }
}

function parseLimit(key: string, text: string): number {
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text)
  if (key.endsWith('_byte_rate')) return parseSize(text)
  throw new Error(`"${text}" is not a number.`)
}

/** In the form, `*` is the default, which Kafka names with null. */
function planNewQuota(fields: FormData): Promise<PlannedChange> | null {
  const entity = ['user', 'client-id', 'ip'].flatMap((type) => {
    const name = (fields.get(type) as string).trim()
    return name === '' ? [] : [{ type, name: name === '*' ? null : name }]
  })
  if (entity.length === 0) return null
  return planQuota({ entity, key: fields.get('key') as string }, fields.get('limit') as string)
}

function Field({
  name,
  label,
  ...input
}: {
  name: string
  label: string
  required?: true
  placeholder?: string
}): VNode {
  return (
    <label class="line">
      {label}
      <input class="field" name={name} autocomplete="off" spellcheck={false} {...input} />
    </label>
  )
}

const limitField = <Field name="limit" label="Limit" required placeholder="A number, or a size such as 5 MB" />

function SetQuota(): VNode {
  return (
    <Action label="Set quota" permission="administer" kind="main" title="Set a quota" plan={planNewQuota}>
      <p>Name a user, a client id, both, or an IP address. * is the default for all that have no quota of their own.</p>
      <Field name="user" label="User" />
      <Field name="client-id" label="Client id" />
      <Field name="ip" label="IP address" />
      <label class="line">
        Quota
        <select name="key">
          {Object.entries(QUOTA_TYPES).map(([key, { label }]) => (
            <option key={key} value={key}>
              {label}
            </option>
          ))}
        </select>
      </label>
      {limitField}
    </Action>
  )
}

function actionsCell(quota: QuotaRow): VNode {
  const shared = { permission: 'administer', kind: 'small' } as const
  const name = `the ${labelOf(quota).toLowerCase()} quota of ${describeEntity(quota)}`
  const change = (fields: FormData) => planQuota(quota, fields.get('limit') as string)
  return (
    <>
      <Action {...shared} label="Change" title={`Change ${name}`} plan={change}>
        {limitField}
      </Action>{' '}
      <Action {...shared} label="Remove" title={`Remove ${name}`} plan={() => planQuota(quota, null)} />
    </>
  )
}

const columns: readonly Column<QuotaRow>[] = [
  {
    id: 'entity',
    head: 'Applies to',
    kind: 'subject wrapped',
    sortKey: describeEntity,
    cell: (quota) => <span title={describeEntity(quota)}>{describeEntity(quota)}</span>,
  },
  { id: 'quota', head: 'Quota', sortKey: labelOf, cell: labelOf },
  { id: 'key', head: 'Config', kind: 'data soft wide', cell: ({ key }) => key },
  {
    id: 'limit',
    head: 'Limit',
    kind: 'n',
    sortKey: ({ value }) => value,
    cell: ({ key, value }) => <span title={`${key}=${value}`}>{QUOTA_TYPES[key]?.format(value) ?? value}</span>,
  },
  { id: 'actions', head: <span class="hidden">Actions</span>, kind: 'n row-actions', cell: actionsCell },
]

export function Quotas(): VNode {
  const { data, error, errorCode } = useLive<QuotaList>('/api/quotas')
  return (
    <>
      <div class="head">
        <h1>Quotas</h1>
        <span class="end" />
        {data !== null && <SetQuota />}
      </div>
      <p class="facts">Each broker throttles the clients that exceed their quota. The most specific quota applies.</p>
      {errorCode === 'CLUSTER_AUTHORIZATION_FAILED' ? (
        <section class="empty">
          <h2>You are not authorized to view quotas</h2>
          <p>Viewing quotas requires DESCRIBE_CONFIGS on the cluster.</p>
        </section>
      ) : (
        <>
          {error !== null && <FailureNotice text={error} />}
          {(data !== null || error === null) && <QuotaTable quotas={data?.quotas ?? null} />}
        </>
      )}
    </>
  )
}

function QuotaTable({ quotas }: { readonly quotas: readonly QuotaRow[] | null }): VNode {
  if (quotas?.length === 0) {
    return (
      <section class="empty">
        <h2>No quotas yet</h2>
        <p>Set a quota to keep one user, client id or IP address from overloading the brokers.</p>
        <CliEquivalent args="quota set --user alice produce=5MB" />
      </section>
    )
  }
  const isSelected = pageFilter()
  const shown = quotas?.filter((quota) => isSelected(describeEntity(quota), labelOf(quota), quota.key)) ?? null
  return (
    <>
      <div class="bar tools">
        <FilterInput placeholder="Filter by user, client id, address or quota" />
      </div>
      <Table
        label="Quotas"
        kind="fitted"
        columns={columns}
        rows={shown}
        keyOf={({ entity, key }) => JSON.stringify([entity, key])}
      />
      {shown?.length === 0 && <p class="more">No quota matches the filter.</p>}
      {shown !== null && (
        <section>
          <CliEquivalent args="quota ls" />
        </section>
      )}
    </>
  )
}
