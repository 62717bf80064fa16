import type { VNode } from 'preact'
import type { QuotaList, QuotaRow } from '../../src/operation-types.ts'
import { CliEquivalent } from '../components/cli-equivalent.tsx'
import { FilterInput, pageFilter } from '../components/filter.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { type Column, Table } from '../components/table.tsx'
import { formatBytes } from '../format.ts'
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
function describeEntity({ entity }: QuotaRow): string {
  const parts = entity.map(({ type, name }) => {
    const label = ENTITY_LABELS[type] ?? type
    return name === null ? `default ${label}` : `${label} ${name}`
  })
  return parts.join(', ')
}

function labelOf({ key }: QuotaRow): string {
  return QUOTA_TYPES[key]?.label ?? key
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
]

export function Quotas(): VNode {
  const { data, error, errorCode } = useLive<QuotaList>('/api/quotas').value
  return (
    <>
      <div class="head">
        <h1>Quotas</h1>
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
