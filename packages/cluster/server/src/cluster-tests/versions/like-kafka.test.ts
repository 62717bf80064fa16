/** Details of responses in which Apache Kafka 4.4 was observed. */
import { anyBroker, groupCoordinator } from '@ottla/client/internal'
import * as protocol from '@ottla/protocol'
import { expect, it } from 'vitest'
import { Scene } from '../clients/scene.test-support.ts'

const { ErrorCode } = protocol
const ANY_ERROR = { errorOf: () => ErrorCode.NONE }

it.each([
  protocol.ConsumerGroupHeartbeatRequestType,
  protocol.ShareGroupHeartbeatRequestType,
  protocol.StreamsGroupHeartbeatRequestType,
])('$name rejects a blank group id', async (given) => {
  const { clock, outside } = await Scene.start()
  const type = given as protocol.RequestType<object, object>
  const request = type.create({ groupId: ' \t', memberId: 'm', memberEpoch: 1 })
  const response = await clock.drive(outside.engine.call(type, request, groupCoordinator('g'), ANY_ERROR))
  expect(response).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage: "GroupId can't be empty." })
})

it('a member without a regex subscription reports an empty regex', async () => {
  const scene = await Scene.start()
  await scene.create('t')
  const consumer = scene.client().consumer({ groupId: 'g', topics: ['t'] })
  void consumer.run({ eachRecord: () => {} })
  await scene.cluster.until(() => consumer.assignment.length === 1)
  const type = protocol.ConsumerGroupDescribeRequestType
  const described = scene.outside.engine.call(type, type.create({ groupIds: ['g'] }), groupCoordinator('g'))
  expect((await scene.clock.drive(described)).groups[0]!.members).toMatchObject([{ subscribedTopicRegex: '' }])
})

it.each([
  [0, 1],
  [1, 1],
  [1, 0],
])('UpdateFeatures %i with upgrade type %i fails as a whole', async (maxVersion, upgradeType) => {
  const { clock, outside } = await Scene.start()
  const type = protocol.UpdateFeaturesRequestType
  const update = { feature: 'no.such', maxVersionLevel: 1, allowDowngrade: false, upgradeType, unknownTags: null }
  const request = type.create({ featureUpdates: [update] })
  const response = await clock.drive(outside.engine.call(type, request, anyBroker, { ...ANY_ERROR, maxVersion }))
  expect(response).toMatchObject({ errorCode: ErrorCode.INVALID_UPDATE_VERSION, results: [] })
})
