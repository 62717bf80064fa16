import { SimClock } from '@ottla/io-sim'
import { CONTROLLER_REGISTRATIONS_SINCE } from '@ottla/metadata'
import { DescribeClusterRequestType } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { quorumLedBy } from '../host.test-support.ts'
import { describeClusterHandler } from './060-describe-cluster.ts'

it.each([
  ['waits until the leader is elected and registered', 200, 1],
  ['names no active controller if the leader does not register in time', 60_000, -1],
])('DescribeCluster %s', async (_title, registrationMs, controllerId) => {
  const clock = new SimClock()
  const controllers = new Map<number, object>()
  const listeners = new Map([['CONTROLLER', { host: 'localhost', port: 9093 }]])
  let leaderId = -1
  clock.schedule(100, () => (leaderId = 1))
  clock.schedule(registrationMs, () => controllers.set(1, { id: 1, listeners }))
  const call = {
    clock,
    connection: { listenerName: 'CONTROLLER' },
    authorize: () => ({ has: () => true }),
    quorum: quorumLedBy(() => leaderId),
    image: () => ({ features: { metadataVersion: CONTROLLER_REGISTRATIONS_SINCE }, cluster: { controllers } }),
  }
  const response = describeClusterHandler.handle(
    DescribeClusterRequestType.create({ endpointType: 2 }) as never,
    call as never,
  )
  expect(await clock.drive(Promise.resolve(response))).toMatchObject({ controllerId })
})
