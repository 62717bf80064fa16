/** The replication policy: which topics are copied, and their names in the target. */
import { Pattern } from '@ottla/base/pattern'
import type { CopyConfig, FlowConfig, TopicsConfig } from './settings.ts'

export const HEARTBEATS_TOPIC = 'heartbeats'

export function createNameFilter(
  include: readonly string[],
  exclude: readonly string[] = [],
): (name: string) => boolean {
  const [included, excluded] = [include, exclude].map((sources) => sources.map((source) => Pattern.ofConfig(source)))
  return (name) =>
    included!.some((pattern) => pattern.matches(name)) && !excluded!.some((pattern) => pattern.matches(name))
}

/** The target name of a source topic. Heartbeat topics are always prefixed, to record their path. */
export function remoteName(config: FlowConfig, topic: string): string {
  if (keepsName(config, topic)) return topic
  return config['source.cluster.alias'] + config['replication.policy.separator'] + topic
}

export function checkpointsTopic(config: FlowConfig): string {
  return [config['source.cluster.alias'], 'checkpoints', 'internal'].join(internalSeparator(config))
}

/** The name contains the alias of the opposite cluster. */
export function offsetSyncsTopic(config: TopicsConfig): string {
  const other = config['offset-syncs.topic.location'] === 'source' ? 'target' : 'source'
  return ['mm2-offset-syncs', config[`${other}.cluster.alias`], 'internal'].join(internalSeparator(config))
}

/** Excludes internal topics, and topics that originated in the target, even indirectly. */
export function createTopicFilter(config: CopyConfig): (topic: string) => boolean {
  const isChosen = createNameFilter(config.topics, config['topics.exclude'])
  const target = config['target.cluster.alias']
  const separator = config['replication.policy.separator']
  const dot = internalSeparator(config)
  return (topic) => {
    const path = keepsName(config, topic) ? [topic] : topic.split(separator)
    const isHeartbeats = path.pop() === HEARTBEATS_TOPIC && config['heartbeats.replication.enabled']
    const isInternal =
      /^(__|\.)/.test(topic) ||
      (topic.startsWith('mm2') && topic.endsWith(`${dot}internal`)) ||
      topic.endsWith(`${dot}checkpoints${dot}internal`)
    return (isChosen(topic) || isHeartbeats) && !isInternal && !path.includes(target)
  }
}

function keepsName(config: FlowConfig, topic: string): boolean {
  return config['replication.policy.class'].endsWith('IdentityReplicationPolicy') && !topic.endsWith(HEARTBEATS_TOPIC)
}

function internalSeparator(config: FlowConfig): string {
  return config['replication.policy.internal.topic.separator.enabled'] ? config['replication.policy.separator'] : '.'
}
