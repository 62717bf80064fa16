import { nodeCryptography as cryptography } from '@ottla/io-node'
import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import { isSameSecret, SaslError } from './mechanism.ts'
import { oauthBearerMechanism } from './oauthbearer.ts'
import { plainMechanism } from './plain.ts'
import { type ScramSecret, scramKeys, scramMechanism } from './scram.ts'

it('does not take a prefix of a secret for the secret', () => {
  expect(isSameSecret(Buffer.from('ab'), Buffer.from('abc'))).toBe(false)
})

describe('PLAIN', () => {
  const passwords = new Map(Object.entries({ alice: 'secret', blank: '', '': 'secret' }))
  const login = (...fields: string[]) =>
    plainMechanism(cryptography, passwords)().evaluate(Buffer.from(fields.join('\0')))

  it.each(['', 'alice'])('accepts the authorization id "%s"', async (authorizationId) => {
    expect(await login(authorizationId, 'alice', 'secret')).toMatchObject({ user: 'alice' })
  })

  it.each([
    ['a wrong password', ['', 'alice', 'wrong'], 'alice'],
    ['an unknown user, whose name is not logged', ['', 'mallory', 'secret'], null],
    ['an empty password', ['', 'blank', ''], 'blank'],
    ['an empty user name', ['', '', 'secret'], ''],
    ['extra fields', ['', 'alice', 'secret', 'x'], 'alice'],
    ['impersonation', ['admin', 'alice', 'secret'], 'alice'],
  ])('rejects %s', async (_, fields, user) => {
    await expect(login(...fields)).rejects.toMatchObject({ name: 'SaslError', user })
  })
})

describe('OAUTHBEARER', () => {
  const start = oauthBearerMechanism(async (token) => (token === 'good' ? { user: 'alice', expiresAtMs: 5 } : null))
  const message = (...fields: string[]): Buffer => Buffer.from(`${fields.join('\x01')}\x01\x01`)

  it.each(['n,,', 'n,a=alice,'])('accepts the header %s with an extension', async (header) => {
    expect(await start().evaluate(message(header, 'trace=1', 'auth=Bearer good'))).toMatchObject({
      user: 'alice',
      expiresAtMs: 5,
    })
  })

  it.each([
    ['a malformed header', ['y,,', 'auth=Bearer good']],
    ['another scheme', ['n,,', 'auth=Basic good']],
    ['two tokens', ['n,,', 'auth=Bearer good', 'auth=Bearer bad']],
    ['impersonation', ['n,a=admin,', 'auth=Bearer good']],
  ])('rejects %s', async (_, fields) => {
    await expect(start().evaluate(message(...fields))).rejects.toThrow(SaslError)
  })

  it('allows no second attempt after an invalid token', async () => {
    const exchange = start()
    expect(await exchange.evaluate(message('n,,', 'auth=Bearer bad'))).toMatchObject({ user: null })
    await expect(exchange.evaluate(message('n,,', 'auth=Bearer good'))).rejects.toThrow(SaslError)
  })
})

describe.each([
  ['SCRAM-SHA-256', 'sha256'],
  ['SCRAM-SHA-512', 'sha512'],
] as const)('%s', (name, hash) => {
  // The server never sees the key derivation, so the password stands in for the salted password.
  const secretOf = (password: string): ScramSecret => ({
    salt: Buffer.alloc(16),
    iterations: 4096,
    ...scramKeys(cryptography, hash, Buffer.from(password)),
  })

  /** Sends the client-first message. `finish` signs and sends the client-final message. */
  async function begin(user = 'alice', { header = 'n,,', extensions = '' } = {}) {
    const users = new Map([['alice', secretOf('secret')]])
    const token = { credential: secretOf('hmac'), owner: 'bob', expiresAtMs: 5, isDeleted: (): boolean => isRevoked }
    let isRevoked = false
    const exchange = scramMechanism({
      name,
      cryptography,
      random: new SimRandom(1),
      credential: (id) => users.get(id),
      token: async () => token,
      example: () => undefined,
    })()
    const clientFirst = `n=${user},r=abc${extensions}`
    const serverFirst = (await exchange.evaluate(Buffer.from(header + clientFirst))).challenge.toString()
    const finish = ({ password = 'secret', binding = header, nonce = serverFirst.split(',')[0]! } = {}) => {
      const withoutProof = `c=${btoa(binding)},${nonce}`
      const signature = cryptography.hmac(
        hash,
        secretOf(password).storedKey,
        Buffer.from(`${clientFirst},${serverFirst},${withoutProof}`),
      )
      const proof = cryptography
        .hmac(hash, Buffer.from(password), Buffer.from('Client Key'))
        .map((byte, i) => byte ^ signature[i]!)
      return exchange.evaluate(Buffer.from(`${withoutProof},p=${Buffer.from(proof).toString('base64')}`))
    }
    return { users, exchange, finish, revoke: () => (isRevoked = true) }
  }

  it.each(['n,,', 'n,a=alice,'])('accepts the header %s, and notices when the user is deleted', async (header) => {
    const { users, finish } = await begin('alice', { header })
    const { user, isDeleted } = await finish()
    expect([user, isDeleted?.()]).toEqual(['alice', false])
    users.clear()
    expect(isDeleted?.()).toBe(true)
  })

  it.each(['n,a=admin,', 'garbage'])('rejects the header %s', async (header) => {
    await expect(begin('alice', { header })).rejects.toThrow(SaslError)
  })

  it.each([{ password: 'wrong' }, { nonce: 'r=abc' }, { binding: 'y,,' }, { nonce: 'garbage' }])(
    'rejects %o',
    async (change) => {
      await expect((await begin()).finish(change)).rejects.toMatchObject({ name: 'SaslError', user: 'alice' })
    },
  )

  it('rejects an unknown user only after the proof', async () => {
    await expect((await begin('mallory')).finish()).rejects.toMatchObject({ name: 'SaslError', user: null })
  })

  it('rejects a password that was changed during the exchange', async () => {
    const { users, finish } = await begin()
    users.set('alice', secretOf('new'))
    await expect(finish()).rejects.toThrow(SaslError)
  })

  it('authenticates a delegation token as its owner, unless it is revoked during the exchange', async () => {
    const valid = await begin('id', { extensions: ',tokenauth=true' })
    expect(await valid.finish({ password: 'hmac' })).toMatchObject({
      user: 'bob',
      isTokenAuthenticated: true,
      expiresAtMs: 5,
    })
    const revoked = await begin('id', { extensions: ',tokenauth=true' })
    revoked.revoke()
    await expect(revoked.finish({ password: 'hmac' })).rejects.toThrow(SaslError)
  })
})
