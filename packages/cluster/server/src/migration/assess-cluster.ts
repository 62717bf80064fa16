/** Predicts how Ottla would treat the metadata of an Apache Kafka cluster. */
import { canonicalIpAddress, parseIpNetwork } from '@ottla/base'
import { DEFAULT_CONTROL_RESOURCES, isControlGroup, isControlTopic } from '@ottla/base/system-topics'
import { CIDR_ACLS_SINCE, MAX_BROKER_PARTITIONS_KEY } from '@ottla/controller'
import { METADATA_VERSION, validateGroupConfigs, validateTopicConfigs } from '@ottla/metadata'
import { type AclBinding, AclIndex, AclOperation, ResourceType } from '@ottla/protocol'
import { DEFAULT_MAX_BROKER_PARTITIONS } from '../config/settings.ts'
import { PROTECT_CONTROL_KEY } from '../security/authorizer.ts'
import { supportedLevels } from '../storage/unknown-features.ts'
import { configErrorOf, type DescribedValues, type Finding } from './finding.ts'
import { assessKnownConfig } from './ignored-configs.ts'

/** `levels` holds the finalized level of each feature. */
export function assessFeatures(levels: ReadonlyMap<string, number>): Finding[] {
  const messages: string[] = []
  const alternative = 'or copy the data to a new cluster with `ottla mirror`'
  if (!levels.get(METADATA_VERSION)) {
    messages.push(
      `the cluster reports no ${METADATA_VERSION}, so its nodes cannot be replaced in place: migrate it to KRaft with Apache Kafka 3.9, ${alternative}`,
    )
  }
  for (const [name, level] of levels) {
    const { min, max } = supportedLevels(name)
    if (level === 0 || (level >= min && level <= max)) continue
    const supported = max === 0 ? 'does not implement it' : `supports levels ${min} to ${max}`
    messages.push(
      `feature ${name} is at level ${level}, but Ottla ${supported}: change it with kafka-features.sh, ${alternative}`,
    )
  }
  return messages.map((message) => ({ kind: 'blocker', message }))
}

/** Assesses the configs that a topic or group sets itself. */
export function assessOverrides(type: 'topic' | 'group', overrides: DescribedValues): Finding[] {
  const validate = type === 'topic' ? validateTopicConfigs : validateGroupConfigs
  return [...overrides].flatMap(([key, value]): Finding[] => {
    if (value === null) {
      return [
        { kind: 'unchecked', keys: [key], message: 'the broker hides these values: delete them unless you need them' },
      ]
    }
    const error = configErrorOf(() => validate(new Map([[key, value]])))
    if (error === null) return assessKnownConfig(key)
    const message = `${error.message}. Ottla does not support this, and may reject other changes to the ${type}'s configs: correct it, replace it with its successor, or delete it`
    return [{ kind: 'changed', message }]
  })
}

export function assessReplicaCount(replicaCount: number): Finding[] {
  if (replicaCount < DEFAULT_MAX_BROKER_PARTITIONS) return []
  const message = `by default, a broker with ${DEFAULT_MAX_BROKER_PARTITIONS} replicas gets no new partitions: raise ${MAX_BROKER_PARTITIONS_KEY} on the controllers`
  return [{ kind: 'changed', message }]
}

/**
 * Finds the ACLs that would begin to take effect. Kafka compares a host with the text of the client's address, and
 * matches networks only since 4.4. `maxMetadataVersion` is the highest level that its brokers support.
 */
export function assessAclHosts(acls: readonly AclBinding[], maxMetadataVersion: number): Finding[] {
  const dormant = acls.filter(({ host }) => {
    if (parseIpNetwork(host) === null) return false
    return host.includes('/') ? maxMetadataVersion < CIDR_ACLS_SINCE : host.split('%')[0] !== canonicalIpAddress(host)
  })
  const subjects = new Set(dormant.map(({ principal, host }) => `${principal} with the host ${host}`))
  return Array.from(subjects, (subject) => ({
    kind: 'blocker',
    message: `the ACLs of ${subject} never match on this version of Apache Kafka, but would grant or deny access on Ottla: delete them, and add them again after the migration if they are intended`,
  }))
}

/** Finds the principals that reach a control topic or group only through a wildcard or prefix. */
export function assessAcls(
  acls: readonly AclBinding[],
  topics: readonly string[],
  groups: readonly string[],
): Finding[] {
  const controlResources = DEFAULT_CONTROL_RESOURCES
  // Brokers hide `super.users`.
  const index = new AclIndex(acls, { superUsers: new Set(), allowsWithoutAcl: false, controlResources })
  const assess = (type: 'TOPIC' | 'GROUP', name: string, operations: readonly number[]): Finding[] => {
    const affected = index
      .of(ResourceType[type], name)
      .filter(({ principal, host }) =>
        operations.some(
          (operation) =>
            index.decide({ principal, clientHost: host }, operation, ResourceType[type], name) === 'no literal rule',
        ),
      )
    if (affected.length === 0) return []
    const principals = [...new Set(affected.map(({ principal }) => principal))].sort().join(', ')
    const message = `${principals} would lose permissions on ${type.toLowerCase()} ${name} that come from a wildcard or prefix: add literal ACLs where they are needed, or set ${PROTECT_CONTROL_KEY}=false`
    return [{ kind: 'changed', message }]
  }
  const { READ, WRITE } = AclOperation
  return [
    ...topics
      .filter((name) => isControlTopic(name, controlResources))
      .flatMap((name) => assess('TOPIC', name, [READ, WRITE])),
    ...groups.filter((name) => isControlGroup(name, controlResources)).flatMap((name) => assess('GROUP', name, [READ])),
  ]
}
