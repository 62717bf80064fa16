import type { VNode } from 'preact'
import type { BrokerRow, ClusterPage } from '../../../src/api-types.ts'
import { Size } from '../../components/amount.tsx'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { plural } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { currentUrl } from '../../state/route.ts'
import { SettingsTable } from './table.tsx'

/** Without a name, the page shows the first live broker. */
export function BrokerSettings({ name }: { readonly name: string }): VNode {
  const { data, error } = useLive<ClusterPage>('/api/cluster')
  const ids = data?.brokers.map(({ id }) => String(id)) ?? []
  const shown = name === '' ? data?.brokers.find(({ isAlive }) => isAlive)?.id.toString() : name
  const broker = data?.brokers.find(({ id }) => String(id) === shown)
  return (
    <>
      <div class="head">
        <h1>{shown === undefined ? 'Settings' : `Broker ${shown} settings`}</h1>
        {ids.length > 1 && (
          <nav class="choice end" aria-label="Broker">
            {ids.map((id) => (
              <a
                key={id}
                href={`/cluster/${id}${currentUrl.value.search}`}
                aria-current={id === shown ? 'true' : undefined}
              >
                Broker {id}
              </a>
            ))}
          </nav>
        )}
      </div>
      <p class="facts">{broker !== undefined && <BrokerSummary of={broker} />}</p>
      {shown === undefined && error !== null && <FailureNotice text={error} />}
      {shown === undefined ? (
        <Loading error={error} />
      ) : (
        <SettingsTable path={`/api/brokers/${encodeURIComponent(shown)}/settings`} hasCategories />
      )}
    </>
  )
}

function BrokerSummary({ of: { id, address, rack, leads, replicas, bytes } }: { readonly of: BrokerRow }): VNode {
  return (
    <>
      {address !== null && <b>{address}</b>}
      {rack !== null && <span>rack {rack}</span>}
      <span>{plural(replicas, 'replica')}</span>
      <span>{plural(leads, 'leader')}</span>
      {bytes !== null && <Size of={bytes} />}
      <a class="link" href={`/charts?broker=${id}`}>
        Metrics
      </a>
      <span>Topic settings override these defaults.</span>
    </>
  )
}
