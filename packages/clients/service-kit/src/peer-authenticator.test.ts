import { expect, it } from 'vitest'
import { PeerAuthenticator } from './peer-authenticator.ts'

/** A peer that sees the records of the topic only when it catches up. */
function peerOf(topic: string[]): PeerAuthenticator {
  let position = 0
  const peer: PeerAuthenticator = new PeerAuthenticator({
    write: async (hashes) => void topic.push(...hashes),
    catchUp: async () => {
      while (position < topic.length) peer.add(topic[position++]!)
    },
  })
  return peer
}

it('S54: verifies only statements that a writer of the topic has attested', async () => {
  const topic: string[] = []
  await peerOf(topic).attest(['genuine'])
  expect(await peerOf(topic).verify(['genuine', 'forged', topic[0]!])).toEqual([true, false, false])
})

it('S54: binds a single-use ticket to its scope and claim, and lets only one of two requests redeem it', async () => {
  const topic: string[] = []
  const ticket = await peerOf(topic).issueTicket(['PUT'], 'none')
  expect(await peerOf(topic).redeemTicket(['DELETE'], ticket)).toBeNull()
  expect(await peerOf(topic).redeemTicket(['PUT'], ticket.replace('none', 'any'))).toBeNull()
  const receiver = peerOf(topic)
  const claims = await Promise.all([1, 2].map(() => receiver.redeemTicket(['PUT'], ticket)))
  expect(new Set(claims)).toEqual(new Set(['none', null]))
})

it('shares one read of the topic among forged tickets, and still finds a ticket issued during that read', async () => {
  const topic: string[] = []
  const response = Promise.withResolvers<void>()
  let reads = 0
  const receiver: PeerAuthenticator = new PeerAuthenticator({
    write: async () => {},
    catchUp: async () => {
      reads++
      const hashes = [...topic]
      await response.promise
      for (const hash of hashes) receiver.add(hash)
    },
  })
  const forged = Array.from({ length: 100 }, (_, index) => receiver.redeemTicket([], `any.${index}`))
  await expect.poll(() => reads).toBeGreaterThan(0)
  const genuine = receiver.redeemTicket([], await peerOf(topic).issueTicket([], 'none'))
  response.resolve()
  expect(new Set(await Promise.all(forged))).toEqual(new Set([null]))
  expect(await genuine).toBe('none')
  expect(reads).toBe(2)
})

it('accepts a signature only for its scope, and only with an attested key', async () => {
  const topic: string[] = []
  const genuine = (await peerOf(topic).createSigner())(['/a'])
  const foreign = (await peerOf([]).createSigner())(['/a'])
  const receiver = peerOf(topic)
  expect(await receiver.verifySignature(['/a'], genuine)).toBe(true)
  expect(await receiver.verifySignature(['/b'], genuine)).toBe(false)
  const key = genuine.split('.')[0]!
  for (const forged of [foreign, `${key}.${foreign.split('.')[1]}`, key, '']) {
    expect(await receiver.verifySignature(['/a'], forged)).toBe(false)
  }
})
