import type { VNode } from 'preact'
import type { ClusterPage } from '../../../src/api-types.ts'
import { Failure } from '../../components/notice.tsx'
import { useLive } from '../../state/live.ts'
import { currentUrl } from '../../state/route.ts'
import { SettingsTable } from './table.tsx'

/** Without a name, the page shows the first live broker. */
export function BrokerSettings({ name }: { readonly name: string }): VNode {
  const { data, error } = useLive<ClusterPage>('/api/cluster').value
  const ids = data?.brokers.map(({ id }) => String(id)) ?? []
  const shown = name === '' ? data?.brokers.find(({ isAlive }) => isAlive)?.id.toString() : name
  return (
    <>
      <div class="head">
        <h1>Settings{shown !== undefined && ` of broker ${shown}`}</h1>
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
      <p class="facts">A topic can have its own settings, which replace these.</p>
      {shown === undefined && error !== null && <Failure text={error} />}
      {shown !== undefined && (
        <SettingsTable path={`/api/brokers/${encodeURIComponent(shown)}/settings`} hasCategories />
      )}
    </>
  )
}
