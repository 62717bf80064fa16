/** The times for the members of consumer groups and share groups: configs of the group, or else of the broker. */
import type { GroupConfig } from '@ottla/coordinator'
import { ConfigResourceType } from '@ottla/metadata'
import type { MetadataView } from '../cluster/metadata-view.ts'

export function memberTimes(
  kind: 'consumer' | 'share',
  metadata: () => MetadataView,
): GroupConfig['share']['settings'] {
  return (groupId) => {
    const { configs, newest } = metadata()
    const own = newest.configs.of(ConfigResourceType.GROUP, groupId)
    const value = (name: string): number => Number(configs.groupValue(own, `${kind}.${name}`))
    return {
      sessionTimeoutMs: value('session.timeout.ms'),
      heartbeatIntervalMs: value('heartbeat.interval.ms'),
      assignmentIntervalMs: value('assignment.interval.ms'),
    }
  }
}
