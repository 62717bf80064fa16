import { silentLogger } from '@ottla/base'
import { type AlterPartitionRequest, ErrorCode } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { AlterPartitionManager } from './alter-partition-manager.ts'
import { BROKER, lead, makeDisk, openLog, registration, TOPIC_ID } from './partition.test-support.ts'

const REPLICAS = [BROKER, 2, 3]

/** A leader that has proposed to remove its lagging followers, and awaits the controller's response. */
async function setUp() {
  const disk = makeDisk()
  const { clock } = disk
  const now = () => clock.monotonic()
  const { partition } = lead(await openLog(disk), { replicas: REPLICAS, isr: REPLICAS }, undefined, undefined, now)
  const requests: AlterPartitionRequest[] = []
  const response = Promise.withResolvers<unknown>()
  const send = vi.fn().mockImplementation((_type, request: AlterPartitionRequest) => {
    return requests.push(request) === 1 ? response.promise : new Promise(() => {})
  })
  const controller = { send, forward: vi.fn() }
  const manager = new AlterPartitionManager({
    brokerId: BROKER,
    brokerEpoch: () => 7,
    controller,
    clock,
    logger: silentLogger,
  })
  const propose = async (): Promise<void> => {
    await clock.runFor(60_000)
    partition.leaderRole!.checkLag()
    manager.add(partition)
    await clock.runFor(1)
  }
  const respond = async (errorCode: number): Promise<void> => {
    const topics = [{ topicId: TOPIC_ID, partitions: [{ partitionIndex: 0, errorCode }] }]
    response.resolve({ errorCode: ErrorCode.NONE, topics })
    await clock.runFor(1000)
  }
  await propose()
  return { partition, requests, propose, respond }
}

it.for([
  ['keeps a proposal until the metadata arrives', 'NONE', [BROKER], 1],
  ['keeps a proposal that an earlier attempt may have committed', 'INVALID_UPDATE_VERSION', [BROKER], 1],
  ['keeps and repeats a proposal whose outcome is unknown', 'UNKNOWN_SERVER_ERROR', [BROKER], 2],
  ['drops a rejected proposal', 'INELIGIBLE_REPLICA', null, 1],
] as const)('%s (%s)', async ([, error, proposed, requestCount]) => {
  const { partition, requests, respond } = await setUp()
  await respond(ErrorCode[error])
  expect([partition.leaderRole!.isr.proposed, requests.length]).toEqual([proposed, requestCount])
})

it('sends a newer proposal after the response, and does not drop it if the previous one is rejected', async () => {
  const { partition, requests, propose, respond } = await setUp()
  partition.becomeLeader(registration({ replicas: REPLICAS, isr: [BROKER, 2], partitionEpoch: 1 }))
  await propose()
  expect(requests).toHaveLength(1)
  await respond(ErrorCode.INELIGIBLE_REPLICA)
  expect(requests[1]?.topics[0]?.partitions).toMatchObject([
    { partitionEpoch: 1, newIsrWithEpochs: [{ brokerId: BROKER, brokerEpoch: 7 }] },
  ])
})
