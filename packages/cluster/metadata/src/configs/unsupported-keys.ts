/**
 * Unsupported keys of server.properties. Obsolete and JVM-only keys are ignored and logged once. Keys whose omission
 * would widen access do not belong here: the server refuses to start with them.
 */

const OBSOLETE_KEYS: ReadonlySet<string> = new Set([
  'broker.id.generation.enable',
  'control.plane.listener.name',
  'reserved.broker.max.id',
  'inter.broker.protocol.version',
  'log.message.format.version',
  'log.message.timestamp.difference.max.ms',
  'log.message.downconversion.enable',
  'delegation.token.master.key',
])

/** Keys that name Java classes or configure Java libraries, with the values that need no custom code. */
const JVM_KEYS: ReadonlyMap<string, readonly string[]> = new Map([
  ['client.quota.callback.class', []],
  ['group.share.assignors', ['simple', 'org.apache.kafka.coordinator.group.assignor.SimpleAssignor']],
  ['group.streams.assignors', ['sticky', 'org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor']],
  ['group.streams.topology.description.plugin.class', []],
  ['kafka.metrics.reporters', []],
  ['metric.reporters', ['org.apache.kafka.common.metrics.JmxReporter']],
  ['remote.log.metadata.manager.class.path', []],
  ['remote.log.storage.manager.class.path', []],
  ['replica.selector.class', ['org.apache.kafka.common.replica.RackAwareReplicaSelector']],
  ['ssl.secure.random.implementation', []],
])

export const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'

/** True for a key that Apache Kafka 4.0 removed, and ignores since then. */
export function isObsolete(key: string): boolean {
  return key.startsWith('zookeeper.') || key.startsWith('password.encoder.') || OBSOLETE_KEYS.has(key)
}

/** The error message for a key that prevents startup, or null. */
export function unsupportedKeyError(key: string, value: string, hasProcessRoles: boolean): string | null {
  const isMigrating = key === 'zookeeper.metadata.migration.enable' && value.trim().toLowerCase() === 'true'
  if (isMigrating || (key === 'zookeeper.connect' && !hasProcessRoles)) {
    return (
      `${key} is a ZooKeeper-era config that Kafka 4.0 removed: remove it. A cluster that still runs on ZooKeeper must be migrated ` +
      'with Apache Kafka 3.9 first; then set process.roles, node.id and controller.quorum.voters.'
    )
  }
  // Ottla cannot run the Java class, and without an authorizer the cluster would be open to everybody.
  if (key === 'authorizer.class.name' && value.trim() !== '' && value.trim() !== STANDARD_AUTHORIZER) {
    return `${key}=${value.trim()} names a Java class: set ${STANDARD_AUTHORIZER}, or run this node with Apache Kafka.`
  }
  return null
}

/** True if this value only works in a JVM. */
export function isJvmOnly(key: string, value: string): boolean {
  const builtIn = JVM_KEYS.get(key.replace(/^listener\.name\.[^.]*\./, ''))
  if (builtIn === undefined) return false
  const names = value.split(',').map((name) => name.trim())
  return names.some((name) => name !== '' && !builtIn.includes(name))
}
