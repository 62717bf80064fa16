import type { LogWorld } from '@ottla/log'
import type { RemoteStorage } from '../config/remote-storage.ts'
import type { KafkaNodeOptions } from '../node-options.ts'
import type { PeerAccess } from '../security/listener-security.ts'
import type { WatchedDisk } from '../storage/watched-disk.ts'
import type { Closers } from './closers.ts'
import type { NodeFailure } from './failure.ts'

/** The context in which all parts of a node are opened. A part adds its `close` to `closers` as soon as it is open. */
export interface NodeContext {
  readonly options: KafkaNodeOptions
  readonly closers: Closers
  readonly failure: NodeFailure
  /** All calls of `options.world.disk` go through it. */
  readonly disk: WatchedDisk
  /** The ways to other nodes. A node that is only a controller has no way to brokers. */
  readonly toBrokers: PeerAccess | null
  readonly toControllers: PeerAccess
  /** null if the node is no broker, or has no tiered storage. */
  readonly remoteStorage: RemoteStorage | null
}

/** The parts of the world that logs need. */
export function logWorldOf({ world, metrics }: KafkaNodeOptions): LogWorld {
  return { ...world, logger: world.logger.child('log'), metrics }
}
