import { createHash, createHmac, pbkdf2 } from 'node:crypto'
import type { Cryptography } from '@ottla/base'

export const nodeCryptography: Cryptography = {
  hash: (algorithm, bytes) => createHash(algorithm).update(bytes).digest(),
  hmac: (algorithm, key, bytes) => createHmac(algorithm, key).update(bytes).digest(),
  pbkdf2: (algorithm, password, salt, iterations) =>
    new Promise((resolve, reject) => {
      const length = algorithm === 'sha256' ? 32 : 64
      pbkdf2(password, salt, iterations, length, algorithm, (error, key) => {
        if (error === null) resolve(key)
        else reject(error)
      })
    }),
}
