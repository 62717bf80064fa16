// The `server.properties` for a single node. Apache Kafka and Ottla get the same text.

/**
 * Settings that make a single node fast. They only change how soon clients see something. `settings` adds and replaces
 * keys.
 */
export function combinedProperties(
  kafkaPort: number,
  controllerPort: number,
  logDirs: string,
  settings: Readonly<Record<string, string | number>> = {},
): string {
  const keys: Record<string, string | number> = {
    'process.roles': 'broker,controller',
    'node.id': 1,
    'controller.quorum.bootstrap.servers': `127.0.0.1:${controllerPort}`,
    listeners: `PLAINTEXT://127.0.0.1:${kafkaPort},CONTROLLER://127.0.0.1:${controllerPort}`,
    'advertised.listeners': `PLAINTEXT://127.0.0.1:${kafkaPort},CONTROLLER://127.0.0.1:${controllerPort}`,
    'controller.listener.names': 'CONTROLLER',
    'inter.broker.listener.name': 'PLAINTEXT',
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
    'log.dirs': logDirs,
    'offsets.topic.replication.factor': 1,
    'offsets.topic.num.partitions': 8,
    'transaction.state.log.replication.factor': 1,
    'transaction.state.log.min.isr': 1,
    'transaction.state.log.num.partitions': 4,
    'share.coordinator.state.topic.replication.factor': 1,
    'share.coordinator.state.topic.min.isr': 1,
    'group.initial.rebalance.delay.ms': 200,
    'broker.session.timeout.ms': 1500,
    'broker.heartbeat.interval.ms': 300,
    ...settings,
  }
  return propertiesText(keys)
}

export function propertiesText(keys: Readonly<Record<string, string | number>>): string {
  return Object.entries(keys)
    .map(([key, value]) => `${key}=${value}\n`)
    .join('')
}
