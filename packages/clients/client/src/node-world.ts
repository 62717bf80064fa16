import type { Logger, LogLevel } from '@ottla/base'
import {
  type ConnectionOptions,
  NodeClock,
  NodeNetwork,
  NodeRandom,
  nodeCryptography,
  stderrLogger,
} from '@ottla/io-node'
import { completeCodecs } from './older-node.ts'
import type { ClientWorld } from './world.ts'

export interface NodeWorldOptions {
  readonly logger?: Logger | LogLevel
  /** True, or options for `tls.connect`: for example `ca`, or `cert` and `key` for a client certificate. */
  readonly tls?: boolean | ConnectionOptions
}

/** The clock, random numbers, network and logger of a Node process. If `logger` is a level, it logs to stderr. */
export function nodeWorld(options: NodeWorldOptions = {}): ClientWorld {
  const { logger, tls } = options
  completeCodecs()
  return {
    clock: new NodeClock(),
    random: new NodeRandom(),
    network: new NodeNetwork(tls === undefined || tls === false ? {} : { tls: tls === true ? {} : tls }),
    cryptography: nodeCryptography,
    logger: typeof logger === 'object' ? logger : stderrLogger(logger),
  }
}
