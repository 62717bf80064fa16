/** Runs the tiered storage of a broker. It is loaded when the cluster has its first tiered topic. */
import type { Uuid } from '@ottla/base'
import { type Broker, BrokerPeers } from '@ottla/broker'
import { Tiering } from '@ottla/tiering'
import type { RemoteStorage } from '../config/remote-storage.ts'
import type { NodeContext } from '../lifecycle/context.ts'
import { openStore } from '../storage/remote-storage.ts'

export async function startTiering(
  context: NodeContext,
  broker: Broker,
  remote: RemoteStorage,
  removedTopicIds: ReadonlySet<Uuid>,
): Promise<Tiering> {
  const { world } = context.options
  const { config, metadata, clock } = broker
  const logger = world.logger.child('tiering')
  const store = await openStore(world, remote)
  const random = world.random.fork('tiering')
  const peers = new BrokerPeers({ config, metadata, clock, random, logger, ...context.toBrokers! })
  return new Tiering({ broker, logger, settings: remote.settings, store, peers, removedTopicIds })
}
