import type { Logger, LogLevel } from '@ottla/base'
import { type ConnectionOptions, NodeClock, NodeNetwork, NodeRandom, nodeCryptography } from '@ottla/io-node'
import { createSafeLogger, type LevelLogger } from './logger.ts'
import { type ClientCertificate, withClientCertificate, withGuardedTlsCallbacks } from './tls-callbacks.ts'
import type { ClientWorld } from './world.ts'

export interface NodeWorldOptions {
  readonly logger?: Logger | LevelLogger | LogLevel | undefined
  /** True, or options for `tls.connect`: for example `ca`, or `cert` and `key` for a client certificate. */
  readonly tls?: boolean | ConnectionOptions
  readonly clientCertificate?: (() => ClientCertificate | Promise<ClientCertificate>) | undefined
}

/** The clock, random numbers, network and logger of a Node process. If `logger` is a level, it logs to stderr. */
export function nodeWorld(options: NodeWorldOptions = {}): ClientWorld {
  // An old Node would otherwise fail much later, at a missing built-in. Bun and Deno report no comparable version.
  if (!('escape' in RegExp)) throw new Error('Ottla requires Node 26 or newer')
  return {
    clock: new NodeClock(),
    random: new NodeRandom(),
    network: createNetwork(options),
    cryptography: nodeCryptography,
    logger: createSafeLogger(options.logger),
  }
}

function createNetwork({ tls = false, clientCertificate }: NodeWorldOptions): NodeNetwork {
  if (tls === false) return new NodeNetwork()
  return new NodeNetwork({
    tls: () => {
      const options = tls === true ? {} : withGuardedTlsCallbacks(tls)
      return clientCertificate === undefined ? options : withClientCertificate(options, clientCertificate)
    },
  })
}
