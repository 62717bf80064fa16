import type { Cryptography } from '@ottla/base'
import { isSameSecret, SaslError, type SaslMechanism } from './mechanism.ts'

/** PLAIN (RFC 4616): the client sends its password. `passwords` is keyed by user name. */
export function plainMechanism(cryptography: Cryptography, passwords: ReadonlyMap<string, string>): SaslMechanism {
  const hash = (text: string): Buffer => cryptography.hash('sha256', Buffer.from(text))
  return () => ({
    claimedUser: (message) => message.toString().split('\0', 2)[1] ?? '',
    evaluate: (message) => {
      const [authorizationId, user = '', password = '', ...rest] = message.toString().split('\0')
      const expected = passwords.get(user)
      // The hashes have the same length, so the time does not depend on the length of the password.
      const isCorrect = isSameSecret(hash(password), hash(expected ?? '')) && expected !== undefined
      if (!isCorrect || user === '' || password === '' || rest.length > 0) {
        const known = expected === undefined ? null : user
        return Promise.reject(new SaslError('Authentication failed: Invalid username or password', known))
      }
      if (authorizationId !== '' && authorizationId !== user) {
        return Promise.reject(
          new SaslError(
            'Authentication failed: Client requested an authorization id that is different from username',
            user,
          ),
        )
      }
      return Promise.resolve({ challenge: Buffer.alloc(0), user })
    },
  })
}
