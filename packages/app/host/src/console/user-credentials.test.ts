import { expect, it } from 'vitest'
import { bearerSasl, serviceAddresses } from './user-credentials.ts'

function addressesOf(url: string, isConfigured = true) {
  const service = { url, isConfigured }
  return serviceAddresses(
    { registry: service, worker: service, sql: service, connectClusters: { java: url } },
    bearerSasl(async () => 'token'),
  )
}

it('sends a token neither to a default address nor over plaintext to another machine', () => {
  expect(addressesOf('http://127.0.0.1', false)).toMatchObject({
    registry: 'http://127.0.0.1',
    worker: null,
    sql: null,
  })
  expect(addressesOf('http://remote')).toEqual({
    registry: 'http://remote',
    worker: 'http://remote',
    sql: 'http://remote',
    connectClusters: { java: 'http://remote' },
  })
})

it('runs SQL as the user, even if the URL contains a login', () => {
  expect(addressesOf('https://a:b@remote')).toMatchObject({
    registry: 'https://a:b@remote',
    sql: { url: 'https://remote' },
  })
})

it("sends a user's credentials to a list of registries only if all of them use TLS", () => {
  const bearer = { mechanism: 'oauthbearer', token: () => Promise.resolve({ value: 'token' }) } as const
  const plain = { mechanism: 'plain', username: 'ann', password: 'secret' } as const
  const registryFor = (url: string, sasl: typeof bearer | typeof plain): unknown =>
    serviceAddresses({ registry: { url, isConfigured: true }, worker: null, sql: null }, sasl).registry
  expect(registryFor('https://a/,http://b/', bearer)).toBe('https://a/,http://b/')
  expect(registryFor('https://a:1,https://b:1', plain)).toBe('https://ann:secret@a:1/,https://ann:secret@b:1/')
})
