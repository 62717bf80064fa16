// Every change that the bridge makes to a test's server properties, apart from the ports and principals in Node.java.
import { mkdirSync } from 'node:fs'
import { resolve } from 'node:path'

/** These authorizers allow everything, except to a principal that only the `NotAuthorized` classes use. */
const PERMISSIVE_AUTHORIZER = /^kafka\.server\.(Alter|Describe)CredentialsTest\$/
const TEST_STORAGE_PLUGIN = /\.(LocalTieredStorage|NoOpRemoteStorageManager)$/

export function adaptProperties(
  original: Readonly<Record<string, string>>,
  principals: readonly string[],
): Map<string, string> {
  const properties = new Map(Object.entries(original))
  const setDefault = (key: string, value: string | undefined): void => {
    if (value !== undefined && !properties.has(key)) properties.set(key, value)
  }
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
  // Kafka accepts unsigned tokens by default, and Ottla only on request.
  const hasTokenKeys = [...properties.keys()].some((key) => key.endsWith('.jwks.endpoint.url'))
  if (original['sasl.enabled.mechanisms'] === 'OAUTHBEARER' && !hasTokenKeys) {
    setDefault('sasl.server.callback.handler.class', 'OAuthBearerUnsecuredValidatorCallbackHandler')
  }
  const isAnonymous = principals.every((principal) => principal === 'User:ANONYMOUS')
  if (isAnonymous && PERMISSIVE_AUTHORIZER.test(original['authorizer.class.name'] ?? '')) {
    properties.delete('authorizer.class.name')
  }
  if (TEST_STORAGE_PLUGIN.test(original['remote.log.storage.manager.class.name'] ?? '')) useDirectoryStore(properties)
  return properties
}

/** Replaces the tiered storage plugins of a test with Ottla's own store. Topic ids keep the clusters' objects apart. */
function useDirectoryStore(properties: Map<string, string>): void {
  if (properties.get('remote.log.storage.system.enable') !== 'true') return
  const pluginPrefix = properties.get('remote.log.storage.manager.impl.prefix') ?? 'rsm.config.'
  for (const key of properties.keys()) {
    if (key.startsWith(pluginPrefix) || /^remote\.log\..*\.class\.name$/.test(key)) properties.delete(key)
  }
  const dir = resolve('remote-storage')
  mkdirSync(dir, { recursive: true })
  properties.set('ottla.remote.storage', dir)
}
