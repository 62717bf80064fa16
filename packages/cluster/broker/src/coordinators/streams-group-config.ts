/** The settings of streams groups: configs of the group, or else of the broker. */
import type { GroupConfig } from '@ottla/coordinator'
import { type BrokerConfig, ConfigResourceType } from '@ottla/metadata'
import type { MetadataView } from '../cluster/metadata-view.ts'

export function streamsGroupConfig(config: BrokerConfig, metadata: () => MetadataView): GroupConfig['streams'] {
  return {
    maxSize: config.number('group.streams.max.size'),
    settings: (groupId) => {
      const { configs, newest } = metadata()
      const own = newest.configs.of(ConfigResourceType.GROUP, groupId)
      const text = (name: string): string => configs.groupValue(own, `streams.${name}`) ?? ''
      const value = (name: string): number => Number(text(name))
      return {
        sessionTimeoutMs: value('session.timeout.ms'),
        heartbeatIntervalMs: value('heartbeat.interval.ms'),
        assignmentIntervalMs: value('assignment.interval.ms'),
        initialRebalanceDelayMs: value('initial.rebalance.delay.ms'),
        standbyReplicas: value('num.standby.replicas'),
        rackAwareTags: text('rack.aware.assignment.tags')
          .split(',')
          .map((tag) => tag.trim())
          .filter((tag) => tag !== ''),
        taskOffsetIntervalMs: value('task.offset.interval.ms'),
        acceptableRecoveryLag: value('acceptable.recovery.lag'),
      }
    },
  }
}
