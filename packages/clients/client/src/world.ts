import type { Clock, Cryptography, Logger, Network, Random } from '@ottla/base'

/**
 * The clock, random numbers, network and logger of a client. `nodeWorld` returns the real ones, and the simulator has
 * its own.
 */
export interface ClientWorld {
  readonly clock: Clock
  readonly random: Random
  /** Opens connections to brokers, with or without TLS. */
  readonly network: Network
  readonly cryptography: Cryptography
  readonly logger: Logger
}
