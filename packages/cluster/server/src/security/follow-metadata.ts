import { ConfigResourceType, effectiveBrokerConfigs, type MetadataPublisher } from '@ottla/metadata'
import type { NodeContext } from '../lifecycle/context.ts'
import type { NodeListeners } from '../listeners/listeners.ts'
import type { NodeMetadata } from '../roles/metadata.ts'

/** Applies metadata changes to the listeners: reloads keystores, and disconnects deleted users and tokens. */
export function followSecurity(
  { options, closers }: NodeContext,
  { loader }: NodeMetadata,
  listeners: NodeListeners,
): void {
  const { config, world } = options
  const { security, clock } = world
  if (security === undefined) return
  const publisher: MetadataPublisher = {
    name: 'security',
    onMetadataUpdate: ({ image: before }, { configs, scram, delegationTokens }) => {
      if (configs !== before.configs) {
        security.reconfigure(effectiveBrokerConfigs(configs.of(ConfigResourceType.BROKER, `${config.nodeId}`), true))
      }
      if (scram !== before.scram || delegationTokens !== before.delegationTokens) {
        listeners.disconnectDeletedUsers(clock)
      }
    },
  }
  loader.addPublisher(publisher)
  closers.add('security', () => loader.removePublisher(publisher))
}
