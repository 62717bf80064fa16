/** Authentication with delegation tokens. The id of a token is the name of the user, and its secret is the password. */
import { type ScramOptions, scramKeys } from '@ottla/dispatch'
import type { BrokerConfig, MetadataImage } from '@ottla/metadata'
import type { NodeWorld } from '../node-options.ts'

const ITERATIONS = 4096

/** Returns the function that computes the secret of a token, or null without `delegation.token.secret.key`. */
export function createTokenHmac(config: BrokerConfig, { security }: NodeWorld): ((tokenId: string) => Buffer) | null {
  const key = config.text('delegation.token.secret.key')
  if (key === null || security === undefined) return null
  return (tokenId) => security.cryptography.hmac('sha512', Buffer.from(key), Buffer.from(tokenId))
}

/** Returns the token lookup for SCRAM. Expired tokens are treated as unknown. */
export function createTokenLookup(
  config: BrokerConfig,
  world: NodeWorld,
  algorithm: 'sha256' | 'sha512',
  image: () => MetadataImage,
): ScramOptions['token'] {
  const hmacOf = createTokenHmac(config, world)
  const { cryptography } = world.security!
  return async (id) => {
    const token = image().delegationTokens.tokens.get(id)
    if (hmacOf === null || token === undefined || token.expirationTimestamp <= world.clock.now()) return null
    const password = Buffer.from(hmacOf(id).toString('base64'))
    const salt = cryptography.hash('sha256', Buffer.from(id)).subarray(0, 24)
    const salted = await cryptography.pbkdf2(algorithm, password, salt, ITERATIONS)
    return {
      credential: { salt, iterations: ITERATIONS, ...scramKeys(cryptography, algorithm, salted) },
      owner: token.owner.slice(token.owner.indexOf(':') + 1),
      expiresAtMs: token.expirationTimestamp,
      isDeleted: () => !image().delegationTokens.tokens.has(id),
    }
  }
}
