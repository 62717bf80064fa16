import { startCluster } from '@ottla/host/test-support'
import { expect, it, vi } from 'vitest'
import { serviceContext } from './index.ts'
import type { PeerAuthenticator } from './peer-authenticator.ts'
import { PeerGroup } from './peer-group.ts'

type Arguments = ConstructorParameters<typeof PeerGroup>

it('assigns work only to peers, and takes an assignment only from a peer', async () => {
  const { kafka } = await startCluster({})
  const [attested, forged] = [Buffer.from('attested'), Buffer.from('forged')]
  const peers: Partial<PeerAuthenticator> = {
    attest: async () => {},
    verify: async (statements) => statements.map((statement) => statement.includes(attested.toString('base64'))),
  }
  const handler: Partial<Arguments[2]> = { assign: vi.fn(async () => []), take: vi.fn(), lost: vi.fn() }
  const group = new PeerGroup(
    serviceContext(kafka),
    { groupId: 'g' } as Arguments[1],
    handler as Arguments[2],
    peers as PeerAuthenticator,
  )

  const members = [
    { memberId: 'peer', metadata: attested },
    { memberId: 'intruder', metadata: forged },
  ]
  await group.assign({ members } as unknown as Parameters<PeerGroup['assign']>[0])
  expect(handler.assign).toHaveBeenCalledExactlyOnceWith({ members: [members[0]] })

  for (const assignment of [forged, attested]) await group.take(assignment)
  expect(handler.take).toHaveBeenCalledExactlyOnceWith(attested)
  expect(handler.lost).toHaveBeenCalledOnce()
})
