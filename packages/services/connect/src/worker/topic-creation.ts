/** The settings with which a source creates its topics (KIP-158). */
import { Pattern } from '@ottla/base/pattern'
import type { NewTopic } from '@ottla/client'
import { type ConfigKey, int, list } from '../config/key.ts'
import { implemented, noEffect } from '../config/other-settings.ts'
import type { Plugin } from '../config/plugin.ts'
import { type Props, readConfig, withPrefix } from '../config/read.ts'

/** CreateTopics errors after which the topic may nevertheless exist. */
export const TOPIC_MAY_EXIST_ERRORS: ReadonlySet<string> = new Set([
  'TOPIC_ALREADY_EXISTS',
  'TOPIC_AUTHORIZATION_FAILED',
  'CLUSTER_AUTHORIZATION_FAILED',
])

const countSetting = (what: string): ConfigKey<number | null> =>
  int(`The ${what} of new topics. -1: the cluster default.`, {
    default: null,
    check: (value: number) => (value > 0 || value === -1 ? null : 'Value must be positive, or -1'),
  })

const patternsSetting = (doc: string): ConfigKey<readonly string[]> =>
  list(doc, { default: [], check: validatePatterns })

export function validatePatterns(sources: readonly string[]): string | null {
  try {
    for (const source of sources) Pattern.ofConfig(source)
    return null
  } catch (error) {
    return (error as Error).message
  }
}

const sizeSettings = {
  partitions: countSetting('number of partitions'),
  'replication.factor': countSetting('replication factor'),
}
const groupConfig = {
  include: patternsSetting('Patterns for the topics of this group. The first matching group wins.'),
  exclude: patternsSetting('Patterns for topics that are not in this group.'),
  ...sizeSettings,
}

/** The settings under the prefix `topic.creation.default.` */
export const defaultGroupSettings: Plugin = {
  class: 'topic.creation.default',
  config: sizeSettings,
  otherSettings: [
    noEffect('The default group contains all topics that match no other group.', ['include', 'exclude']),
    implemented('The configs of new topics, such as `retention.ms`.', ['*']),
  ],
}

/** The settings under the prefix `topic.creation.GROUP.` */
export const topicGroupSettings: Plugin = {
  class: 'topic.creation.GROUP',
  config: groupConfig,
  otherSettings: [
    implemented(
      'The configs of new topics. A group inherits only the partition count and replication factor from `default`.',
      ['*'],
    ),
  ],
}

/** `groups` are the names in `topic.creation.groups`. Throws a ConfigError. */
export function newTopicOf(name: string, groups: readonly string[], props: Props): NewTopic {
  const settingsOf = (group: string): Props => withPrefix(props, `topic.creation.${group}.`)
  const matches = (sources: readonly string[]): boolean =>
    sources.some((source) => Pattern.ofConfig(source).matches(name))
  const group = groups.find((candidate) => {
    const { include, exclude } = readConfig(groupConfig, settingsOf(candidate))
    return candidate !== 'default' && matches(include) && !matches(exclude)
  })
  const own = settingsOf(group ?? 'default')
  const size = readConfig(sizeSettings, { ...settingsOf('default'), ...own })
  return {
    name,
    partitions: size.partitions ?? -1,
    replicationFactor: size['replication.factor'] ?? -1,
    configs: Object.fromEntries(Object.entries(own).filter(([key]) => !Object.hasOwn(groupConfig, key))),
  }
}
