import type { Clock, Cryptography, Random } from '@ottla/base'

/** What a backup or a restore receives from its host, besides the client and the object store. */
export interface BackupWorld {
  readonly clock: Clock
  readonly random: Random
  readonly cryptography: Cryptography
}
