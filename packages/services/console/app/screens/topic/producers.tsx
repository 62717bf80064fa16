import type { VNode } from 'preact'
import type { ClientList } from '../../../src/api-types.ts'
import { FailureNotice } from '../../components/notice.tsx'
import { Table } from '../../components/table.tsx'
import { UnresponsiveBrokers } from '../../parts/unresponsive-brokers.tsx'
import { useLive } from '../../state/live.ts'
import { CLIENT_ROW_PX, clientColumns, clientKey, UnknownClients } from '../clients.tsx'
import { TopicFrame } from './head.tsx'

export function TopicProducers({ name }: { readonly name: string }): VNode {
  return <TopicFrame name={name}>{() => <Producers topic={name} />}</TopicFrame>
}

function Producers({ topic }: { readonly topic: string }): VNode {
  const { data, error } = useLive<ClientList>('/api/clients')
  if (data?.clients === null) return <UnknownClients />
  const rows = data?.clients.filter(({ writes }) => writes.includes(topic)) ?? null
  return (
    <>
      {error !== null && (
        <section>
          <FailureNotice text={error} />
        </section>
      )}
      {rows?.length === 0 ? (
        <section class="empty">
          <h2>No active producers</h2>
          <p>A client is listed from its first produced record until it disconnects.</p>
        </section>
      ) : (
        <Table
          label="Producers"
          kind="clients fitted"
          rowPx={CLIENT_ROW_PX}
          columns={clientColumns(data?.time ?? 0, topic).filter(({ id }) => id !== 'writes')}
          rows={rows}
          keyOf={clientKey}
        />
      )}
      <p class="more">
        <UnresponsiveBrokers brokers={data?.silent ?? []} />
      </p>
    </>
  )
}
