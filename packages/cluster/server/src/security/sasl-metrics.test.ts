import { MetricRegistry } from '@ottla/base'
import { NodeClock, NodeNetwork, NodeRandom, nodeCryptography } from '@ottla/io-node'
import { createAuthenticator, PeerConnection } from '@ottla/net'
import { expect, it } from 'vitest'
import { startSecured, WITH_USERS } from './secured.test-support.ts'

it('counts logins, reauthentications and expired sessions', async () => {
  const metrics = new MetricRegistry()
  await using node = await startSecured(
    'SASL_PLAINTEXT',
    { ...WITH_USERS, 'connections.max.reauth.ms': '1000' },
    { metrics },
  )
  const options = { network: new NodeNetwork(), clock: new NodeClock(), address: node.addresses.get('CLIENTS')! }
  const world = { cryptography: nodeCryptography, random: new NodeRandom() }
  const logIn = async (password: string, existing?: PeerConnection): Promise<PeerConnection> => {
    const peer = existing ?? (await PeerConnection.connect({ ...options, clientId: 'test' }))
    if (existing === undefined) await peer.apiVersions('test', '1')
    await createAuthenticator({ mechanism: 'plain', username: 'carol', password }, world)(peer)
    return peer
  }
  const renewing = await logIn('carol-canary')
  const failing = await logIn('carol-canary')
  const expiring = await logIn('carol-canary')
  await expect.poll(() => expiring.apiVersions('test', '1').catch(() => null)).toBeNull()
  await logIn('carol-canary', renewing)
  await expect(logIn('wrong', failing)).rejects.toThrow('SASL')
  await expect(logIn('wrong')).rejects.toThrow('SASL')
  const samples = [...metrics.samples()].filter(({ id }) => id.tags?.['listener'] === 'CLIENTS')
  expect(Object.fromEntries(samples.map(({ id, value }) => [id.name, value]))).toMatchObject({
    'successful-authentication-total': 3,
    'failed-authentication-total': 1,
    'successful-reauthentication-total': 1,
    'failed-reauthentication-total': 1,
    'expired-connections-killed-count': 1,
  })
})
