import { pbkdf2Sync } from 'node:crypto'
import { nodeCryptography } from '@ottla/io-node'

const derivedKeys = new Map<string, Buffer>()
const MAX_DERIVED_KEYS = 1000

/** Derives keys synchronously, because a run must not wait for the thread pool, and once, as logins are frequent. */
export const simCryptography: typeof nodeCryptography = {
  ...nodeCryptography,
  pbkdf2: async (algorithm, password, salt, iterations) => {
    const id = JSON.stringify([algorithm, password, salt, iterations])
    if (derivedKeys.size >= MAX_DERIVED_KEYS) derivedKeys.clear()
    const key =
      derivedKeys.get(id) ?? pbkdf2Sync(password, salt, iterations, algorithm === 'sha256' ? 32 : 64, algorithm)
    derivedKeys.set(id, key)
    return key
  },
}
