import type { VNode } from 'preact'
import type { GroupRow } from '../../../src/api-types.ts'
import { encodeGroupSegment } from '../../../src/http/group-path.ts'
import { SettingsTable } from '../settings/table.tsx'

/** Brokers list all settings for each group, but each type of group uses only its own. */
const SETTINGS_BY_GROUP_TYPE: Readonly<Record<string, RegExp>> = {
  consumer: /^consumer\./,
  share: /^(share|errors)\./,
  streams: /^streams\./,
}

export function Settings({ group: { id, type } }: { readonly group: GroupRow }): VNode {
  const only = SETTINGS_BY_GROUP_TYPE[type.toLowerCase()]
  if (only !== undefined) {
    return <SettingsTable path={`/api/groups/${encodeGroupSegment(id)}/settings`} nameFilter={only} />
  }
  return (
    <section class="empty">
      <h2>Classic groups are configured by their clients</h2>
      <p>
        Each consumer sets its own <code>session.timeout.ms</code>, <code>heartbeat.interval.ms</code> and assignors.
        Brokers keep settings only for consumers with <code>group.protocol=consumer</code>, and for share and streams
        groups.
      </p>
    </section>
  )
}
