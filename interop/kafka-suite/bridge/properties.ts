// Every change that the bridge makes to a test's server properties, apart from the ports and principals in Node.java.

const INTERNAL_TOPICS = ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic']

export function adaptProperties(original: Readonly<Record<string, string>>): Map<string, string> {
  const properties = new Map(Object.entries(original))
  const setDefault = (key: string, value: string | undefined): void => {
    if (value !== undefined && !properties.has(key)) properties.set(key, value)
  }
  // Creating 50 partitions would dominate the time of most tests.
  for (const topic of INTERNAL_TOPICS) setDefault(`${topic}.num.partitions`, '3')
  // Ottla always persists share state, so a test that turns persistence off needs a topic that fits its cluster.
  const persister = original['group.share.persister.class.name']
  if (persister === '' || persister?.includes('NoOp')) {
    setDefault('share.coordinator.state.topic.replication.factor', '1')
  }
  // Ottla expires producers during the retention check.
  setDefault('log.retention.check.interval.ms', original['producer.id.expiration.check.interval.ms'])
  // The fixtures skip Kafka's check of the directories, and format only a controller's metadata directory.
  const metadataDir = original['metadata.log.dir']
  if (original['process.roles'] === 'controller' && metadataDir !== undefined) properties.set('log.dirs', metadataDir)
  if (/:\/\/(0\.0\.0\.0)?:/.test(original['listeners'] ?? '')) setDefault('ottla.allow.remote.plaintext', 'true')
  return properties
}
