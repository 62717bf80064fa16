/** A client can exhaust neither the memory nor the slots of the share session cache. */
import { PeerConnection } from '@ottla/net'
import {
  createShareFetchRequestFetchPartition,
  createShareFetchRequestFetchTopic,
  ErrorCode,
  ShareFetchRequestType,
  ShareFetchResponseType,
} from '@ottla/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { KAFKA_PORT, SimMachine } from '../node.test-support.ts'

async function start() {
  const machine = new SimMachine(1)
  const { clock, network } = machine
  const node = await clock.drive(machine.start())
  onTestFinished(() => clock.drive(node.stop()))
  const address = { host: 'kafka', port: KAFKA_PORT }
  const connect = async (host: string) => {
    const peer = await clock.drive(
      PeerConnection.connect({ network: network.host(host), address, clock, clientId: host }),
    )
    return async (member: number, shareSessionEpoch: number, addedPartitions = 0): Promise<number> => {
      const partitions = Array.from({ length: addedPartitions }, (_, n) =>
        createShareFetchRequestFetchPartition({ partitionIndex: shareSessionEpoch * addedPartitions + n }),
      )
      const request = ShareFetchRequestType.create({
        groupId: host,
        memberId: `${member}`,
        shareSessionEpoch,
        // A renewal changes the session without reading its partitions.
        isRenewAck: true,
        maxBytes: 0,
        topics: [createShareFetchRequestFetchTopic({ partitions })],
      })
      return (await clock.drive(peer.request(ShareFetchRequestType, ShareFetchResponseType, 2, request))).errorCode
    }
  }
  return { eve: await connect('eve'), alice: await connect('alice') }
}

it('ends a session that keeps adding partitions', async () => {
  const { eve } = await start()
  expect([await eve(0, 0, 30_000), await eve(0, 1, 30_000), await eve(0, 2)]).toEqual([
    ErrorCode.NONE,
    ErrorCode.INVALID_REQUEST,
    ErrorCode.SHARE_SESSION_NOT_FOUND,
  ])
})

it.each([
  { sessions: 2000, partitions: 0 },
  { sessions: 20, partitions: 25_000 },
])(
  'admits others after a client has opened $sessions sessions of $partitions partitions',
  async ({ sessions, partitions }) => {
    const { eve, alice } = await start()
    for (let member = 0; member < sessions; member++) expect(await eve(member, 0, partitions)).toBe(ErrorCode.NONE)
    expect(await eve(sessions, 0, partitions)).toBe(ErrorCode.SHARE_SESSION_LIMIT_REACHED)
    expect(await alice(0, 0, 30_000)).toBe(ErrorCode.NONE)
    expect(await eve(sessions, 0, partitions)).toBe(ErrorCode.SHARE_SESSION_LIMIT_REACHED)
    expect([await alice(0, 1), await eve(0, 1)]).toEqual([ErrorCode.NONE, ErrorCode.NONE])
  },
)
